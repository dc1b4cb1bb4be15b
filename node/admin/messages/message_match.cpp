#include "node/admin/messages/message_match.hpp"

#include "actors/text/hex.hpp"
#include "actors/text/typed_attributes.hpp"
#include "actors/text/uuid.hpp"
#include "cluster/queue/types/task.hpp"
#include "node/admin/messages/error_summary.hpp"
#include "node/admin/messages/text_layers.hpp"
#include "node/base/text.hpp"

#include <algorithm>
#include <cstring>

namespace burrow {
namespace {

std::string error_group_id(std::string_view scope, const queue::message& message) {
  constexpr int digits = 12;
  std::string id;
  append_hex(id, hash_of(scope, message.last_error ? error_pattern(message.last_error->text) : "").low, digits);
  return id;
}

} // namespace

std::string_view message_state(const queue::message& message, instant now) {
  return message.is_visible(now) ? "visible" : message.claimed ? "claimed" : "delayed";
}

bool waits_to_retry(const queue::message& message, instant now) {
  if (message.claims == 0) return false;
  if (!message.is_visible(now)) return !message.claimed;
  // A dead letter may keep the count of its source.
  return !message.dead_letter || message.dead_letter->claims != message.claims;
}

std::string dead_letter_group_id(const queue::message& message) {
  const auto& origin = message.dead_letter;
  return error_group_id(origin ? origin->queue + '\n' + origin->reason : "", message);
}

std::string retry_group_id(const queue::message& message) { return error_group_id("retry", message); }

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

bool message_criteria::matches(const queue::message& message, instant now, std::string_view stored_body) const {
  if (!state.empty() && message_state(message, now) != state) return false;
  if (!id_prefix.empty() && !message.shown_id().starts_with(id_prefix) && parse_message_uuid(id_prefix) != message.id)
    return false;
  if (!group.empty() && message.attributes.group != group) return false;
  if (!queue::task_filter{from, reason, {}}.selects(message)) return false;
  const bool is_in_group = error_group.empty() || error_group == dead_letter_group_id(message) ||
                           (waits_to_retry(message, now) && error_group == retry_group_id(message));
  return is_in_group && (!text || text->matches(message, stored_body));
}

} // namespace burrow
