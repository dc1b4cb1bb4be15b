#include "cluster/routing/inserts/insert_job.hpp"

#include "cluster/routing/jobs/jobs.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace burrow::partitioning {
namespace {

/// With this many inserts of this dispatcher under way, a partition gets free items only if all others are as busy.
constexpr std::size_t lane_load_max = 64;
/// How long free items avoid a partition that has turned some away.
constexpr duration lane_avoided_for{1'000};
/// Free items try no further partition after this time.
constexpr duration spill_patience{10'000};
/// An insert that took this long to fail also fails those that wait behind it, or their waiting times would add up.
constexpr duration slow_failure{1'000};

/// Whether the insert was certainly not stored, and another shard may well store it.
bool is_shard_trouble(errc code) {
  return code == errc::not_leader || code == errc::transferring || code == errc::busy || code == errc::no_space ||
         code == errc::unavailable;
}

bool is_full(const queue::insert_result& item) { return item.problem == errc::queue_full; }

error atomic_over_partitions() {
  return {errc::invalid_parameter,
          "An atomic batch must fit into one partition, but the groups or ids of its entries belong to several. Give "
          "all entries the same group, or send them without atomic."};
}

} // namespace

void insert_job::start(queue_context& queue, request what) {
  if (std::get<queue::insert>(what.what->what).items.empty()) return queue.delegate(what.number, make_home_job());
  route_later(what.number, add(what, queue.now()));
  advance(queue);
}

void insert_job::adopt(queue_context& queue, const request& what, part_number sent) {
  in_flight_.emplace(sent, sent_chunk{{what.number, add(what, queue.now()), false}, 0, queue.now(), true});
  ++lanes_[queue.layout().shards.front()].in_flight;
  ++outdated_;
}

item_list insert_job::add(const request& what, instant now) {
  item_list all(std::get<queue::insert>(what.what->what).items.size());
  std::iota(all.begin(), all.end(), std::size_t{0});
  pending_.emplace(what.number, pending_insert{what.what, joined_insert(all.size()), now});
  return all;
}

// ---- sending ----------------------------------------------------------------------------------------------------

void insert_job::advance(queue_context& queue) {
  follow_layout(queue.layout());
  while (outdated_ == 0 && !unrouted_.empty()) {
    const auto next = unrouted_.extract(unrouted_.begin());
    route(queue, next.key(), next.mapped());
  }
  for (auto& [shard, way] : lanes_) flush(queue, shard, way);
}

void insert_job::follow_layout(const queue::layout& layout) {
  if (layout.shards == shards_ && layout.keyed == keyed_ && !layout.ending) return;
  shards_ = layout.shards;
  keyed_ = layout.keyed;
  for (auto& [number, sent] : in_flight_) sent.is_outdated = true;
  outdated_ = in_flight_.size();
  for (auto& [shard, way] : lanes_)
    for (const auto& [number, waiting] : std::exchange(way.waiting, {})) route_later(number, waiting.items);
}

void insert_job::route(queue_context& queue, request_number number, const item_list& items) {
  const auto& layout = queue.layout();
  const auto& pending = pending_.at(number);
  if (layout.ending) return fail(queue, number, items, being_deleted());
  auto shares = split_insert(pending.command(), items, layout);
  if (pending.command().atomic && shares.size() > 1) {
    pending_.erase(number);
    return queue.delegate(number, make_refusal_job(failure(atomic_over_partitions())));
  }
  const bool has_moved = pending.moves > 0;
  for (auto& share : shares) {
    const bool is_free = share.shard.value == 0;
    const shard_id shard = is_free ? choose_free(queue, pending) : share.shard;
    // A receipt may name a partition that this dispatcher does not know yet, or one of a deleted queue.
    if (has_moved && !layout.index_of(shard))
      fail(queue, number, share.items, errc::message_not_found);
    else
      lanes_[shard].waiting.emplace(number, chunk{number, std::move(share.items), is_free});
  }
}

/// The partitions that suit best take turns.
shard_id insert_job::choose_free(queue_context& queue, const pending_insert& pending) {
  enum class suitability : std::uint8_t { local, remote, overloaded, troubled, tried };
  const auto rate = [&](shard_id shard) {
    if (std::ranges::find(pending.tried, shard) != pending.tried.end()) return suitability::tried;
    const lane& way = lanes_[shard];
    const auto leader = queue.leader_of(shard);
    if (leader.node.value == 0 || queue.now() < way.avoided_until) return suitability::troubled;
    if (way.in_flight + way.waiting.size() >= lane_load_max) return suitability::overloaded;
    return leader.zone == queue.options().zone ? suitability::local : suitability::remote;
  };
  std::vector<shard_id> best;
  auto best_rating = suitability::tried;
  for (const shard_id shard : queue.layout().shards) {
    const auto rating = rate(shard);
    if (rating < best_rating) best.clear();
    best_rating = std::min(best_rating, rating);
    if (rating == best_rating) best.push_back(shard);
  }
  const shard_id chosen = best[turn_++ % best.size()];
  ++(queue.is_local(chosen) ? counters_.free_local : counters_.free_remote);
  return chosen;
}

void insert_job::flush(queue_context& queue, shard_id shard, lane& way) {
  const auto& layout = queue.layout();
  while (!way.waiting.empty() && (way.in_flight == 0 || way.accepted_revision == layout.revision)) {
    auto next = way.waiting.extract(way.waiting.begin());
    auto what = insert_part(*pending_.at(next.key()).what, next.mapped().items, shard, layout);
    const part_number sent = queue.send(*this, shard, std::move(what), 0);
    in_flight_.emplace(sent, sent_chunk{std::move(next.mapped()), layout.revision, queue.now(), false});
    ++way.in_flight;
  }
}

// ---- results ----------------------------------------------------------------------------------------------------

void insert_job::completed(queue_context& queue, const part& sent, result_ptr outcome) {
  const auto node = in_flight_.extract(sent.number);
  const sent_chunk& returned = node.mapped();
  const chunk& what = returned.what;
  lane& way = lanes_.at(sent.shard);
  --way.in_flight;
  outdated_ -= returned.is_outdated ? 1 : 0;
  const auto* reply = std::get_if<queue::insert_reply>(&outcome->what);
  if (is_moved(*outcome)) {
    if (++pending_.at(what.request).moves > reroutes_max + queue.layout().partitions())
      fail(queue, what.request, what.items, changing_too_often());
    else
      route_later(what.request, what.items);
  } else if (reply != nullptr && reply->items.size() == what.items.size()) {
    way.accepted_revision = returned.revision;
    on_reply(queue, sent.shard, what, *outcome);
  } else {
    on_error(queue, sent.shard, what, error_of(*outcome));
    if (way.in_flight == 0 && queue.now() - returned.sent_at >= slow_failure)
      for (const auto& [number, waiting] : std::exchange(way.waiting, {}))
        on_error(queue, sent.shard, waiting, errc::not_leader);
  }
  advance(queue);
}

void insert_job::on_reply(queue_context& queue, shard_id shard, const chunk& sent, operation_result& outcome) {
  auto& reply = std::get<queue::insert_reply>(outcome.what);
  auto& pending = pending_.at(sent.request);
  const bool spills = std::ranges::any_of(reply.items, is_full) && may_spill(queue, sent);
  if (spills && pending.command().atomic) return spill(queue, shard, sent.request, sent.items);
  pending.results.add_reply(reply, outcome.zone);
  item_list turned_away;
  for (std::size_t i = 0; i < sent.items.size(); ++i) {
    if (spills && is_full(reply.items[i]))
      turned_away.push_back(sent.items[i]);
    else
      pending.results.set(sent.items[i], shard, std::move(reply.items[i]), reply.problem);
  }
  if (spills) return spill(queue, shard, sent.request, turned_away);
  finish_if_complete(queue, sent.request);
}

void insert_job::on_error(queue_context& queue, shard_id shard, const chunk& sent, const error& why) {
  // An insert whose outcome is unknown stays with its partition, or it could be stored twice.
  if (is_shard_trouble(why.code) && may_spill(queue, sent)) return spill(queue, shard, sent.request, sent.items);
  if (is_unsure(why.code)) lanes_.at(shard).avoided_until = queue.now() + lane_avoided_for;
  fail(queue, sent.request, sent.items, why);
}

bool insert_job::may_spill(const queue_context& queue, const chunk& sent) const {
  const auto& pending = pending_.at(sent.request);
  return sent.is_free && pending.tried.size() + 1 < queue.layout().partitions() &&
         queue.now() - pending.started < spill_patience;
}

void insert_job::spill(const queue_context& queue, shard_id from, request_number number, const item_list& items) {
  pending_.at(number).tried.push_back(from);
  lanes_.at(from).avoided_until = queue.now() + lane_avoided_for;
  route_later(number, items);
}

void insert_job::route_later(request_number number, const item_list& items) {
  auto& all = unrouted_[number];
  all.insert(all.end(), items.begin(), items.end());
  std::ranges::sort(all);
}

void insert_job::fail(queue_context& queue, request_number number, const item_list& items, const error& why) {
  auto& pending = pending_.at(number);
  pending.results.fail(pending.command(), items, why);
  finish_if_complete(queue, number);
}

void insert_job::finish_if_complete(queue_context& queue, request_number number) {
  auto& results = pending_.at(number).results;
  if (!results.is_complete()) return;
  queue.finish(number, results.take_result());
  pending_.erase(number);
}

} // namespace burrow::partitioning
