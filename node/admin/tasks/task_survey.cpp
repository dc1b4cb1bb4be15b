#include "node/admin/tasks/task_survey.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Beyond this number, only one page of each partition is read.
constexpr std::uint64_t surveyed_messages_max = 100'000;

/// The messages with these ids, in the order of the ids, as one page. Their ids move to `found_ids`.
std::optional<queue::messages_answer> page_of_ids(const task_source& source, std::size_t partition,
                                                  std::vector<std::string>& ids, std::vector<std::string>& found_ids) {
  std::vector<shard_read> questions;
  questions.reserve(ids.size());
  for (const auto& id : ids)
    questions.push_back(source.partitions.query(partition, queue::get_message{std::string(queue::chosen_id(id).id)}));
  std::vector<std::optional<queue::message>> found(ids.size());
  queue::messages_answer page;
  const bool answered = source.shards.read(questions, [&](std::size_t i, answer_effect& reply) {
    auto* const one = std::get_if<queue::message_answer>(&*reply.outcome);
    if (one == nullptr) return;
    found[i] = std::move(one->item);
    page.now = std::max(page.now, one->now);
  });
  if (!answered) return std::nullopt;
  std::vector<std::string> absent;
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (auto& one = found[i]; one && queue::chosen_id(ids[i]).accepts(*one)) {
      page.items.push_back(std::move(*one));
      found_ids.push_back(std::move(ids[i]));
    } else {
      absent.push_back(std::move(ids[i]));
    }
  }
  ids = std::move(absent);
  return page;
}

/// Place 0 if the partition is empty, and nothing if its shard did not respond.
std::optional<place> last_place_in(const task_source& source, std::size_t partition) {
  for (queue::message_cursor cursor; !cursor.at_end();) {
    const auto newest = source.shards.read_page(source.partitions.page_query(partition, cursor, 1, true), cursor);
    if (!newest) return std::nullopt;
    if (!newest->items.empty()) return newest->items.front().place;
  }
  return place{};
}

/// One survey in progress. Each function adds a partition to it, and returns false if that failed.
struct surveyor {
  const task_source& source;
  const task_source::page_counter& count;
  task_survey result{};
  std::uint64_t read = 0;

  bool add_page(const queue::messages_answer& page) {
    const auto selected = count(page);
    if (!selected) return false;
    auto& current = result.partitions.back();
    current.now = page.now;
    current.may_match = current.may_match || *selected > 0;
    result.selected += *selected;
    read += page.items.size();
    return true;
  }

  bool read_ids(std::size_t partition) {
    auto page = page_of_ids(source, partition, result.missing_ids, result.partitions.back().ids);
    if (!page || !add_page(*page)) return false;
    result.partitions.back().named = std::move(page->items);
    return true;
  }

  bool read_all(std::size_t partition) {
    const auto last = last_place_in(source, partition);
    if (!last) return false;
    result.partitions.back().last = *last;
    const std::uint64_t read_before = read;
    queue::message_cursor cursor;
    do {
      const auto page =
          source.shards.read_page(source.partitions.page_query(partition, cursor, limits::list_items_max), cursor);
      if (!page || !add_page(*page)) return false;
    } while (!cursor.at_end() && read < surveyed_messages_max);
    return cursor.at_end() || estimate_rest(partition, read - read_before);
  }

  bool estimate_rest(std::size_t partition, std::uint64_t read_here) {
    const auto stats =
        source.shards.read_one<queue::stats_answer>(source.partitions.query(partition, queue::queue_stats{}));
    if (!stats) return false;
    const std::uint64_t stored = stats->summary.visible + stats->summary.delayed + stats->summary.claimed;
    result.unread += stored - std::min(stored, read_here);
    result.exact = false;
    result.partitions.back().may_match = true;
    return true;
  }
};

} // namespace

void task_survey::plan(queue::redrive& request) const {
  auto& planned = request.plan ? *request.plan : request.plan.emplace();
  planned.expected = selected + unread;
  const bool by_id = !request.ids.empty();
  // The home counts the missing ids as failed.
  std::vector<std::string> ids = missing_ids;
  for (const auto& partition : partitions) {
    const std::uint64_t first_id = ids.size();
    ids.insert(ids.end(), partition.ids.begin(), partition.ids.end());
    if (&partition == &partitions.front() || !partition.may_match) continue;
    planned.parts.push_back(by_id ? queue::task_part{partition.shard, first_id, ids.size()}
                                  : queue::task_part{partition.shard, 0, partition.last.value + 1});
  }
  request.ids = std::move(ids);
}

std::optional<task_survey> task_source::survey(const std::vector<std::string>& ids, const page_counter& count) const {
  surveyor reader{*this, count};
  reader.result.missing_ids = ids;
  for (std::size_t partition = 0; partition < partitions.size(); ++partition) {
    reader.result.partitions.emplace_back().shard = partitions.shards[partition];
    if (!(ids.empty() ? reader.read_all(partition) : reader.read_ids(partition))) return std::nullopt;
  }
  return std::move(reader.result);
}

} // namespace burrow
