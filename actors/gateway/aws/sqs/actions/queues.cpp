// Creating, reading, changing and deleting queues (proto/api/sqs.md section 4).
#include "actors/gateway/api/references.hpp"
#include "actors/gateway/api/registration.hpp"
#include "actors/gateway/aws/common/same_value.hpp"
#include "actors/gateway/aws/sqs/actions/actions.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/gateway/aws/sqs/permissions.hpp"

#include <algorithm>

namespace burrow::sqs {
namespace {

/// Computes a change from the current settings. It is called again if another request changes them first.
using settings_edit = std::optional<refusal> (*)(const request&, const queue::settings&, queue::settings_change&);

step edit_settings(const request& r, settings_edit edit, unsigned attempt = 1);

http_response edit_response(const request& r) {
  auto response = r.in.what == action::create_queue ? r.text_result("QueueUrl", r.url_of(r.name)) : r.no_result();
  for (const auto& [name, value] : r.in.attributes) warn_of_deny(response, name, value);
  return response;
}

/// The first attribute of the request that has another value now; empty if there is none.
std::string first_changed_attribute(const request& r, const queue::settings& current, const queue::settings& wanted) {
  for (const auto& [name, value] : r.in.attributes)
    if (!aws::is_same_value(value_of(name, wanted, r.by.names).value_or(""),
                            value_of(name, current, r.by.names).value_or("")))
      return name;
  return {};
}

/// CreateQueue succeeds for an existing queue if all attributes of the request have their current values. Returns
/// nothing if it has to replace a registration. It does so only for a difference, because that needs the role owner.
std::optional<step> compare_with_existing(const request& r, const queue::settings& current,
                                          const queue::settings_change& change) {
  const auto wanted = after_change(current, change);
  const auto changed = first_changed_attribute(r, current, wanted);
  const bool differs = !changed.empty() || !r.in.tags.empty() || wanted.rules.groups != current.rules.groups;
  if (differs && is_only_registered(current)) return std::nullopt;
  if (changed.empty()) return edit_response(r);
  return refusal{fault::queue_exists,
                 "A queue already exists with the same name and a different value for attribute " + changed};
}

queue::configure configure_command(const request& r, const queue::settings_answer& current,
                                   queue::settings_change change) {
  const bool exists = current.revision != 0;
  const bool creates = r.in.what == action::create_queue;
  change.labels_erased.emplace_back(registered_label);
  if (creates && !is_fifo(r.name)) { // so that no group of messages waits behind a larger one
    change.named |= bit_of(queue::setting::groups);
    change.values.rules.groups = queue::group_mode::fair;
  }
  if (r.in.what != action::tag_queue && r.in.what != action::untag_queue) note_times(current.value, r.by.now, change);
  fit_into_labels(current.value, change);
  queue::configure command;
  command.action = queue::configure_action::merge;
  if (exists) command.guard.if_match = {current.revision};
  command.guard.if_none_match = !exists;
  command.fallback = r.with.defaults;
  command.applies_retention = exists && (change.named & bit_of(queue::setting::default_ttl)) != 0;
  command.to = std::move(change);
  return command;
}

step check_dead_letter_target(const request& r, const std::string& target, const step& then) {
  if (target == r.name) return refusal{fault::invalid_parameter, "A queue cannot be its own dead-letter queue."};
  if (is_fifo(target) != is_fifo(r.name))
    return refusal{fault::invalid_parameter,
                   "A queue and its dead-letter queue must both be FIFO queues or both be standard queues."};
  const auto check = [&r, then](const queue::settings_answer& found) -> step {
    if (found.revision == 0) return refusal{fault::queue_missing, "The dead-letter target queue does not exist."};
    if (!allows_source(found.value, r.name, r.by.names))
      return refusal{fault::invalid_parameter, "The dead-letter queue does not allow this queue as a source."};
    return then;
  };
  return perform<queue::settings_answer>(r.ref_of(target), queue::get_settings{}, check);
}

step store_edit(const request& r, const queue::configure& command, settings_edit edit, unsigned attempt) {
  step store = perform<queue::settings_reply>(r.ref(), command, [=, &r](const queue::settings_reply& stored) -> step {
    const bool is_overtaken = stored.problem == errc::etag_mismatch || stored.problem == errc::already_exists;
    if (is_overtaken && attempt < step_attempts_max) return edit_settings(r, edit, attempt + 1);
    if (stored.problem == errc::invalid_settings)
      return refusal{fault::invalid_parameter, "The attributes conflict with the queue's native settings."};
    if (stored.problem != errc::ok) return error{stored.problem};
    return edit_response(r);
  });
  store.needs = identity::demand{identity::right::manage, r.by.names.tenant, r.name};
  const auto& rule = command.to.values.rules.dead_letter;
  return rule ? check_dead_letter_target(r, rule->queue, store) : store;
}

step edit_settings(const request& r, settings_edit edit, unsigned attempt) {
  const auto decide = [=, &r](const queue::settings_answer& current) -> step {
    const bool exists = current.revision != 0, creates = r.in.what == action::create_queue;
    if (!exists && !creates) return queue_missing();
    queue::settings_change change;
    if (auto why = edit(r, current.value, change)) return std::move(*why);
    if (exists && creates)
      if (auto done = compare_with_existing(r, current.value, change)) return std::move(*done);
    return store_edit(r, configure_command(r, current, std::move(change)), edit, attempt);
  };
  return perform<queue::settings_answer>(r.ref(), queue::get_settings{}, decide);
}

std::optional<refusal> edit_values(const request& r, const queue::settings& current, queue::settings_change& change) {
  if (r.in.what == action::tag_queue && r.in.tags.empty()) return parameter_missing("Tags");
  if (r.in.what == action::set_queue_attributes && r.in.attributes.empty() && !r.with.is_lenient)
    return parameter_missing("Attributes");
  for (const auto& [name, value] : r.in.attributes)
    if (name == "Policy" && r.with.authenticates &&
        adds_deny_statement(value_of(name, current, r.by.names).value_or(""), value))
      return refusal{fault::invalid_attribute_value,
                     std::string{"Invalid value for the parameter Policy. "} + deny_refusal_reason + '.'};
  // CreateQueue never adds its tags to those of an existing queue.
  if (auto why = add_tags(r.in.tags, r.in.what == action::create_queue ? queue::settings{} : current, change))
    return why;
  return change_attributes(r.in.attributes, r.name, current, r.by.names, change);
}

std::optional<refusal> erase_tags(const request& r, const queue::settings&, queue::settings_change& change) {
  if (r.in.tag_keys.empty()) return parameter_missing("TagKeys");
  remove_tags(r.in.tag_keys, change);
  return std::nullopt;
}

std::optional<refusal> edit_statements(const request& r, const queue::settings& current,
                                       queue::settings_change& change) {
  const auto policy =
      policy_after(r.in, value_of("Policy", current, r.by.names).value_or(""), r.by.names.arn_of(r.name));
  if (const auto* why = std::get_if<refusal>(&policy)) return *why;
  return change_attributes({{"Policy", std::get<std::string>(policy)}}, r.name, current, r.by.names, change);
}

std::string counter_value(std::string_view name, const queue::queue_summary& from) {
  if (name.ends_with("NotVisible")) return std::to_string(from.claimed);
  return std::to_string(name.ends_with("Delayed") ? from.delayed : from.visible);
}

http_response attributes_response(const request& r, const std::vector<std::string_view>& wanted,
                                  const queue::settings& stored, const queue::queue_summary& counts) {
  pairs attributes;
  for (const auto name : wanted) {
    auto value = is_counter(name)     ? std::optional{counter_value(name, counts)}
                 : name == "QueueArn" ? std::optional{r.by.names.arn_of(r.name)}
                                      : shown_value_of(name, stored, r.by.names);
    if (value) attributes.emplace_back(name, std::move(*value));
  }
  reply out{r.in};
  out.map("Attributes", "Attribute", "Name", attributes);
  return out.done(r.http.request_id);
}

} // namespace

step create_queue(request& r) {
  if (auto why = check_new_name(r.in.queue_name, r.in.attributes)) return std::move(*why);
  r.name = r.in.queue_name;
  if (r.with.is_lenient) remove_unknown_attributes(r.name, r.in);
  r.need = identity::right::known; // any client of an existing queue may begin with this
  return edit_settings(r, edit_values);
}

step set_queue_attributes(request& r) { return edit_settings(r, edit_values); }
step tag_queue(request& r) { return edit_settings(r, edit_values); }
step untag_queue(request& r) { return edit_settings(r, erase_tags); }
step change_permission(request& r) { return edit_settings(r, edit_statements); }

step get_queue_url(request& r) {
  const bool is_foreign = !r.in.owner.empty() && r.in.owner != r.by.names.account;
  r.in.queue_url = is_foreign ? "/" + r.in.owner + "/" + r.in.queue_name : r.in.queue_name;
  if (auto why = find_queue(r)) return std::move(*why);
  return read_queue(r, [&r](const queue::settings_answer&) { return r.text_result("QueueUrl", r.url_of(r.name)); });
}

step list_queue_tags(request& r) {
  return read_queue(r, [&r](const queue::settings_answer& found) {
    reply out{r.in};
    out.map("Tags", "Tag", "Key", tags_of(found.value));
    return out.done(r.http.request_id);
  });
}

step get_queue_attributes(request& r) {
  return read_queue(r, [&r](const queue::settings_answer& found) -> step {
    std::vector<std::string_view> wanted;
    for (const auto& name : r.in.attribute_names) {
      if (equal_ignoring_case(name, "all"))
        wanted = attribute_names();
      else if (std::ranges::count(attribute_names(), name) == 0)
        return refusal{fault::invalid_attribute_name, "Unknown Attribute " + name.substr(0, 200) + "."};
      else if (std::ranges::count(wanted, name) == 0)
        wanted.push_back(name);
    }
    if (std::ranges::none_of(wanted, is_counter)) return attributes_response(r, wanted, found.value, {});
    return perform<queue::stats_answer>(r.ref(), queue::queue_stats{}, [=, &r](const queue::stats_answer& stats) {
      return attributes_response(r, wanted, found.value, stats.summary);
    });
  });
}

step purge_queue(request& r) {
  return read_queue(r, [&r](const queue::settings_answer&) {
    return perform<queue::purge_reply>(r.ref(), queue::purge{.forget_ids = is_fifo(r.name)},
                                       [&r](const queue::purge_reply&) { return r.no_result(); });
  });
}

step delete_queue(request& r) {
  queue::configure command;
  command.action = queue::configure_action::forget;
  command.deletes_queue = true;
  command.hold_copies(); // a queue that a copy created would be invisible to SQS
  command.fallback = r.with.defaults;
  step erase = perform<queue::settings_reply>(r.ref(), command, [&r](const queue::settings_reply& done) -> step {
    if (done.problem != errc::ok) return error{done.problem};
    return r.no_result();
  });
  return read_queue(r, [erase](const queue::settings_answer&) { return erase; });
}

} // namespace burrow::sqs
