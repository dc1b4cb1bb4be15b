#include "node/admin/messages/failure_views.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/messages/error_summary.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/admin/messages/message_views.hpp"
#include "node/admin/messages/previewed_ids.hpp"
#include "node/admin/survey/dead_letter_target.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

/// Messages of one queue whose errors have the same pattern.
struct failure_group {
  std::string id; ///< empty if it stands for all the rarer errors
  std::string error;
  bool error_varies = false;
  std::size_t count = 0;
  instant first, last;
  json sample;
  shard_id sample_shard;
  std::vector<std::string> message_ids; ///< stamped
  kind_tally kinds;

  void add(const message_reader::item& item, const queue_partitions& holder, instant failed_at) {
    const auto failure = last_error_of(*item.message);
    add(item, holder, failed_at, failure ? error_summary(failure->text) : std::string_view{});
  }

  void add(const message_reader::item& item, const queue_partitions& holder, instant failed_at,
           std::string_view summary) {
    const auto& message = *item.message;
    kinds.add(kind_of(message));
    if (count++ == 0) {
      error = summary;
      first = failed_at;
      sample = inspected_message_json(message, item.now);
      sample_shard = holder.shards[item.partition];
    }
    error_varies = error_varies || summary != error;
    first = std::min(first, failed_at);
    last = std::max(last, failed_at);
    message_ids.push_back(queue::stamped_id(message));
  }

  void absorb(const failure_group& other) {
    id.clear();
    count += other.count;
    kinds.add(other.kinds);
    first = std::min(first, other.first);
    last = std::max(last, other.last);
    message_ids.insert(message_ids.end(), other.message_ids.begin(), other.message_ids.end());
  }
};
using failure_groups = std::map<std::string, failure_group>; ///< by id

/// The most frequent come first, and the rare ones are merged.
std::vector<failure_group> rank_failures(failure_groups groups) {
  constexpr std::size_t groups_max = 20;
  std::vector<failure_group> ranked;
  ranked.reserve(groups.size());
  for (auto& [id, group] : groups) {
    group.id = id;
    ranked.push_back(std::move(group));
  }
  std::ranges::sort(ranked, [](const failure_group& a, const failure_group& b) {
    return std::tie(b.count, a.error) < std::tie(a.count, b.error);
  });
  for (std::size_t i = groups_max; i < ranked.size(); ++i) ranked[groups_max - 1].absorb(ranked[i]);
  ranked.resize(std::min(ranked.size(), groups_max));
  return ranked;
}

/// Collects the groups of a response, and then reads the bodies of all their samples at once.
class failure_rows {
 public:
  void add(const queue_ref& holder, const failure_group& group, json row) {
    row["count"] = group.count;
    row["first"] = at_text(group.first);
    row["last"] = at_text(group.last);
    row["sample"] = group.sample;
    row["kinds"] = group.kinds.commonest(kinds_max);
    if (group.id.empty()) {
      row["other_errors"] = true;
    } else {
      row["error_group"] = group.id;
      if (!group.error.empty()) row["error"] = group.error;
      if (group.error_varies) {
        row["error_varies"] = true;
        row["error_pattern"] = shown_error_pattern(group.error);
      }
    }
    rows_.push_back(std::move(row));
    samples_.push_back({holder, group.sample_shard, nullptr});
  }

  json finish(const message_scanner& scanner, const message_access& access) {
    for (std::size_t i = 0; i < samples_.size(); ++i) samples_[i].message = &rows_[i]["sample"];
    add_previews(scanner, samples_, access);
    return std::move(rows_);
  }

 private:
  static constexpr std::size_t kinds_max = 3;

  json rows_ = json::array();
  std::vector<previewed_message> samples_;
};

/// In a default target, dead letters can also stand behind ordinary jobs.
bool may_hold_dead_letters(const surveyed_queue& queue) {
  return queue.is_dead_letter_queue() || !default_source_of(queue.name()).empty();
}

std::optional<scan_result> add_dead_letters(const message_scanner& scanner, const surveyed_queue& holder,
                                            std::size_t share, const dead_letter_choice& choice, failure_rows& rows) {
  const auto partitions = scanner.partitions_of(holder.ref());
  if (!partitions) return std::nullopt;
  std::map<std::pair<std::string, std::string>, failure_groups> by_source_and_reason;
  const read_options options{.newest_first = holder.messages() > share, .messages_max = share};
  auto scanned = scanner.scan(*partitions, options, choice.access, [&](const message_reader::item& item) {
    const auto& message = *item.message;
    // Where no rule leads, a message without an origin is an ordinary job.
    if (!holder.keeps_dead_letters && !message.dead_letter) return true;
    if (!choice.criteria.matches(message, item.now, {})) return true;
    const auto origin = message.dead_letter.value_or(queue::dead_letter_origin{});
    auto& group = by_source_and_reason[{origin.queue, origin.reason}][dead_letter_group_id(message)];
    group.add(item, *partitions, message.dead_letter ? origin.at : message.created);
    return true;
  });
  const auto or_null = [](const std::string& text) { return text.empty() ? json() : json(text); };
  for (auto& [origin, groups] : by_source_and_reason) {
    for (auto& group : rank_failures(std::move(groups))) {
      json row{{"account", holder.account},
               {"queue", holder.name()},
               {"from", or_null(origin.first)},
               {"reason", or_null(origin.second)}};
      if (!holder.summary().next_expiry.empty()) row["oldest_expires"] = at_text(holder.summary().next_expiry.expires);
      if (options.newest_first) std::ranges::reverse(group.message_ids);
      group.message_ids.resize(std::min(group.message_ids.size(), limits::redrive_ids_max));
      if (choice.with_ids) previewed_ids{group.message_ids}.write(row);
      rows.add(holder.ref(), group, std::move(row));
    }
  }
  return scanned;
}

} // namespace

json dead_letter_view(const message_scanner& scanner, const survey& all, const dead_letter_choice& choice) {
  std::vector<const surveyed_queue*> holders;
  std::vector<std::uint64_t> sizes;
  bool knows_all_holders = all.complete;
  for (const auto& one : *all.queues) {
    const bool is_chosen = (choice.account.empty() || one.account == choice.account) &&
                           (choice.queue.empty() || one.name() == choice.queue);
    if (!is_chosen || one.messages() == 0) continue;
    knows_all_holders = knows_all_holders && one.has_details;
    if (!may_hold_dead_letters(one)) continue;
    holders.push_back(&one);
    sizes.push_back(one.messages());
  }
  const auto shares = scan_shares(sizes, scanner.limit);
  failure_rows rows;
  json partial = json::array();
  std::size_t total_examined = 0;
  for (std::size_t i = 0; i < holders.size(); ++i) {
    const auto& holder = *holders[i];
    const auto scanned = add_dead_letters(scanner, holder, shares[i], choice, rows).value_or(scan_result{.more = true});
    total_examined += scanned.examined;
    if (!scanned.more) continue;
    partial.push_back(
        {{"account", holder.account}, {"queue", holder.name()}, {"looked_at", scanned.examined}, {"total", sizes[i]}});
  }
  return {{"as_of", at_text(all.at)},
          {"complete", knows_all_holders && partial.empty()},
          {"looked_at", total_examined},
          {"partial", partial},
          {"restricted", !choice.access.patterns.empty()},
          {"kinds_hidden", !choice.access.shows_content},
          {"groups", rows.finish(scanner, choice.access)}};
}

result<json> retry_error_view(const message_scanner& scanner, const queue_ref& name, const message_access& access) {
  const auto partitions = scanner.partitions_of(name);
  if (!partitions) return errc::not_leader;
  failure_groups groups, released;
  std::size_t waiting = 0;
  const auto visit = [&](const message_reader::item& item) {
    const auto& message = *item.message;
    if (!message.notes.release_reason.empty())
      released[release_group_id(message)].add(item, *partitions, message.created, message.notes.release_reason);
    if (!waits_to_retry(message, item.now)) return true;
    ++waiting;
    groups[retry_group_id(message)].add(item, *partitions,
                                        message.last_error ? message.last_error->at : message.created);
    return true;
  };
  const auto scanned = scanner.scan(*partitions, {.messages_max = scanner.limit}, access, visit);
  if (!scanned) return errc::not_leader;
  const auto rows_of = [&](failure_groups unranked) {
    failure_rows rows;
    for (const auto& group : rank_failures(std::move(unranked))) rows.add(name, group, json::object());
    return rows.finish(scanner, access);
  };
  return json{{"complete", !scanned->more},
              {"looked_at", scanned->examined},
              {"waiting", waiting},
              {"errors_hidden", !access.shows_content},
              {"groups", rows_of(std::move(groups))},
              {"released", rows_of(std::move(released))}};
}

} // namespace burrow
