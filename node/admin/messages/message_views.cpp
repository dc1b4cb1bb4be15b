#include "node/admin/messages/message_views.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/base/utf8.hpp"
#include "cluster/routing/summary_sum.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/health/discard_views.hpp"
#include "node/admin/messages/job_arguments.hpp"
#include "node/admin/messages/job_facts.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/admin/messages/previewed_ids.hpp"
#include "node/admin/messages/selection_hints.hpp"
#include "node/base/text.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

json time_or_null(instant at) { return at == no_instant ? json() : json(at_text(at)); }

/// The workers that hold selected jobs, for the confirmation of a retry.
class selected_workers {
 public:
  void add(const queue::message& message, instant now) {
    const auto* const holder = current_holder(message, now);
    if (holder == nullptr) return;
    auto& one = by_name_[holder->worker];
    ++one.claimed;
    one.silence = std::clamp(now - holder->heard, duration{0}, one.silence);
  }

  [[nodiscard]] json to_json() const {
    json list = json::array();
    for (const auto& [name, one] : by_name_)
      list.push_back({{"name", name}, {"heard_s", one.silence.count() / 1000}, {"claimed", one.claimed}});
    return list;
  }

 private:
  struct share {
    std::size_t claimed = 0;
    duration silence = duration::max();
  };
  std::map<std::string, share> by_name_;
};

json dead_letter_source_json(const queue::message& message) {
  const auto& from = message.dead_letter;
  if (!from) return nullptr;
  return {{"queue", from->queue}, {"id", from->id}, {"reason", from->reason}, {"at", at_text(from->at)}};
}

std::string dead_letter_cause_text(const queue::dead_letter_origin& origin) {
  if (origin.reason == "max_claims")
    return fmt::format("it was not finished after {}", human_count(origin.claims, "attempt"));
  if (origin.reason == "rejected") return "a worker reported that it has failed, and that no retry should follow";
  if (origin.reason == "expired") return "its ttl ran out before it was finished";
  if (origin.reason == "max_backlog") return "its subscription's backlog was full";
  if (origin.reason == "queue_missing") return "the target queue of its subscription did not exist";
  return fmt::format("of the reason {}", one_line(origin.reason, 64));
}

json reason_json(std::string_view reason, json until = {}, json count = {}) {
  return {{"reason", reason}, {"until", std::move(until)}, {"count", std::move(count)}};
}

json reasons_for_hiding(const queue::message& message, instant now) {
  const auto state = message_state(message, now);
  const json until = time_or_null(message.hidden_until);
  json reasons = json::array();
  if (state == "claimed")
    reasons.push_back(reason_json("claimed", until, message.claims));
  else if (is_waiting_parent(message, now))
    reasons.push_back(reason_json("parts"));
  else if (is_in_state(message, now, "backoff"))
    reasons.push_back(reason_json("backoff", until, message.claims));
  else if (state == "delayed")
    reasons.push_back(reason_json("delayed", until));
  if (message.rerun_at > now) reasons.push_back(reason_json("delayed", at_text(message.rerun_at)));
  return reasons;
}

/// For a message whose group is blocked by `first`.
json reason_behind(const queue::message& first) {
  json reason = first.waits_for_parts()
                    ? reason_json("group_parts")
                    : reason_json(first.claimed ? "group_claimed" : "group_delayed", time_or_null(first.hidden_until));
  reason["message"] = first.shown_id();
  return reason;
}

/// The size of its id and stamp in the JSON of a request.
std::size_t selected_bytes(const queue::message& message) {
  constexpr std::size_t punctuation = 8;
  const auto id = message.shown_id();
  const auto escapes = std::ranges::count_if(id, [](char c) { return c == '"' || c == '\\'; });
  return id.size() + static_cast<std::size_t>(escapes) + queue::stamp_digits + punctuation;
}

/// Returns when the hold and the rate of the message's group allow a delivery; no_instant = now.
result<instant> add_group_waits(json& reasons, const message_scanner& scanner, const found_message& found,
                                const queue::queue_rules& rules) {
  if (!rules.limits_groups() || message_state(found.message, found.now) == "claimed") return no_instant;
  const auto stored = scanner.shards.read_one<queue::message_answer>(
      found.holder.query(found.partition, queue::get_message{found.message.shown_id()}));
  if (!stored) return errc::not_leader;
  const auto [held_until, limited_until] = stored->group;
  if (held_until != no_instant) {
    reasons.push_back(reason_json("group_held", at_text(held_until)));
    reasons.back()["group"] = found.message.attributes.group;
  }
  if (limited_until != no_instant) {
    reasons.push_back(reason_json("group_rate", at_text(limited_until), rules.group_rate.value_or(0)));
    reasons.back()["period"] = rules.group_rate_period_s.value_or(1);
    reasons.back()["group"] = found.message.attributes.group;
  }
  return std::max(held_until, limited_until);
}

/// A busy group's timer runs out between its deliveries, but the rate still decides how long its messages wait.
void note_group_rate(json& explanation, const queue::message& message, const queue::queue_rules& rules) {
  if (!rules.has_group_rate() || message.attributes.group.empty() || explanation.at("state") == "claimed") return;
  for (const auto& one : explanation.at("reasons"))
    if (one.at("reason") == "group_rate") return;
  explanation["notes"].push_back(fmt::format("Its group is limited by the group_rate of {} per {} s.",
                                             rules.group_rate.value_or(0), rules.group_rate_period_s.value_or(1)));
}

} // namespace

json inspected_message_json(const queue::message& m, instant now) {
  const auto state = message_state(m, now);
  json out{{"id", m.shown_id()},
           {"state", state},
           {"until", state == "visible" || is_waiting_parent(m, now) ? json() : time_or_null(m.hidden_until)},
           {"created", at_text(m.created)},
           {"expires", time_or_null(m.expires)},
           {"claims", m.claims},
           {"claims_total", m.claims_total},
           {"priority", m.attributes.priority},
           {"type", m.attributes.content_type.empty() ? "application/octet-stream" : m.attributes.content_type},
           {"size", m.body.size}};
  if (m.first_claimed != no_instant) out["first_claimed"] = at_text(m.first_claimed);
  if (state == "delayed" && m.postponed) out["postponed"] = true;
  out["dead_letter"] = dead_letter_source_json(m);
  put_job_facts(out, m, now);
  return out;
}

void put_preview(json& into, std::string_view body) {
  const auto text = utf8_prefix(body, message_views::preview_bytes);
  // The cut drops at most three bytes of a text, but can drop all of a binary body.
  if (text.size() + 3 >= std::min(body.size(), message_views::preview_bytes) && utf8_is_valid(text)) {
    into["preview"] = text;
    return;
  }
  std::string coded;
  base64_append(coded, body.substr(0, message_views::preview_bytes));
  into["preview"] = coded;
  into["preview_encoding"] = "base64";
}

void add_previews(const message_scanner& scanner, const std::vector<previewed_message>& list,
                  const message_access& access) {
  std::vector<shard_read> ask;
  std::vector<json*> into;
  std::map<queue_ref, std::size_t> bytes_left;
  for (const auto& one : list) bytes_left[one.queue] = 0;
  for (auto& share : bytes_left) share.second = message_views::previewed_bytes_max / bytes_left.size();
  for (const auto& [queue, shard, one] : list) {
    (*one)["preview"] = json();
    const auto size = one->value("size", std::size_t{0});
    if (!access.shows_content || size > std::min(message_views::previewed_body_max, bytes_left[queue])) continue;
    bytes_left[queue] -= size;
    ask.push_back({shard, {queue, queue::get_message{one->value("id", "")}, queue::any_revision}, true});
    into.push_back(one);
  }
  // One that went meanwhile stays without.
  scanner.shards.read(ask, [&](std::size_t i, answer_effect& a) {
    const auto* const found = std::get_if<queue::message_answer>(&*a.outcome);
    if (found == nullptr || !found->item || a.bodies.empty()) return;
    const auto& message = *found->item;
    const auto body = message.client_body(a.bodies.front().view());
    const job_document document(body);
    const auto masked = document.masked_arguments();
    put_preview(*into[i], masked ? std::string_view(*masked) : body);
    if (masked) (*into[i])["masked"] = true;
    const auto kind = kind_of(message);
    if (auto summary = document.argument_summary(message.shown_id(), kind))
      (*into[i])["arguments"] = std::move(*summary);
    if (const auto task = document.task_name(); !task.empty() && !has_kind(message, task))
      (*into[i])["task"] = utf8_prefix(task, message_views::preview_bytes);
  });
}

result<message_page> message_views::scan_matches(const message_choice& choice, const match_handler& add) const {
  const auto partitions = scanner_.partitions_of(choice.queue);
  if (!partitions) return errc::not_leader;
  const auto total = scanner_.count(*partitions);
  if (!total) return errc::not_leader;
  const read_options options{.after = choice.after,
                             .newest_first = choice.newest_first,
                             .messages_max = scanner_.limit,
                             .bytes_max = choice.criteria.needs_body() ? choice.search_bytes_max : 0};
  std::size_t matched = 0, unreadable = 0, selection_bytes = 0;
  selection_hints hints(choice.criteria);
  const auto scanned = scanner_.scan(*partitions, options, choice.access, [&](const message_reader::item& item) {
    const auto match = choice.criteria.examine(*item.message, item.now, item.stored_body);
    if (match == match_result::unreadable) ++unreadable;
    if (match != match_result::yes && matched == 0) hints.examine(*item.message, item.stored_body);
    if (match != match_result::yes) return true;
    selection_bytes += selected_bytes(*item.message);
    if (matched == choice.limit || selection_bytes > choice.selection_bytes_max) return false;
    ++matched;
    add(*item.message, item.now, partitions->shards[item.partition]);
    return true;
  });
  if (!scanned) return errc::not_leader;
  json progress{{"looked_at", scanned->examined},
                {"total", *total},
                {"unreadable", unreadable},
                {"kinds_hidden", !choice.access.shows_content},
                {"next", scanned->more ? json(text_of_position(scanned->last)) : json()}};
  if (matched == 0 && choice.criteria.needs_content()) progress["hints"] = hints.to_json();
  return message_page{std::move(progress), scanned->bytes_read};
}

result<message_page> message_views::messages(const message_choice& choice) const {
  json list = json::array();
  std::vector<previewed_message> previews;
  auto page = scan_matches(choice, [&](const queue::message& message, instant now, shard_id shard) {
    list.push_back(inspected_message_json(message, now));
    list.back()["stamp"] = queue::stamp_of(message);
    previews.push_back({choice.queue, shard, nullptr});
  });
  if (!page) return page;
  for (std::size_t i = 0; i < previews.size(); ++i) previews[i].message = &list[i];
  add_previews(scanner_, previews, choice.access);
  page->body["messages"] = std::move(list);
  return page;
}

result<message_page> message_views::selection(const message_choice& choice) const {
  previewed_ids ids;
  std::size_t claimed = 0, deferred = 0, parents = 0;
  std::int64_t newest_ms = 0;
  selected_workers workers;
  kind_tally kinds;
  json samples = json::array();
  std::vector<previewed_message> previews;
  auto page = scan_matches(choice, [&](const queue::message& message, instant now, shard_id shard) {
    ids.add(message);
    kinds.add(kind_of(message));
    if (samples.size() < choice.samples) {
      samples.push_back(inspected_message_json(message, now));
      previews.push_back({choice.queue, shard, nullptr});
    }
    claimed += message_state(message, now) == "claimed" ? 1 : 0;
    if (is_waiting_parent(message, now))
      ++parents;
    else if (is_in_state(message, now, "deferred"))
      ++deferred;
    if (!choice.criteria.worker.empty()) workers.add(message, now);
    newest_ms = std::max(newest_ms, message.created.ms);
  });
  if (!page) return page;
  ids.write(page->body);
  if (!choice.criteria.group.empty()) page->body["group"] = choice.criteria.group;
  page->body["claimed"] = claimed;
  page->body["deferred"] = deferred;
  if (parents > 0) page->body["waiting_parents"] = parents;
  if (!choice.criteria.worker.empty()) page->body["workers"] = workers.to_json();
  page->body["newest"] = newest_ms;
  page->body["kinds"] = kinds.commonest(selection_kinds_max);
  for (std::size_t i = 0; i < previews.size(); ++i) previews[i].message = &samples[i];
  add_previews(scanner_, previews, choice.access);
  page->body["samples"] = std::move(samples);
  return page;
}

std::optional<message_views::line_before> message_views::look_before(const queue_partitions& partition,
                                                                     const queue::message& which,
                                                                     const queue::queue_rules& rules) const {
  const bool lifo = rules.lifo.value_or(false), by_priority = rules.priority_max() > 0 || rules.accepts_any_priority();
  const auto mode = rules.grouping();
  // Whatever follows is taken later, but where groups take turns.
  const bool by_place = !lifo && !by_priority && mode != queue::group_mode::fair;
  const auto& group = which.attributes.group;
  line_before out;
  std::set<std::string> held; // groups that give nothing now
  std::uint64_t in_flight = 0;
  bool reached = false;
  const auto seen =
      scanner_.scan(partition, {.messages_max = scanner_.limit}, {}, [&](const message_reader::item& item) {
        const auto& m = *item.message;
        reached = reached || m.place == which.place;
        if (reached && by_place) return false;
        const auto& its_group = m.attributes.group;
        const bool visible = m.is_visible(item.now), same = its_group == group, grouped = !its_group.empty();
        const auto ours = by_priority ? which.attributes.priority : 0, its = by_priority ? m.attributes.priority : 0;
        const bool earlier = lifo ? m.place.value > which.place.value : m.place.value < which.place.value;
        if (mode == queue::group_mode::fifo && grouped && !visible) {
          if (same && !out.holds) out.holds = m;
          held.insert(its_group);
        }
        if (mode == queue::group_mode::fair && grouped && same && m.claimed && !visible) {
          ++in_flight;
          if (!out.holds || m.hidden_until < out.holds->hidden_until) out.holds = m;
        }
        if (mode == queue::group_mode::fair && !same) {
          if (visible) out.turns.insert(its_group);
        } else if (visible && (its > ours || (its == ours && earlier)) && (same || !held.contains(its_group))) {
          ++out.count;
        }
        return true;
      });
  if (!seen) return std::nullopt;
  const auto most = rules.max_group_claimed.value_or(0);
  if (mode == queue::group_mode::fair && (most == 0 || in_flight < most)) out.holds.reset();
  out.exact = (!seen->more || (reached && by_place)) && out.turns.empty();
  return out;
}

result<std::vector<std::string>> message_views::subscription_discards(const queue_partitions& source) const {
  std::vector<shard_read> queries;
  const auto all = scanner_.shards.read_one<queue::subscriptions_answer>(source.query(0, queue::list_subscriptions{}));
  if (!all) return errc::not_leader;
  for (const auto& one : all->items) {
    const queue_ref delivery{source.name.tenant, queue::delivery_queue_name(source.name.queue, one.record.id)};
    queries.push_back({source.shards.front(), {delivery, queue::queue_stats{}}});
  }
  std::vector<std::string> notes(queries.size());
  const bool answered = scanner_.shards.read(queries, [&](std::size_t i, answer_effect& reply) {
    const auto* const stats = std::get_if<queue::stats_answer>(&*reply.outcome);
    if (stats != nullptr && !stats->summary.discards.empty())
      notes[i] = subscription_discard_note(all->items[i].record.id, stats->summary.discards);
  });
  if (!answered) return errc::not_leader;
  std::erase(notes, std::string());
  return notes;
}

result<message_views::queue_status> message_views::status_of(const queue_partitions& partitions) const {
  std::vector<shard_read> queries;
  queries.reserve(partitions.size());
  for (std::size_t i = 0; i < partitions.size(); ++i) queries.push_back(partitions.query(i, queue::queue_stats{}));
  queue_status status;
  status.rate_allows_at.resize(partitions.size());
  const bool responded = scanner_.shards.read(queries, [&](std::size_t i, answer_effect& reply) {
    const auto* const stats = std::get_if<queue::stats_answer>(&*reply.outcome);
    if (stats == nullptr) return;
    status.claimed += stats->summary.claimed;
    status.rate_allows_at[i] = stats->summary.rate_due;
    status.minute += stats->last_minute;
    partitioning::add_summary(status.whole_queue, stats->summary);
    status.whole_queue.topic = stats->summary.topic; // a topic has one partition
  });
  if (!responded) return errc::not_leader;
  auto notes = subscription_discards(partitions);
  if (!notes) return notes.error();
  status.subscription_notes = std::move(*notes);
  return status;
}

error message_views::explain_absence(const lookup_request& request, std::vector<std::string> notes) const {
  const auto partitions = scanner_.partitions_of(request.queue);
  if (!partitions) return error{errc::not_leader};
  const auto status = status_of(*partitions);
  if (!status) return status.error();
  const auto& summary = status->whole_queue;
  notes.insert(notes.begin(), "The message is not in the queue. It may have been finished or deleted.");
  if (summary.moving > 0) notes.emplace_back("Some messages are on their way to another queue; retry in a moment.");
  if (summary.topic) notes.emplace_back("The queue is a topic. Copies are found by the generated id of their publish.");
  if (summary.topic && !request.sees_targets) notes.emplace_back("Subscribed queues are searched only for an owner.");
  for (auto& note : discard_notes(summary.discards, {}, {})) notes.push_back(std::move(note));
  notes.insert(notes.end(), status->subscription_notes.begin(), status->subscription_notes.end());
  return error{errc::message_not_found, fmt::format("{}", fmt::join(notes, " "))};
}

result<json> message_views::why(const lookup_request& request, lookup_result lookup, std::uint64_t claimed_max) const {
  if (lookup.found.empty()) return explain_absence(request, std::move(lookup.notes));
  const auto location_of = [](const found_message& one) {
    return json{{"queue", one.holder.name.queue},
                {"id", one.message.shown_id()},
                {"state", message_state(one.message, one.now)}};
  };
  const auto& nearest_copy = lookup.found.front();
  auto explanation = explain_wait(nearest_copy, claimed_max);
  if (!explanation) return explanation;
  explanation->update(location_of(nearest_copy));
  (*explanation)["dead_letter"] = dead_letter_source_json(nearest_copy.message);
  if (const auto& origin = nearest_copy.message.dead_letter)
    (*explanation)["dead_because"] = dead_letter_cause_text(*origin);
  json copies = json::array();
  for (const auto& one : std::span(lookup.found).subspan(1)) copies.push_back(location_of(one));
  (*explanation)["copies"] = std::move(copies);
  return explanation;
}

result<json> message_views::explain_wait(const found_message& found, std::uint64_t claimed_max) const {
  const auto& partitions = found.holder;
  const auto status = status_of(partitions);
  if (!status) return status.error();
  const auto set = scanner_.shards.read_one<queue::settings_answer>(partitions.query(0, queue::get_settings{}));
  if (!set) return errc::not_leader;
  const auto& m = found.message;
  const auto& rules = set->value.rules;
  const auto state = message_state(m, found.now);
  const bool is_parent = is_waiting_parent(m, found.now);
  json reasons = reasons_for_hiding(m, found.now);
  instant due = state == "visible" || is_parent ? no_instant : std::max(m.hidden_until, m.rerun_at);
  const auto group_due = add_group_waits(reasons, scanner_, found, rules);
  if (!group_due) return group_due.error();
  if (rules.pause_take.value_or(false)) reasons.push_back(reason_json("taking_paused"));
  const auto most = rules.max_claimed.value_or(claimed_max);
  if (most > 0 && status->claimed >= most) reasons.push_back(reason_json("claimed_max", {}, most));
  const instant rate_allows_at = status->rate_allows_at[found.partition];
  const bool waits_for_rate = rate_allows_at > found.now;
  if (state == "visible" && waits_for_rate) {
    reasons.push_back(reason_json("rate", at_text(rate_allows_at), rules.rate.value_or(0)));
    reasons.back()["period"] = rules.rate_period_s.value_or(1);
  }
  if (status->minute.claimed + status->minute.deleted == 0 && !waits_for_rate && *group_due == no_instant && !is_parent)
    reasons.push_back(reason_json("nobody_takes"));
  bool exact = true;
  if (state == "visible") {
    const auto before = look_before({partitions.name, {partitions.shards[found.partition]}}, m, rules);
    if (!before) return errc::not_leader;
    exact = before->exact && partitions.size() == 1; // other partitions take turns with this one
    if (const auto& first = before->holds) {
      reasons.insert(reasons.begin(), reason_behind(*first));
      if (!first->claimed && !first->waits_for_parts()) due = first->hidden_until;
    }
    if (before->count > 0) reasons.push_back(reason_json("others_first", {}, before->count));
    if (!before->turns.empty()) reasons.push_back(reason_json("group_turns", {}, before->turns.size()));
  }
  if (m.is_gone(std::max(due, *group_due))) reasons.push_back(reason_json("expires_first", time_or_null(m.expires)));
  json explanation{{"state", state},
                   {"reasons", std::move(reasons)},
                   {"exact", exact},
                   {"taken_per_second", static_cast<double>(status->minute.claimed) / 60}};
  put_job_facts(explanation, m, found.now);
  if (m.parent) explanation["has_parts"] = true;
  put_discards(explanation, status->whole_queue.discards, status->whole_queue.next_expiry, found.now);
  note_group_rate(explanation, m, rules);
  if (m.rerun_at != no_instant)
    explanation["notes"].push_back("The message was replaced while claimed. The worker has the previous body, "
                                   "and the new one is delivered after that claim has ended.");
  for (const auto& note : status->subscription_notes) explanation["notes"].push_back(note);
  return explanation;
}

} // namespace burrow
