#include "node/admin/queues/message_views.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/identity/credential.hpp"
#include "cluster/routing/summary_sum.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/queues/discard_views.hpp"
#include "node/admin/queues/error_summary.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <tuple>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

json time_or_null(instant at) { return at == no_instant ? json() : json(at_text(at)); }
json text_or_null(const std::string& text) { return text.empty() ? json() : json(text); }

std::string_view state_of(const queue::message& m, instant now) {
  return m.is_visible(now) ? "visible" : m.claimed ? "claimed" : "delayed";
}

void put_last_error(json& into, const queue::message& m, bool is_shown) {
  if (is_shown && m.last_error) into["last_error"] = {{"text", m.last_error->text}, {"at", at_text(m.last_error->at)}};
}

json message_json(const queue::message& m, instant now, bool shows_error) {
  const auto state = state_of(m, now);
  json out{{"id", m.shown_id()},
           {"state", state},
           {"until", state == "visible" ? json() : time_or_null(m.hidden_until)},
           {"created", at_text(m.created)},
           {"expires", time_or_null(m.expires)},
           {"claims", m.claims},
           {"claims_total", m.claims_total},
           {"priority", m.attributes.priority},
           {"type", m.attributes.content_type.empty() ? "application/octet-stream" : m.attributes.content_type},
           {"size", m.body.size}};
  out["dead_letter"] = json();
  if (const auto& from = m.dead_letter)
    out["dead_letter"] = {
        {"queue", from->queue}, {"id", from->id}, {"reason", from->reason}, {"at", at_text(from->at)}};
  put_last_error(out, m, shows_error);
  return out;
}

json reason_json(std::string_view reason, json until = {}, json count = {}) {
  return {{"reason", reason}, {"until", std::move(until)}, {"count", std::move(count)}};
}

/// Messages that came to a queue by the same way, with the same error.
struct dead_group {
  std::size_t count = 0;
  instant first, last;
  json sample;
  shard_id sample_shard;
  json ids = json::array();
  std::string error;            ///< empty = none
  bool has_many_errors = false; ///< it stands for the rarer errors

  void absorb(dead_group& other) {
    count += other.count;
    first = std::min(first, other.first);
    last = std::max(last, other.last);
    for (auto& id : other.ids)
      if (ids.size() < limits::redrive_ids_max) ids.push_back(std::move(id));
    error.clear();
    has_many_errors = true;
  }
};

/// The dead-letter queue, the source queue and the reason.
using dead_route = std::tuple<queue_ref, std::string, std::string>;
using dead_groups = std::map<dead_route, std::map<std::string, dead_group>>;

/// The most frequent errors of each route come first. Errors often contain an id, so the rare ones are merged.
std::vector<std::pair<dead_route, dead_group>> rank_by_error(dead_groups& groups) {
  constexpr std::size_t groups_per_route_max = 20;
  std::vector<std::pair<dead_route, dead_group>> ranked;
  for (auto& [route, by_error] : groups) {
    std::vector<dead_group> sorted;
    sorted.reserve(by_error.size());
    for (auto& entry : by_error) sorted.push_back(std::move(entry.second));
    std::ranges::stable_sort(sorted, std::greater{}, &dead_group::count);
    for (std::size_t i = 0; i < sorted.size(); ++i) {
      if (i < groups_per_route_max)
        ranked.emplace_back(route, std::move(sorted[i]));
      else
        ranked.back().second.absorb(sorted[i]);
    }
  }
  return ranked;
}

json dead_group_json(const dead_route& route, dead_group& group, bool with_ids) {
  const auto& [queue, from, reason] = route;
  json out{{"account", queue.tenant},     {"queue", queue.queue},
           {"from", text_or_null(from)},  {"reason", text_or_null(reason)},
           {"count", group.count},        {"first", at_text(group.first)},
           {"last", at_text(group.last)}, {"sample", std::move(group.sample)}};
  if (!group.error.empty()) out["error"] = group.error;
  if (group.has_many_errors) out["other_errors"] = true;
  if (with_ids) out["ids"] = std::move(group.ids);
  return out;
}

} // namespace

void put_preview(json& into, std::string_view body) {
  auto text = body.substr(0, message_views::preview_bytes);
  // A character that was cut in two is no reason to call it bytes.
  for (int cut = 0; cut < 3 && text.size() < body.size() && !utf8_is_valid(text); ++cut) text.remove_suffix(1);
  if (utf8_is_valid(text)) {
    into["preview"] = text;
    return;
  }
  std::string coded;
  base64_append(coded, body.substr(0, message_views::preview_bytes));
  into["preview"] = coded;
  into["preview_encoding"] = "base64";
}

std::optional<message_views::walked> message_views::walk(const queue_partitions& partitions, const read_position& after,
                                                         const messages_seen& see, bool newest_first,
                                                         const std::vector<std::string>& patterns) const {
  message_reader reader(system_, shards_, partitions, after, newest_first);
  std::size_t looked_at = 0;
  for (; looked_at < looked_at_max; ++looked_at) {
    const auto next = reader.peek();
    if (!next) return std::nullopt;
    const auto& item = *next;
    if (!item) break;
    auto& m = *item->message;
    if (m.dead_letter && !identity::matches(patterns, m.dead_letter->queue)) m.dead_letter.reset();
    if (!see(m, item->now, partitions.shards[item->partition])) break;
    reader.pop(item->partition);
  }
  return walked{looked_at, reader.position(), reader.has_more(), reader.queue_exists()};
}

void message_views::add_previews(const std::vector<previewed>& list, bool shown) const {
  std::vector<shard_question> ask;
  std::vector<json*> into;
  std::size_t bytes = 0;
  for (const auto& [queue, shard, one] : list) {
    (*one)["preview"] = json();
    const auto size = one->value("size", std::size_t{0});
    if (!shown || size > previewed_body_max || bytes + size > previewed_bytes_max) continue;
    bytes += size;
    ask.push_back({shard, {queue, queue::get_message{one->value("id", "")}, queue::any_revision}, true});
    into.push_back(one);
  }
  // One that went meanwhile stays without.
  ask_all(system_, shards_, ask, [&](std::size_t i, answer_effect& a) {
    const auto* const found = std::get_if<queue::message_answer>(&*a.outcome);
    if (found != nullptr && found->item && !a.bodies.empty())
      put_preview(*into[i], found->item->client_body(a.bodies.front().view()));
  });
}

result<json> message_views::messages(const message_choice& what) const {
  const auto partitions = ask_partitions(system_, shards_, routing_, what.queue);
  if (!partitions) return errc::not_leader;
  std::vector<std::pair<shard_id, json>> found;
  const auto seen = walk(
      *partitions, what.after,
      [&](const queue::message& m, instant now, shard_id shard) {
        const bool wanted = (what.state.empty() || state_of(m, now) == what.state) && m.shown_id().starts_with(what.id);
        if (wanted && found.size() == what.limit) return false;
        if (wanted) found.emplace_back(shard, message_json(m, now, what.previews));
        return true;
      },
      what.newest_first, what.patterns);
  if (!seen) return errc::not_leader;
  const bool is_first_page = std::ranges::all_of(what.after, [](place at) { return at.value == 0; });
  if (!seen->exists && is_first_page) return errc::queue_not_found;
  std::vector<previewed> shown;
  shown.reserve(found.size());
  for (auto& one : found) shown.push_back({what.queue, one.first, &one.second});
  add_previews(shown, what.previews);
  json list = json::array();
  for (auto& one : found) list.push_back(std::move(one.second));
  return json{{"messages", std::move(list)},
              {"looked_at", seen->looked_at},
              {"next", seen->more ? json(text_of_position(seen->last)) : json()}};
}

std::optional<message_views::line_before> message_views::look_before(const queue_partitions& partition,
                                                                     const queue::message& which,
                                                                     const queue::queue_rules& rules) const {
  const bool lifo = rules.lifo.value_or(false), by_priority = rules.priority_max() > 0;
  const auto mode = rules.grouping();
  // Whatever follows is taken later, but where groups take turns.
  const bool by_place = !lifo && !by_priority && mode != queue::group_mode::fair;
  const auto& group = which.attributes.group;
  line_before out;
  std::set<std::string> held; // groups that give nothing now
  std::uint64_t in_flight = 0;
  bool reached = false;
  const auto seen = walk(partition, {}, [&](const queue::message& m, instant now, shard_id) {
    reached = reached || m.place == which.place;
    if (reached && by_place) return false;
    const auto& its_group = m.attributes.group;
    const bool visible = m.is_visible(now), same = its_group == group, grouped = !its_group.empty();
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
  std::vector<shard_question> queries;
  // Without an answer there are no notes: before version 5 a shard does not know this query.
  const auto all = ask_one<queue::subscriptions_answer>(system_, shards_, source.query(0, queue::list_subscriptions{}));
  for (const auto& one : all.value_or(queue::subscriptions_answer{}).items) {
    const queue_ref delivery{source.name.tenant, queue::delivery_queue_name(source.name.queue, one.record.id)};
    queries.push_back({source.shards.front(), {delivery, queue::queue_stats{}}});
  }
  std::vector<std::string> notes(queries.size());
  const bool answered = ask_all(system_, shards_, queries, [&](std::size_t i, answer_effect& reply) {
    const auto* const stats = std::get_if<queue::stats_answer>(&*reply.outcome);
    if (stats != nullptr && !stats->summary.discards.empty())
      notes[i] = subscription_discard_note(all.value().items[i].record.id, stats->summary.discards);
  });
  if (!answered) return errc::not_leader;
  std::erase(notes, std::string());
  return notes;
}

result<message_views::located_message> message_views::locate(const queue_partitions& partitions,
                                                             const std::string& id) const {
  std::vector<shard_question> ask;
  for (std::size_t partition = 0; partition < partitions.size(); ++partition) {
    ask.push_back(partitions.query(partition, queue::get_message{id}));
    ask.push_back(partitions.query(partition, queue::queue_stats{}));
  }
  std::vector<queue::message_answer> found(partitions.size());
  std::vector<instant> rate_allows_at(partitions.size());
  std::uint64_t claimed = 0;
  queue::activity minute;
  queue::queue_summary whole_queue;
  const bool answered = ask_all(system_, shards_, ask, [&](std::size_t i, answer_effect& reply) {
    if (auto* const one = std::get_if<queue::message_answer>(&*reply.outcome)) found[i / 2] = std::move(*one);
    if (const auto* const stats = std::get_if<queue::stats_answer>(&*reply.outcome)) {
      claimed += stats->summary.claimed;
      rate_allows_at[i / 2] = stats->summary.rate_due;
      minute += stats->last_minute;
      partitioning::add_summary(whole_queue, stats->summary);
      whole_queue.topic = stats->summary.topic; // a topic has one partition
    }
  });
  if (!answered) return errc::not_leader;
  const auto of_copies = subscription_discards(partitions);
  if (!of_copies) return of_copies.error();
  for (std::size_t i = 0; i < found.size(); ++i)
    if (auto& item = found[i].item)
      return located_message{std::move(*item), found[i].now, partitions.shards[i], claimed,
                             minute,           whole_queue,  *of_copies,           rate_allows_at[i]};
  const bool has_messages = std::ranges::any_of(found, &queue::message_answer::queue_exists);
  const errc missing = has_messages ? errc::message_not_found : errc::queue_not_found;
  auto notes = discard_notes(whole_queue.discards, {}, {});
  if (whole_queue.topic) notes.emplace_back("The queue is a topic. Its subscriptions get copies with their own ids.");
  notes.insert(notes.end(), of_copies->begin(), of_copies->end());
  if (notes.empty()) return missing;
  return error{missing, fmt::format("The message is not in the queue. {}", fmt::join(notes, " "))};
}

result<json> message_views::why(const message_question& what) const {
  const auto partitions = ask_partitions(system_, shards_, routing_, what.queue);
  if (!partitions) return errc::not_leader;
  const auto found = locate(*partitions, what.id);
  if (!found) return found.error();
  const auto set = ask_one<queue::settings_answer>(system_, shards_, partitions->query(0, queue::get_settings{}));
  if (!set) return errc::not_leader;
  const auto& m = found->message;
  const auto& rules = set->value.rules;
  const auto state = state_of(m, found->now);
  json reasons = json::array();
  if (state == "claimed") reasons.push_back(reason_json("claimed", time_or_null(m.hidden_until), m.claims));
  if (state == "delayed" && m.claims == 0) reasons.push_back(reason_json("delayed", time_or_null(m.hidden_until)));
  if (state == "delayed" && m.claims > 0)
    reasons.push_back(reason_json("backoff", time_or_null(m.hidden_until), m.claims));
  if (m.rerun_at > found->now) reasons.push_back(reason_json("delayed", at_text(m.rerun_at)));
  instant due = state == "visible" ? no_instant : std::max(m.hidden_until, m.rerun_at);
  if (rules.pause_take.value_or(false)) reasons.push_back(reason_json("taking_paused"));
  const auto most = rules.max_claimed.value_or(what.claimed_max);
  if (most > 0 && found->claimed >= most) reasons.push_back(reason_json("claimed_max", {}, most));
  const bool waits_for_rate = found->rate_allows_at > found->now;
  if (state == "visible" && waits_for_rate) {
    reasons.push_back(reason_json("rate", at_text(found->rate_allows_at), rules.rate.value_or(0)));
    reasons.back()["period"] = rules.rate_period_s.value_or(1);
  }
  if (found->minute.claimed + found->minute.deleted == 0 && !waits_for_rate)
    reasons.push_back(reason_json("nobody_takes"));
  bool exact = true;
  if (state == "visible") {
    const auto before = look_before({what.queue, {found->shard}}, m, rules);
    if (!before) return errc::not_leader;
    exact = before->exact && partitions->size() == 1; // other partitions take turns with this one
    if (const auto& first = before->holds) {
      reasons.insert(reasons.begin(), reason_json(first->claimed ? "group_claimed" : "group_delayed",
                                                  time_or_null(first->hidden_until)));
      reasons.front()["message"] = first->shown_id();
      if (!first->claimed) due = first->hidden_until;
    }
    if (before->count > 0) reasons.push_back(reason_json("others_first", {}, before->count));
    if (!before->turns.empty()) reasons.push_back(reason_json("group_turns", {}, before->turns.size()));
  }
  if (m.is_gone(due)) reasons.push_back(reason_json("expires_first", time_or_null(m.expires)));
  json explanation{{"state", state},
                   {"reasons", std::move(reasons)},
                   {"exact", exact},
                   {"taken_per_second", static_cast<double>(found->minute.claimed) / 60}};
  put_last_error(explanation, m, what.shows_errors);
  put_discards(explanation, found->whole_queue.discards, found->whole_queue.next_expiry, found->now);
  if (m.rerun_at != no_instant)
    explanation["notes"].push_back("The message was replaced with if_claimed=wait. The worker has the previous body, "
                                   "and the new one is delivered after that claim has ended.");
  for (const auto& note : found->subscription_notes) explanation["notes"].push_back(note);
  return explanation;
}

result<json> message_views::claims(const queue_ref& queue) const {
  struct claim {
    std::uint64_t messages = 0;
    instant first, last; // when the first and the last of them come back
    claim_id id;
    shard_id shard;
  };
  const auto partitions = ask_partitions(system_, shards_, routing_, queue);
  if (!partitions) return errc::not_leader;
  std::map<std::pair<shard_id, claim_id>, claim> found;
  const auto seen = walk(*partitions, {}, [&](const queue::message& m, instant now, shard_id shard) {
    if (!m.claimed || m.is_visible(now)) return true;
    auto& one = found[{shard, m.claim}];
    one.first = one.messages == 0 ? m.hidden_until : std::min(one.first, m.hidden_until);
    one.last = std::max(one.last, m.hidden_until);
    ++one.messages;
    return true;
  });
  if (!seen) return errc::not_leader;
  if (!seen->exists) return errc::queue_not_found;
  std::vector<claim> all;
  for (const auto& [id, one] : found) {
    all.push_back(one);
    all.back().shard = id.first;
    all.back().id = id.second;
  }
  std::ranges::sort(all, {}, &claim::first);
  json list = json::array();
  for (const auto& one : all) {
    if (list.size() == claims_shown_max) break;
    list.push_back({{"messages", one.messages},
                    {"first_ends", at_text(one.first)},
                    {"last_ends", at_text(one.last)},
                    {"claim", one.id.value},
                    {"shard", one.shard.value},
                    {"is_home", one.shard == partitions->shards.front()}});
  }
  return json{{"total", all.size()}, {"complete", !seen->more}, {"claims", std::move(list)}};
}

json message_views::dead(const survey& all, const dead_letter_choice& what) const {
  std::set<queue_ref> lie_in;
  for (const auto& q : *all.queues) {
    const bool wanted =
        (what.account.empty() || q.account == what.account) && (what.queue.empty() || q.dead_letters == what.queue);
    if (wanted && !q.dead_letters.empty()) lie_in.insert({q.account, q.dead_letters});
  }
  dead_groups groups;
  std::size_t looked_at = 0;
  bool complete = all.complete;
  for (const auto& queue : lie_in) {
    const auto* const held = all.find(queue);
    if (held == nullptr || held->messages() == 0) continue;
    if (looked_at >= looked_at_max) {
      complete = false;
      break;
    }
    const auto add = [&](const queue::message& m, instant now, shard_id shard) {
      const auto from = m.dead_letter.value_or(queue::dead_letter_origin{});
      if ((!what.from.empty() && from.queue != what.from) || (!what.reason.empty() && from.reason != what.reason))
        return true;
      const auto failure =
          what.previews && m.last_error ? std::string{error_summary(m.last_error->text)} : std::string{};
      auto& group = groups[{queue, from.queue, from.reason}][failure];
      const auto at = m.dead_letter ? from.at : m.created;
      if (group.count++ == 0) {
        group.first = group.last = at;
        group.sample = message_json(m, now, what.previews);
        group.error = failure;
        group.sample_shard = shard;
      }
      group.first = std::min(group.first, at);
      group.last = std::max(group.last, at);
      if (what.with_ids && group.ids.size() < limits::redrive_ids_max) group.ids.push_back(m.shown_id());
      return true;
    };
    const auto partitions = ask_partitions(system_, shards_, routing_, queue);
    const auto seen = partitions ? walk(*partitions, {}, add, false, what.patterns) : std::nullopt;
    complete = complete && seen && !seen->more;
    if (seen) looked_at += seen->looked_at;
  }
  auto ranked = rank_by_error(groups);
  std::vector<previewed> samples;
  samples.reserve(ranked.size());
  for (auto& [route, group] : ranked) samples.push_back({std::get<0>(route), group.sample_shard, &group.sample});
  add_previews(samples, what.previews);
  json list = json::array();
  for (auto& [route, group] : ranked) list.push_back(dead_group_json(route, group, what.with_ids));
  return {{"as_of", at_text(all.at)}, {"complete", complete}, {"looked_at", looked_at}, {"groups", std::move(list)}};
}

} // namespace burrow
