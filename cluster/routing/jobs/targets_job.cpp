// Changes, settles or removes single messages. A target with a receipt goes only to the receipt's shard, because places
// and claims repeat between shards. Any other goes to the partition that its id points to. If it is not there, all
// partitions are searched, and the first that has it acts.
#include "cluster/queue/types/operation_traits.hpp"
#include "cluster/routing/inserts/keys.hpp"
#include "cluster/routing/jobs/jobs.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace burrow::partitioning {
namespace {

std::vector<queue::target> targets_of(const operation& whole) {
  std::vector<queue::target> all;
  queue::visit_targets(whole.what, [&](const auto& targets) {
    for (const auto& one : targets) all.push_back({one.id, one.guard});
  });
  return all;
}

/// The operation with only the targets at these positions.
operation with_targets(operation whole, const std::vector<std::size_t>& positions) {
  queue::visit_targets(whole.what, [&](auto& targets) {
    auto all = std::exchange(targets, {});
    for (const std::size_t n : positions) targets.push_back(std::move(all[n]));
  });
  return whole;
}

class targets_job final : public job {
 public:
  void start(queue_context& queue, request what) override {
    request_ = std::move(what);
    targets_ = targets_of(*request_.what);
    states_.resize(targets().size());
    if (states_.empty()) return queue.delegate(request_.number, make_home_job());
    advance(queue);
  }

  void completed(queue_context& queue, const part& sent, result_ptr outcome) override {
    if (!searched_.empty())
      searches_[sent.shard] = std::move(outcome);
    else if (!is_moved(*outcome))
      record(sent.shard, groups_.at(sent.tag), *outcome);
    if (--open_ > 0) return;
    if (!searched_.empty()) end_search(queue.layout());
    advance(queue);
  }

 private:
  enum class stage : std::uint8_t { unsent, missing, found, done };
  struct target_state {
    stage at = stage::unsent;
    shard_id shard;
    queue::target_result result;
    shared_bytes body;
  };

  [[nodiscard]] const std::vector<queue::target>& targets() const { return targets_; }

  void advance(queue_context& queue) {
    if (queue.layout().ending || ++rounds_ > reroutes_max) {
      const auto why = queue.layout().ending ? being_deleted() : changing_too_often();
      for (auto& state : states_)
        if (state.at != stage::done) fail(state, why);
    }
    send_targets(queue);
    if (open_ == 0 && queue.layout().is_partitioned()) begin_search(queue);
    if (open_ == 0) queue.finish(request_.number, join());
  }

  void send_targets(queue_context& queue) {
    const auto& layout = queue.layout();
    // Targets with receipts get parts of their own, which a shard accepts under any revision.
    std::map<std::pair<shard_id, bool>, std::vector<std::size_t>> by_shard;
    for (std::size_t n = 0; n < states_.size(); ++n) {
      auto& state = states_[n];
      const auto& guard = targets()[n].guard;
      if (state.at != stage::unsent && state.at != stage::found) continue;
      if (guard.receipt)
        state.shard = guard.receipt_shard.value_or(layout.shards.front());
      else if (state.at == stage::unsent || !layout.index_of(state.shard))
        state.shard = shard_of_name(targets()[n].id, layout);
      by_shard[{state.shard, guard.receipt.has_value()}].push_back(n);
    }
    groups_.clear();
    for (auto& [key, group] : by_shard) {
      ++open_;
      queue.send(*this, key.first, with_targets(*request_.what, group), groups_.size());
      groups_.push_back(std::move(group));
    }
  }

  void record(shard_id shard, const std::vector<std::size_t>& group, operation_result& outcome) {
    auto* reply = std::get_if<queue::targets_reply>(&outcome.what);
    if (reply == nullptr || reply->items.size() != group.size()) {
      for (const std::size_t n : group) fail(states_[n], error_of(outcome));
      return;
    }
    zone_ = outcome.zone;
    reply_.queue_exists = reply_.queue_exists || reply->queue_exists;
    reply_.visible_left = reply_.visible_left || reply->visible_left;
    reply_.now = std::max(reply_.now, reply->now);
    std::size_t next_body = 0;
    for (std::size_t i = 0; i < group.size(); ++i) {
      auto& state = states_[group[i]];
      state.shard = shard;
      state.result = std::move(reply->items[i]);
      if (state.result.item && next_body < outcome.bodies.size()) state.body = outcome.bodies[next_body++];
      // If-Match fails with etag_mismatch for a missing message, too.
      const errc problem = state.result.problem;
      const bool may_be_elsewhere = state.at == stage::unsent && !targets()[group[i]].guard.receipt &&
                                    (problem == errc::message_not_found || problem == errc::etag_mismatch);
      state.at = may_be_elsewhere ? stage::missing : stage::done;
    }
  }

  void begin_search(queue_context& queue) {
    queue::list_messages search;
    search.match_hidden = true;
    for (std::size_t n = 0; n < states_.size(); ++n) {
      if (states_[n].at != stage::missing) continue;
      searched_.push_back(n);
      search.filter.ids.push_back(targets()[n].id);
    }
    if (searched_.empty()) return;
    operation read;
    read.what = std::move(search);
    for (const shard_id shard : queue.layout().shards) {
      ++open_;
      queue.send(*this, shard, read, 0);
    }
  }

  void end_search(const queue::layout& layout) {
    const auto searched = std::exchange(searched_, {});
    const auto results = std::exchange(searches_, {});
    if (std::ranges::any_of(results, [](const auto& one) { return is_moved(*one.second); })) return;
    std::multimap<std::string, shard_id> locations;
    std::optional<error> failed;
    for (const shard_id shard : layout.shards) {
      const auto found = results.find(shard);
      if (found == results.end()) return; // the queue has grown: search again
      const auto* answer = std::get_if<queue::messages_answer>(&found->second->what);
      if (answer == nullptr) {
        failed = read_error(*found->second);
        continue;
      }
      reply_.queue_exists = reply_.queue_exists || answer->queue_exists;
      for (const auto& message : answer->items) locations.emplace(message.shown_id(), shard);
    }
    for (const std::size_t n : searched) locate(states_[n], targets()[n].id, locations, failed);
  }

  void locate(target_state& state, const std::string& id, const std::multimap<std::string, shard_id>& locations,
              const std::optional<error>& failed) {
    const auto [first, last] = locations.equal_range(id);
    const bool was_there = std::any_of(first, last, [&](const auto& one) { return one.second == state.shard; });
    if (first != last && !was_there) {
      state.at = stage::found;
      state.shard = first->second;
    } else if (first == last && failed) {
      fail(state, *failed);
    } else {
      state.at = stage::done;
    }
  }

  void fail(target_state& state, const error& why) {
    state.at = stage::done;
    state.result = {why.code, std::nullopt};
    ++failed_;
    if (!error_ || is_unsure(why.code)) error_ = why;
  }

  [[nodiscard]] result_ptr join() {
    if (failed_ == states_.size()) return failure(*error_);
    auto joined = std::make_shared<operation_result>();
    for (auto& state : states_) {
      if (state.result.item && request_.what->want_bodies) joined->bodies.push_back(std::move(state.body));
      joined->shards.push_back(state.shard);
      reply_.items.push_back(std::move(state.result));
    }
    joined->zone = zone_;
    joined->what = std::move(reply_);
    return joined;
  }

  request request_;
  std::vector<queue::target> targets_;
  std::vector<target_state> states_;
  std::vector<std::vector<std::size_t>> groups_; ///< the targets of each part of this round, by tag
  std::vector<std::size_t> searched_;            ///< not empty: this round is a search for these targets
  std::map<shard_id, result_ptr> searches_;
  queue::targets_reply reply_;
  zone_id zone_;
  std::optional<error> error_;
  std::size_t open_ = 0, failed_ = 0;
  unsigned rounds_ = 0;
};

} // namespace

job_ptr make_targets_job() { return std::make_shared<targets_job>(); }

} // namespace burrow::partitioning
