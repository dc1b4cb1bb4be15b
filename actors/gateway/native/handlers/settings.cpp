// ~settings (native.md section 11).
#include "actors/gateway/api/idle_settings.hpp"
#include "actors/gateway/api/references.hpp"
#include "actors/gateway/api/registration.hpp"
#include "actors/gateway/native/etags.hpp"
#include "actors/gateway/native/export/dialect_data.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/settings_json.hpp"
#include "cluster/queue/types/compat/implied_rules.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/settings_table.hpp"

#include <algorithm>
#include <charconv>

namespace burrow::native {
namespace {

std::string settings_etag(std::uint64_t revision, std::string_view tag) {
  return "\"" + std::to_string(revision) + "-" + std::string{tag} + "\"";
}

/// The revision in one of our ETags; nothing if it is no such tag, or was made under other defaults of the server.
std::optional<std::uint64_t> revision_in(std::string_view etag, std::string_view tag) {
  std::uint64_t revision = 0;
  if (etag.size() < 3 || etag.front() != '"' || etag.back() != '"') return std::nullopt;
  etag = etag.substr(1, etag.size() - 2);
  const auto [end, code] = std::from_chars(etag.data(), etag.data() + etag.size(), revision);
  const auto rest = etag.substr(static_cast<std::size_t>(end - etag.data()));
  if (code != std::errc{} || rest.size() != tag.size() + 1 || rest.front() != '-' || rest.substr(1) != tag)
    return std::nullopt;
  return revision;
}

std::string settings_refusal_detail(errc code) {
  if (code == errc::subscription_not_found) return insert_refusal_detail(code);
  if (code == errc::etag_mismatch) return "The settings have changed since you read them. Read them again and retry.";
  if (code == errc::already_exists) return "The queue already has settings.";
  if (code == errc::busy) return "The queue is still reordering its messages after a change of groups. Retry later.";
  return {};
}

std::int64_t default_ttl_s(const queue::defaults& server) {
  return std::chrono::duration_cast<std::chrono::seconds>(server.ttl).count();
}

/// Why the queue refused a change, if its partitions are the reason. Otherwise empty.
std::string partition_conflict(std::string_view name, const queue::configure& change, const queue::settings& before,
                               const queue::settings& next) {
  const unsigned had = before.rules.partitions.value_or(1);
  const bool is_named = (change.to.named & bit_of(queue::setting::partitions)) != 0;
  const unsigned wanted = is_named ? change.to.values.rules.partitions.value_or(1) : had;
  if (had > 1 && change.action == queue::configure_action::forget)
    return "The settings of a partitioned queue cannot be removed. To delete the queue with its messages, add "
           "purge=true.";
  if (wanted < had)
    return "The queue has " + std::to_string(had) + " partitions. That number can be raised, but not lowered.";
  if (wanted == 1) return {};
  if (auto conflict = conflict_with_partitions(name, next); !conflict.empty()) return conflict;
  if (had == 1 && is_valid(next))
    return "A queue with subscriptions, or with schedules that have a group, cannot be partitioned. Delete them first.";
  return {};
}

/// What a topic with these rules cannot have.
std::string unfit_for_topic(const queue::queue_rules& rules) {
  if (rules.has_rate()) return "A topic cannot have a rate. Give one to a subscription or to its target queue.";
  if (rules.has_back_off()) return "A topic cannot have a retry_delay. Give one to the subscribed queues.";
  if (rules.keeps_endings()) return "A topic cannot have keep_finished. Set it on the subscribed queues.";
  if (rules.dead_letter) return "A topic cannot have a dead-letter rule. Give one to the subscribed queues.";
  if (rules.partitions.value_or(1) > 1) return "A topic cannot have partitions.";
  return "A topic keeps no previous message, so its schedules cannot have overlap = skip. Change them first.";
}

/// Why the queue refused a change, if the setting `topic` is the reason.
std::optional<problem> topic_conflict(const queue::configure& change, const queue::settings_reply& reply) {
  const errc code = reply.problem;
  if (code != errc::is_topic && code != errc::not_a_topic && code != errc::queue_not_empty) return std::nullopt;
  queue::settings before;
  before.rules.partitions = reply.value.rules.partitions;
  if (change.action == queue::configure_action::merge) before = reply.value;
  const std::string conflict = code == errc::is_topic ? unfit_for_topic(after_change(before, change.to).rules)
                               : code == errc::not_a_topic
                                   ? "The queue must remain a topic while it has subscriptions with a filter or from "
                                     "SNS, or more than a queue can have. Delete them first, or keep topic = true."
                                   : "Only an empty queue can become a topic. Take or purge its messages first.";
  auto out = conflicting_setting("/topic", conflict);
  out.detail = conflict;
  return out;
}

/// Only the queue knows all that is set together.
problem invalid_together(const std::string& name, const queue::configure& change, const queue::settings& before) {
  if (queue::looks_like_delivery_queue(name))
    return {problem_type::invalid_settings,
            "A delivery queue accepts only a PATCH of default_ttl, paused.take, max_claimed and labels.",
            {}};
  const bool merges = change.action == queue::configure_action::merge;
  auto next = after_change(merges ? before : queue::settings{}, change.to);
  if (queue::keeps_fifo(name, before, change.to)) next.rules.groups = queue::group_mode::fifo;
  if (!next.rules.fit_together())
    return conflicting_setting("/groups", "Groups require order = fifo and priorities = 1.");
  const auto conflict = partition_conflict(name, change, before, next);
  if (conflict.empty()) return too_many_labels();
  auto out = conflicting_setting("/partitions", conflict);
  out.detail = conflict;
  return out;
}

void hold_pauses(queue::settings& values) {
  for (const auto& direction : queue::pause_directions)
    if (direction.is_paused(values)) values.properties[direction.property] = "true";
}

void warn_of_held_pauses(http_response& out, const queue::configure& change, const queue::settings& stored) {
  if (change.action != queue::configure_action::replace) return;
  for (const auto& direction : queue::pause_directions)
    if (direction.is_held(stored) && !direction.is_named(change.to))
      add_warning(out, warning_code::still_paused,
                  std::string("An operator has paused the queue. To resume it, set paused.") + direction.name +
                      " to false.");
}

/// For those that were not refused: stored values, and bursts or periods that wait for their rate. Only about settings
/// that the change names. `rules` are those after it.
void warn_of_idle_settings(http_response& response, const queue::configure& change, const queue::queue_rules& rules) {
  using queue::setting;
  const auto warn = [&](setting idle, setting cause, const std::string& text) {
    if ((change.to.named & (bit_of(idle) | bit_of(cause))) != 0)
      add_warning(response, warning_code::setting_without_effect, text);
  };
  const auto needs_groups = [&](setting idle, bool is_on) {
    const std::string name(queue::setting_rows.at(queue::row_index(idle)).name);
    if (is_on && rules.grouping() == queue::group_mode::none)
      warn(idle, setting::groups, name + " has no effect while groups is none.");
  };
  needs_groups(setting::max_group_claimed, rules.max_group_claimed.value_or(0) > 0);
  needs_groups(setting::group_rate, rules.group_rate.value_or(0) > 0);
  needs_groups(setting::release_holds_group, rules.release_holds_group.value_or(false));
  if (rules.limits_groups() && rules.is_topic())
    warn(rules.has_group_rate() ? setting::group_rate : setting::release_holds_group, setting::topic,
         "A topic neither holds nor limits groups. Set that on the subscribed queues.");
  if (rules.group_rate_period_s.value_or(1) > 1 && rules.group_rate.value_or(0) == 0)
    warn(setting::group_rate_period, setting::group_rate_period,
         "group_rate_period has no effect without a group_rate.");
  if (rules.group_rate_burst.value_or(1) > 1 && rules.group_rate.value_or(0) == 0)
    warn(setting::group_rate_burst, setting::group_rate_burst, "group_rate_burst has no effect without a group_rate.");
  if (rules.keep_finished_bytes.value_or(queue::keep_finished_bytes_default) != queue::keep_finished_bytes_default &&
      !rules.keeps_endings())
    warn(setting::keep_finished_bytes, setting::keep_finished_bytes,
         "keep_finished_bytes has no effect without keep_finished.");
  if (rules.rate_burst.value_or(1) > 1 && !rules.has_rate())
    warn(setting::rate_burst, setting::rate_burst, "rate_burst has no effect without a rate.");
  if (rules.rate_period_s.value_or(1) > 1 && !rules.has_rate())
    warn(setting::rate_period, setting::rate_period, "rate_period has no effect without a rate.");
  const auto delay = rules.retry_delay_s.value_or(0);
  const auto delay_max = rules.retry_delay_max_s.value_or(queue::retry_delay_max_default_s);
  if (delay > delay_max)
    warn(setting::retry_delay, setting::retry_delay_max,
         "retry_delay is " + std::to_string(delay) + " s, but retry_delay_max limits every back-off to " +
             std::to_string(delay_max) + " s; raise it too.");
}

/// The default limit of endings suits the default quota, but an account can have a smaller one.
void warn_of_large_endings(http_response& response, const queue::configure& change, const queue::queue_rules& rules) {
  const auto settings = bit_of(queue::setting::keep_finished) | bit_of(queue::setting::keep_finished_bytes);
  const std::uint64_t quota = change.fallback.tenant_bytes_max;
  if ((change.to.named & settings) == 0 || !rules.keeps_endings() || quota == 0) return;
  const std::uint64_t limit = rules.keep_finished_bytes.value_or(queue::keep_finished_bytes_default);
  if (limit > 0 && limit <= quota / 2) return;
  add_warning(response, warning_code::endings_fill_quota,
              "Finished jobs can take most of the account's quota of " + std::to_string(quota) +
                  " bytes, and so block inserts. Set keep_finished_bytes to a small part of it.");
}

/// A command with the request's If-Match and `If-None-Match: *`.
queue::configure settings_command(const request& r, queue::configure_action action) {
  queue::configure change;
  change.action = action;
  change.fallback = r.with.options.defaults;
  change.guard.if_none_match = named_tags(r.http, "if-none-match").any;
  const named_tags match(r.http, "if-match");
  if (!match.given || match.any) return change; // every queue has settings, stored or not
  auto& revisions = change.guard.if_match;
  for (const auto tag : match.tags) {
    const auto revision = revision_in(tag, r.with.settings_tag);
    if (revision && revisions.size() < limits::batch_entries_max) revisions.push_back(*revision);
  }
  constexpr std::uint64_t no_revision = ~std::uint64_t{0};
  if (revisions.empty()) revisions.push_back(no_revision);
  return change;
}

std::vector<std::uint64_t> excluded_settings(const request& r) {
  std::vector<std::uint64_t> revisions;
  for (const auto tag : named_tags(r.http, "if-none-match").tags)
    if (const auto revision = revision_in(opaque_part(tag), r.with.settings_tag)) revisions.push_back(*revision);
  return revisions;
}

void add_settings(http_response& response, const request& r, const queue::settings& values, std::uint64_t revision) {
  const queue::defaults& server = r.with.options.defaults;
  const bool is_full = r.detail() == detail_level::full;
  response.fields.emplace_back("ETag", settings_etag(revision, r.with.settings_tag));
  response.fields.emplace_back("Content-Type", "application/json");
  response.fields.emplace_back("Cache-Control", "no-cache");
  response.body =
      settings_json(values, server, is_full, is_full ? dialect_data_json(values, server) : "", r.with.version);
}

/// A topic that is created again keeps what was sent to its name meanwhile.
step warn_of_unpublished(const request& r, const http_response& created) {
  const auto respond = [&r, created](const operation_result& outcome) -> step {
    const auto* const stats = std::get_if<queue::stats_answer>(&outcome.what);
    if (stats != nullptr && !stats->queue_exists) return created;
    auto response = created;
    add_warning(response, warning_code::not_published,
                std::string{stats != nullptr ? "The topic holds" : "The topic could not be read, and may hold"} +
                    " messages that were sent while it was deleted. Once it has its subscriptions, run `" +
                    republish_advice(r.queue.tenant, r.queue.queue) + "` to publish them.");
    return response;
  };
  return {make_operation(r.queue, queue::queue_stats{}), respond};
}

/// What follows a change that has succeeded.
step finish_settings(const request& r, const queue::configure& change, const queue::settings_reply& reply,
                     http_response response) {
  const queue::queue_rules& rules = change.to.values.rules;
  if (reply.created && rules.is_topic()) return warn_of_unpublished(r, response);
  const bool names_target = rules.dead_letter && !rules.dead_letter->queue.empty();
  if (!names_target || !queue::dead_letter_behavior_of(reply.value.rules, queue::version_oldest_served).needs_target)
    return response;
  return register_queues(
      {r.queue.tenant, {rules.dead_letter.value().queue}, registration_scope::all, r.with.options.defaults},
      std::move(response));
}

step respond_to_settings(const request& r, const queue::configure& change, const queue::settings_reply& reply) {
  if (reply.problem == errc::invalid_settings) return invalid_together(r.queue.queue, change, reply.value);
  if (const auto conflict = topic_conflict(change, reply)) return *conflict;
  if (reply.problem != errc::ok) return refusal(problem_of(reply.problem), settings_refusal_detail(reply.problem));
  auto response = empty_response();
  warn_of_held_pauses(response, change, reply.value);
  if (reply.extends_ttls) response.fields.emplace_back("Burrow-Ttl-Extended", "true");
  warn_of_idle_settings(response, change, reply.value.rules);
  warn_of_large_endings(response, change, reply.value.rules);
  if (change.action != queue::configure_action::forget) {
    response.status = change.action == queue::configure_action::replace && reply.created ? 201 : 200;
    add_settings(response, r, reply.value, reply.revision);
  }
  return finish_settings(r, change, reply, with_durability(std::move(response)));
}

/// Whether a PUT that expected no settings has found only those of a registration.
bool has_met_registration(const queue::configure& change, const queue::settings_reply& reply) {
  const bool expected_none =
      reply.problem == errc::already_exists ||
      (reply.problem == errc::etag_mismatch && std::ranges::count(change.guard.if_match, 0U) > 0);
  return expected_none && change.action == queue::configure_action::replace && is_only_registered(reply.value);
}

/// `met` is the refusal of the first attempt. It stands if the new settings do not fit the order of a registered queue.
step replace_registration(const request& r, queue::configure change, const queue::settings_reply& met) {
  change.guard.if_none_match = false;
  change.guard.if_match = {met.revision};
  return perform<queue::settings_reply>(r.queue, change, [&r, change, met](queue::settings_reply reply) -> step {
    if (reply.problem == errc::invalid_settings && met.value.rules.groups)
      return refusal(problem_of(met.problem),
                     "A grouped message has given the queue groups = fifo, which these settings do not allow. "
                     "Set groups = none too, while the queue is empty.");
    reply.created = true;
    return respond_to_settings(r, change, reply);
  });
}

step submit_settings(const request& r, const queue::configure& change) {
  const auto command = make_operation(r.queue, change);
  const auto respond = [&r, change, command](const queue::settings_reply& reply) {
    auto submitted = change;
    submitted.fallback = std::get<queue::configure>(command->what).fallback; // now with the account's own quota
    if (has_met_registration(submitted, reply)) return replace_registration(r, submitted, reply);
    return respond_to_settings(r, submitted, reply);
  };
  step next = perform<queue::settings_reply>(command, respond);
  next.options.unless = excluded_settings(r);
  return next;
}

/// Continues with `store`, unless the change brings a setting that could not take effect.
step unless_idle(const request& r, const queue::configure& change, const step& store) {
  if (!has_dependent_setting(change.to.values.rules)) return store;
  const auto check = [&r, change, store](const queue::settings_answer& stored) -> step {
    const bool merges = change.action == queue::configure_action::merge;
    const auto next = after_change(merges ? stored.value : queue::settings{}, change.to);
    const auto idle = new_idle_settings(r.queue.queue, stored.value.rules, next.rules);
    if (idle.empty()) return store;
    const std::string why = idle.front().name + ' ' + idle.front().why;
    auto refused = conflicting_setting('/' + idle.front().name, why);
    refused.detail = why;
    return refused;
  };
  return perform<queue::settings_answer>(r.queue, queue::get_settings{}, check);
}

step store_settings(const request& r, queue::configure_action action) {
  if (!r.has_json_type()) return refusal(problem_type::unsupported_media_type);
  auto parsed = read_settings(r.http.body, action == queue::configure_action::merge);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return *invalid;
  auto& body = std::get<settings_read>(parsed);
  auto change = settings_command(r, action);
  change.to = std::move(body.change);
  if (auto& rule = change.to.values.rules.dead_letter) rule->fallback_ttl_s = default_ttl_s(change.fallback);
  if (!body.dialect_data.empty())
    if (auto invalid = read_dialect_data(body.dialect_data, change.to)) return *invalid;
  if (r.prefers("hold-pause") && !queue::looks_like_delivery_queue(r.queue.queue)) hold_pauses(change.to.values);
  step next = submit_settings(r, change);
  next.options.rule_kept = body.rule_kept;
  if (action == queue::configure_action::merge && change.to.values.rules.dead_letter)
    next.options.rule_kept |= rule_behavior;
  next = on_failure(std::move(next), [omitted = body.rule_kept](const error& why) {
    return why.code == errc::invalid_settings && omitted != 0 ? incomplete_rule(omitted) : problem_from(why);
  });
  return unless_idle(r, change, next);
}

} // namespace

step show_settings(request& r) {
  return perform<queue::settings_answer>(r.queue, queue::get_settings{}, [&r](const queue::settings_answer& found) {
    if (auto other = instead_of(r.http, settings_etag(found.revision, r.with.settings_tag))) return *other;
    http_response response;
    add_settings(response, r, found.value, found.revision);
    return response;
  });
}

step replace_settings(request& r) { return store_settings(r, queue::configure_action::replace); }

step patch_settings(request& r) { return store_settings(r, queue::configure_action::merge); }

step delete_settings(request& r) {
  auto change = settings_command(r, queue::configure_action::forget);
  if (!r.query.purge) return submit_settings(r, change);
  change.deletes_queue = true;
  step next = perform<queue::settings_reply>(r.queue, change, [&r](const queue::settings_reply& reply) -> step {
    if (reply.problem != errc::ok) return refusal(problem_of(reply.problem), settings_refusal_detail(reply.problem));
    // For a queue without settings.
    return perform<queue::purge_reply>(r.queue, queue::purge{.forget_ids = true, .unless_configured = true},
                                       [](const queue::purge_reply&) { return with_durability(empty_response()); });
  });
  next.options.unless = excluded_settings(r);
  return next;
}

} // namespace burrow::native
