#include "cluster/routing/inserts/insert_job.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/routing/inserts/joined_insert.hpp"
#include "cluster/routing/jobs/jobs.hpp"

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

namespace burrow::partitioning {
namespace {

/// Free items try no further partition after this time.
constexpr duration spill_patience{10'000};

/// Whether the insert was certainly not stored, and another shard may well store it.
bool is_shard_trouble(errc code) {
  return code == errc::not_leader || code == errc::transferring || code == errc::busy || code == errc::no_space ||
         code == errc::unavailable;
}

error atomic_over_partitions() {
  return {errc::invalid_parameter,
          "An atomic batch must fit into one partition, but the groups or ids of its entries belong to several. Give "
          "all entries the same group, or send them without atomic."};
}

/// Works in rounds: what must be sent again waits until all parts have returned. Otherwise two parts with the same
/// idempotency key could meet in a partition after a change of layout, and the second would count as a retry.
class insert_job final : public job {
 public:
  insert_job(free_choice& choice, expired_keys& expired)
      : choice_(choice)
      , search_(expired) {}

  void start(queue_context& queue, request what) override {
    request_ = std::move(what);
    started_ = queue.now();
    unsent_.resize(command().items.size());
    std::iota(unsent_.begin(), unsent_.end(), std::size_t{0});
    if (unsent_.empty()) return queue.delegate(request_.number, make_home_job());
    results_ = joined_insert(unsent_.size());
    send_round(queue);
  }

  void completed(queue_context& queue, const part& sent, result_ptr outcome) override {
    if (sent.tag == key_search::tag) {
      search_.completed(sent.shard, *outcome);
      if (is_moved(*outcome)) ++moves_;
      if (--open_ == 0) send_round(queue);
      return;
    }
    choice_.returned(sent.shard);
    const insert_share& share = shares_.at(sent.tag);
    const auto* reply = std::get_if<queue::insert_reply>(&outcome->what);
    const bool has_key_expired = search_.holder() && reply != nullptr && reply->problem == errc::message_not_found;
    if (is_moved(*outcome) || has_key_expired) {
      search_.invalidate();
      ++moves_;
      send_later(share.items);
    } else if (reply != nullptr && reply->items.size() == share.items.size()) {
      on_reply(sent.shard, share, *outcome);
    } else {
      on_error(queue, sent.shard, share, error_of(*outcome));
    }
    if (--open_ == 0) send_round(queue);
  }

 private:
  [[nodiscard]] const queue::insert& command() const { return std::get<queue::insert>(request_.what->what); }

  void send_round(queue_context& queue) {
    const auto& layout = queue.layout();
    auto items = std::exchange(unsent_, {});
    std::ranges::sort(items);
    const bool had_moves = std::exchange(moves_, 0U) > 0;
    if (!items.empty() && (layout.ending || (had_moves && ++reroutes_ > reroutes_max)))
      results_.fail(command(), std::exchange(items, {}), layout.ending ? being_deleted() : changing_too_often());
    if (!items.empty()) {
      open_ = search_.start(queue, *this, command());
      if (open_ > 0) return send_later(items);
      if (const auto why = search_.read_failure()) results_.fail(command(), std::exchange(items, {}), *why);
    }
    shares_ = split_insert(command(), items, layout);
    if (command().atomic && shares_.size() > 1)
      return queue.delegate(request_.number, make_refusal_job(failure(atomic_over_partitions())));
    for (std::size_t n = 0; n < shares_.size(); ++n) {
      const auto& share = shares_[n];
      const shard_id shard = share.is_free() ? choice_.choose(queue, tried_) : search_.holder().value_or(share.shard);
      // A receipt may name a partition that this dispatcher has yet to learn of, or one of a deleted queue.
      if (had_moves && !layout.index_of(shard)) {
        results_.fail(command(), share.items, errc::message_not_found);
        continue;
      }
      BURROW_ASSERT(std::ranges::none_of(share.items, [this](std::size_t item) { return in_doubt_.contains(item); }));
      ++open_;
      choice_.sent(shard);
      operation next = insert_part(*request_.what, share.items, shard, layout);
      std::get<queue::insert>(next.what).only_replays = search_.holder().has_value();
      queue.send(*this, shard, std::move(next), n);
    }
    if (open_ == 0) queue.finish(request_.number, results_.take_result());
  }

  /// A full queue is not spilled: its limits are for the whole queue, so no other partition has room either.
  void on_reply(shard_id shard, const insert_share& share, operation_result& outcome) {
    auto& reply = std::get<queue::insert_reply>(outcome.what);
    results_.add_reply(reply, outcome.zone);
    for (std::size_t i = 0; i < share.items.size(); ++i)
      results_.set(share.items[i], shard, std::move(reply.items[i]), reply.problem);
  }

  void on_error(const queue_context& queue, shard_id shard, const insert_share& share, const error& why) {
    if (is_shard_trouble(why.code) || is_unsure(why.code) || why == errc::timed_out)
      choice_.avoid(shard, why.code, queue.now());
    // An insert whose outcome is unknown stays with its partition, or it could be stored twice.
    if (is_unsure(why.code)) in_doubt_.insert(share.items.begin(), share.items.end());
    if (is_shard_trouble(why.code) && may_spill(queue, share)) return spill(shard, share.items);
    results_.fail(command(), share.items, why);
  }

  [[nodiscard]] bool may_spill(const queue_context& queue, const insert_share& share) const {
    return share.is_free() && tried_.size() + 1 < queue.layout().partitions() &&
           queue.now() - started_ < spill_patience;
  }

  void spill(shard_id from, const item_list& items) {
    tried_.push_back(from);
    send_later(items);
  }

  void send_later(const item_list& items) { unsent_.insert(unsent_.end(), items.begin(), items.end()); }

  free_choice& choice_;
  key_search search_;
  request request_;
  instant started_;
  joined_insert results_{0};
  item_list unsent_;
  std::vector<insert_share> shares_; ///< of this round, by tag
  std::vector<shard_id> tried_;      ///< partitions that have turned the free items away
  std::set<std::size_t> in_doubt_;   ///< items that may have been stored
  std::size_t open_ = 0;
  unsigned moves_ = 0, reroutes_ = 0; ///< parts of this round that got `moved`, and rounds that had any
};

} // namespace

job_ptr make_insert_job(free_choice& choice, expired_keys& expired) {
  return std::make_shared<insert_job>(choice, expired);
}

} // namespace burrow::partitioning
