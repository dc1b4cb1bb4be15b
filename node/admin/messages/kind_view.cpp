#include "node/admin/messages/kind_view.hpp"

#include "cluster/base/name_patterns.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/admin/messages/kind_table.hpp"
#include "node/admin/messages/message_match.hpp"
#include "node/admin/survey/dead_letter_target.hpp"

#include <algorithm>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

constexpr char dead_letter_cursor_mark = 'd';

/// A message does not show when a short delay ended, so that is part of its wait.
std::uint64_t seconds_waited(const queue::message& job, instant now) {
  const instant since = std::max({job.ttl_start(), job.hidden_until, job.redriven.at});
  return static_cast<std::uint64_t>(std::max<std::int64_t>(0, (now - since).count() / 1000));
}

/// One request. Its steps return false or nothing if a shard did not respond.
class kind_census {
 public:
  kind_census(const message_scanner& scanner, const queue_ref& name, const message_access& access)
      : scanner_(scanner)
      , name_(name)
      , access_(access) {}

  bool open_queues() {
    if (!open(jobs_, name_)) return false;
    const auto stored =
        scanner_.shards.read_one<queue::settings_answer>(jobs_.partitions.query(0, queue::get_settings{}));
    if (!stored) return false;
    const auto target = dead_letter_target_of(name_.queue, stored->value.rules);
    if (target.queue.empty()) return true;
    is_restricted_ = !matches_patterns(access_.patterns, target.queue);
    if (is_restricted_) return true;
    if (!open(dead_letters_, {name_.tenant, target.queue})) return false;
    if (target.is_default && dead_letters_.total == 0) dead_letters_ = {};
    return true;
  }

  std::optional<json> sample() {
    const auto shares = dead_letters_.total > 0
                            ? scan_shares(std::array{jobs_.total, dead_letters_.total}, scanner_.limit)
                            : std::vector<std::size_t>{scanner_.limit, 0};
    const std::size_t tail_share = jobs_.total > shares[0] ? shares[0] / 2 : 0;
    const auto front = scan(jobs_, {.messages_max = shares[0] - tail_share});
    if (!front) return std::nullopt;
    if (front->more && tail_share > 0 && !scan(jobs_, {.newest_first = true, .messages_max = tail_share}, front->last))
      return std::nullopt;
    const auto dead = scan(dead_letters_, {.newest_first = true, .messages_max = shares[1]});
    if (!dead) return std::nullopt;
    return to_json(kind_rows_max, !front->more && !dead->more, std::nullopt);
  }

  std::optional<json> page(const kind_cursor& cursor) {
    kinds_max_ = page_kinds_max;
    const auto scanned = scan(cursor.is_in_dead_letters ? dead_letters_ : jobs_,
                              {.after = cursor.after, .messages_max = scanner_.limit});
    if (!scanned) return std::nullopt;
    std::optional<kind_cursor> next;
    if (scanned->more)
      next = kind_cursor{cursor.is_in_dead_letters, scanned->last};
    else if (!cursor.is_in_dead_letters && dead_letters_.total > 0)
      next = kind_cursor{.is_in_dead_letters = true};
    return to_json(page_kinds_max, !next, next);
  }

 private:
  static constexpr std::size_t page_kinds_max = 1000;

  struct counted_queue {
    queue_partitions partitions{}; ///< none if there is no such queue
    std::uint64_t total = 0, examined = 0;
  };

  bool open(counted_queue& counted, const queue_ref& name) const {
    auto partitions = scanner_.partitions_of(name);
    if (!partitions) return false;
    const auto total = scanner_.count(*partitions);
    counted = {std::move(*partitions), total.value_or(0)};
    return total.has_value();
  }

  /// Passes over the messages up to `counted_until`, which the two scans of a shrinking queue can both reach.
  std::optional<scan_result> scan(counted_queue& counted, const read_options& options,
                                  const read_position& counted_until = {}) {
    if (counted.total == 0) return scan_result{};
    return scanner_.scan(counted.partitions, options, access_, [&](const message_reader::item& item) {
      const auto& job = *item.message;
      if (table_.size() == kinds_max_) return false;
      if (!counted_until.empty() && job.place <= counted_until[item.partition]) return true;
      ++counted.examined;
      if (&counted == &jobs_)
        table_.add(kind_of(job), phase_of(job, item.now), seconds_waited(job, item.now));
      else if (job.dead_letter && job.dead_letter->queue == name_.queue) // queues can share a dead-letter queue
        table_.add(kind_of(job), job_phase::dead, 0);
      return true;
    });
  }

  [[nodiscard]] json to_json(std::size_t rows_max, bool is_complete, const std::optional<kind_cursor>& next) const {
    json dead_letters;
    if (!dead_letters_.partitions.shards.empty())
      dead_letters = {{"queue", dead_letters_.partitions.name.queue},
                      {"looked_at", dead_letters_.examined},
                      {"total", dead_letters_.total}};
    return {{"kinds", table_.to_json(rows_max)},
            {"complete", is_complete},
            {"looked_at", jobs_.examined},
            {"total", jobs_.total},
            {"dead_letters", std::move(dead_letters)},
            {"restricted", is_restricted_},
            {"next", next ? json(next->text()) : json()}};
  }

  const message_scanner& scanner_;
  const queue_ref& name_;
  const message_access& access_;
  counted_queue jobs_, dead_letters_;
  bool is_restricted_ = false; ///< the caller may not read the dead-letter queue
  kind_table table_;
  std::size_t kinds_max_ = SIZE_MAX; ///< a scan ends when the table has so many
};

} // namespace

std::optional<kind_cursor> kind_cursor::parse(std::string_view text) {
  kind_cursor cursor{.is_in_dead_letters = text.starts_with(dead_letter_cursor_mark)};
  if (cursor.is_in_dead_letters) text.remove_prefix(1);
  if (text.empty()) return cursor;
  auto position = parse_position(text);
  if (!position) return std::nullopt;
  cursor.after = std::move(*position);
  return cursor;
}

std::string kind_cursor::text() const {
  return std::string(is_in_dead_letters ? 1 : 0, dead_letter_cursor_mark) + text_of_position(after);
}

result<json> kind_view(const message_scanner& scanner, const queue_ref& name, const message_access& access,
                       const std::optional<kind_cursor>& cursor) {
  kind_census census(scanner, name, access);
  if (!census.open_queues()) return errc::not_leader;
  auto view = cursor ? census.page(*cursor) : census.sample();
  if (!view) return errc::not_leader;
  return std::move(*view);
}

} // namespace burrow
