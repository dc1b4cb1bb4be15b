#include "node/admin/tasks/redrive_source.hpp"

#include "actors/gateway/access/queue_rights.hpp"
#include "cluster/base/limits.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// A forecast reads about so many.
constexpr std::uint64_t redrive_forecast_max = 100'000;

/// The messages with these ids, in the order of the ids, as one page. Only the ids that the partition lacks remain
/// in `ids`.
std::optional<queue::messages_answer> page_of_ids(const redrive_source& source, std::size_t partition,
                                                  std::vector<std::string>& ids,
                                                  const std::vector<std::string>& patterns) {
  std::vector<shard_question> questions;
  questions.reserve(ids.size());
  for (const auto& id : ids) questions.push_back(source.partitions.query(partition, queue::get_message{id}));
  std::vector<std::optional<queue::message>> found(ids.size());
  queue::messages_answer out;
  const bool answered = ask_all(source.system, source.shards, questions, [&](std::size_t i, answer_effect& reply) {
    auto* const one = std::get_if<queue::message_answer>(&*reply.outcome);
    if (one == nullptr) return;
    found[i] = std::move(one->item);
    out.now = std::max(out.now, one->now);
  });
  if (!answered) return std::nullopt;
  std::vector<std::string> absent;
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (auto& one = found[i]) {
      hide_origin(patterns, *one);
      out.items.push_back(std::move(*one));
    } else {
      absent.push_back(std::move(ids[i]));
    }
  }
  ids = std::move(absent);
  return out;
}

/// Place 0 if the partition is empty, and nothing if its shard did not respond.
std::optional<place> last_place_in(const redrive_source& source, std::size_t partition) {
  for (queue::message_cursor cursor; !cursor.at_end();) {
    const auto newest =
        read_page(source.system, source.shards, source.partitions.page_query(partition, cursor, 1, true), cursor);
    if (!newest) return std::nullopt;
    if (!newest->items.empty()) return newest->items.front().place;
  }
  return place{};
}

} // namespace

std::optional<queue::messages_answer> redrive_source::page(std::size_t partition, queue::message_cursor& cursor,
                                                           const std::vector<std::string>& patterns) const {
  auto out = read_page(system, shards, partitions.page_query(partition, cursor, limits::list_items_max), cursor);
  if (out)
    for (auto& m : out->items) hide_origin(patterns, m);
  return out;
}

std::optional<redrive_source::forecast> redrive_source::count(const queue::redrive& order,
                                                              partial_redrive& part) const {
  const bool by_id = !order.ids.empty();
  forecast out;
  auto ids = order.ids;
  std::uint64_t seen = 0;
  // Even beyond the limit, one page of each partition is read, for the time of its shard.
  for (std::size_t partition = 0; partition < partitions.size(); ++partition) {
    auto& own = out.by_partition.emplace_back();
    if (partitions.size() > 1 && !by_id) {
      own.last = last_place_in(*this, partition);
      if (!own.last) return std::nullopt;
    }
    for (queue::message_cursor cursor;;) {
      const auto found =
          by_id ? page_of_ids(*this, partition, ids, part.patterns) : page(partition, cursor, part.patterns);
      if (!found) return std::nullopt;
      own.now = found->now;
      for (const auto& m : found->items) {
        const auto fits = fit_of(m, found->now, order, part);
        part.messages += fits == redrive_fit::moves ? 1 : 0;
        part.skipped += fits == redrive_fit::stays ? 1 : 0;
        out.has_origin = out.has_origin || m.dead_letter.has_value();
        if (by_id && fits == redrive_fit::moves) own.by_id.add(m);
      }
      if (by_id || cursor.at_end()) break;
      seen += found->items.size();
      part.exact = seen < redrive_forecast_max;
      if (!part.exact) break;
    }
  }
  out.missing = ids.size();
  if (order.limit > 0) part.messages = std::min(part.messages, order.limit);
  return out;
}

} // namespace burrow
