#include "node/admin/messages/message_match.hpp"

#include "actors/text/hex.hpp"
#include "actors/text/typed_attributes.hpp"
#include "actors/text/uuid.hpp"
#include "cluster/queue/types/task.hpp"
#include "node/admin/messages/error_summary.hpp"
#include "node/admin/messages/job_arguments.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/admin/messages/text_layers.hpp"
#include "node/base/text.hpp"

#include <algorithm>
#include <cstring>

namespace burrow {
namespace {

std::string pattern_group_id(std::string_view scope, std::string_view pattern) {
  constexpr int digits = 12;
  std::string id;
  append_hex(id, hash_of(scope, pattern).low, digits);
  return id;
}

std::string error_group_id(std::string_view scope, const queue::message& message) {
  const auto failure = last_error_of(message);
  return pattern_group_id(scope, failure ? error_pattern(failure->text) : "");
}

bool is_in_back_off(const queue::message& message, instant now) {
  return message.claims > 0 && !message.is_visible(now) && !message.claimed && !message.postponed;
}

bool is_in_error_group(const queue::message& message, instant now, std::string_view id) {
  return id == dead_letter_group_id(message) || (waits_to_retry(message, now) && id == retry_group_id(message)) ||
         (!message.notes.release_reason.empty() && id == release_group_id(message));
}

match_result match_meta(const std::vector<named_value>& conditions, const queue::message& message) {
  auto outcome = match_result::yes;
  for (const auto& [name, expected] : conditions) {
    const auto value = meta_value(message, name);
    if (!value && message.attributes.trailer_bytes > 0)
      outcome = match_result::unreadable; // it may be among the large attributes, which are stored with the body
    else if (value != expected)
      return match_result::no;
  }
  return outcome;
}

match_result match_arguments(const std::vector<named_value>& conditions, const queue::message& message,
                             std::string_view stored_body) {
  if (conditions.empty()) return match_result::yes;
  const job_document document(message.client_body(stored_body));
  auto outcome = match_result::yes;
  for (const auto& [path, expected] : conditions) {
    if (!document.can_read(path))
      outcome = match_result::unreadable;
    else if (!document.has_value(path, expected))
      return match_result::no;
  }
  return outcome;
}

} // namespace

std::string_view message_state(const queue::message& message, instant now) {
  return message.is_visible(now) ? "visible" : message.claimed ? "claimed" : "delayed";
}

bool is_waiting_parent(const queue::message& message, instant now) {
  return message.waits_for_parts() && !message.is_visible(now);
}

bool waits_to_retry(const queue::message& message, instant now) {
  if (is_waiting_parent(message, now)) return false;
  if (message.notes.republished && message_state(message, now) == "delayed") return true;
  if (!message.is_visible(now)) return is_in_back_off(message, now);
  // A dead letter may keep the count of its source.
  return message.claims > 0 && (!message.dead_letter || message.dead_letter->claims != message.claims);
}

job_phase phase_of(const queue::message& message, instant now) {
  if (waits_to_retry(message, now)) return job_phase::retrying;
  if (message.is_visible(now)) return job_phase::waiting;
  return message.claimed ? job_phase::running : job_phase::delayed;
}

bool is_in_state(const queue::message& message, instant now, std::string_view state) {
  const auto phase = phase_of(message, now);
  if (state == "waiting") return phase == job_phase::waiting;
  if (state == "deferred") return phase == job_phase::delayed;
  if (state == "retrying") return phase == job_phase::retrying;
  if (state == "backoff") return is_in_back_off(message, now);
  return state == message_state(message, now);
}

const queue::claim_holder* current_holder(const queue::message& message, instant now) {
  return message.notes.holder && message_state(message, now) == "claimed" ? &*message.notes.holder : nullptr;
}

bool is_held_by(const queue::message& message, instant now, std::string_view worker) {
  const auto* const holder = current_holder(message, now);
  if (holder == nullptr) return false;
  if (worker.ends_with(":*")) return holder->worker.starts_with(worker.substr(0, worker.size() - 1));
  return holder->worker == worker;
}

std::string dead_letter_group_id(const queue::message& message) {
  const auto& origin = message.dead_letter;
  return error_group_id(origin ? origin->queue + '\n' + origin->reason : "", message);
}

std::string retry_group_id(const queue::message& message) { return error_group_id("retry", message); }

std::string release_group_id(const queue::message& message) {
  return pattern_group_id("release", error_pattern(message.notes.release_reason));
}

sought_id::sought_id(std::string_view id)
    : text(id)
    , generated(message_id::parse26(id)) {
  if (!generated) generated = parse_message_uuid(id);
}

bool sought_id::identifies(const queue::message& message) const {
  const auto& topic = message.attributes.topic;
  return generated == message.id || (topic && generated == topic->publish);
}

bool sought_id::names(const queue::message& message) const {
  const auto is_same = [this](const std::string& id) {
    return id == text || (generated && message_id::parse26(id) == generated);
  };
  return is_same(message.name) || is_same(message.attributes.original_id) ||
         (message.dead_letter && is_same(message.dead_letter->id));
}

bool sought_id::names_task_of(const queue::message& message) const {
  return is_celery_task(message) && meta_value(message, task_id_meta) == text;
}

text_search::text_search(std::string_view text)
    : id_(text)
    , lower_text_(lower_case(text)) {}

bool text_search::occurs_in(std::string_view content) const {
  return any_text_layer(content, [this](std::string_view layer) {
    const auto lower = lower_case(layer);
    return ::memmem(lower.data(), lower.size(), lower_text_.data(), lower_text_.size()) != nullptr;
  });
}

bool text_search::matches(const queue::message& message, std::string_view stored_body) const {
  const auto& attributes = message.attributes;
  if (id_.identifies(message) || id_.names(message)) return true;
  if (occurs_in(message.client_body(stored_body)) || occurs_in(attributes.group)) return true;
  if (message.last_error && occurs_in(message.last_error->text)) return true;
  if (attributes.topic && occurs_in(attributes.topic->subject)) return true;
  // These are the metadata of every API, decoded.
  return std::ranges::any_of(aws::attributes_of(attributes, stored_body).sent,
                             [this](const aws::typed_value& one) { return occurs_in(one.name + '=' + one.value); });
}

std::optional<named_value> named_value::parse(std::string_view text) {
  const auto equals = text.find('=');
  if (equals == 0 || equals == std::string_view::npos || equals + 1 == text.size()) return std::nullopt;
  return named_value{std::string(text.substr(0, equals)), std::string(text.substr(equals + 1))};
}

match_result message_criteria::examine(const queue::message& message, instant now, std::string_view stored_body) const {
  using enum match_result;
  if (!state.empty() && !is_in_state(message, now, state)) return no;
  if (!id_prefix.empty() && !message.shown_id().starts_with(id_prefix) && parse_message_uuid(id_prefix) != message.id)
    return no;
  if (!worker.empty() && !is_held_by(message, now, worker)) return no;
  if (!group.empty() && message.attributes.group != group) return no;
  if (!queue::task_filter{from, reason, {}}.selects(message)) return no;
  if (!error_group.empty() && !is_in_error_group(message, now, error_group)) return no;
  if (!std::ranges::all_of(kinds, [&](const std::string& kind) { return has_kind(message, kind); })) return no;
  if (text && !text->matches(message, stored_body)) return no;
  const auto by_meta = match_meta(meta, message);
  if (by_meta == no) return no;
  const auto by_arguments = match_arguments(arguments, message, stored_body);
  return by_arguments == yes ? by_meta : by_arguments;
}

} // namespace burrow
