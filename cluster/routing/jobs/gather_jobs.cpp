// Requests that run once on each partition: statistics, purge, retry, and those about a message or jobs whose
// partition is unknown.
#include "cluster/base/assert.hpp"
#include "cluster/routing/inserts/keys.hpp"
#include "cluster/routing/jobs/job_lookup.hpp"
#include "cluster/routing/jobs/jobs.hpp"
#include "cluster/routing/summary_sum.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace burrow::partitioning {
namespace {

/// Results survive `moved`: only the partitions that have not responded are asked again, new ones included.
class gather_job : public job {
 public:
  void start(queue_context& queue, request what) override {
    request_ = std::move(what);
    advance(queue);
  }

  void completed(queue_context& queue, const part& sent, result_ptr outcome) override {
    if (!is_moved(*outcome)) results_[sent.shard] = std::move(outcome);
    if (--open_ == 0) advance(queue);
  }

 protected:
  [[nodiscard]] const operation& requested() const { return *request_.what; }
  /// Null if the shard has not responded.
  [[nodiscard]] result_ptr result_of(shard_id shard) const {
    const auto found = results_.find(shard);
    return found == results_.end() ? nullptr : found->second;
  }

 private:
  /// The partitions whose results are needed, given those that have arrived.
  [[nodiscard]] virtual std::vector<shard_id> needed(const queue::layout& layout) const { return layout.shards; }
  [[nodiscard]] virtual result_ptr join(const queue::layout& layout) const = 0;
  /// The partition that holds a request with a `wait`; nothing if the request is to be finished now.
  [[nodiscard]] virtual std::optional<shard_id> waits_at(const queue::layout&) const { return std::nullopt; }

  void advance(queue_context& queue) {
    if (queue.layout().ending) return queue.finish(request_.number, failure(being_deleted()));
    if (++rounds_ > reroutes_max) return queue.finish(request_.number, failure(changing_too_often()));
    for (const shard_id shard : needed(queue.layout())) {
      if (results_.contains(shard)) continue;
      ++open_;
      operation copy = *request_.what;
      copy.wait = duration{0};
      queue.send(*this, shard, std::move(copy), 0);
    }
    if (open_ > 0) return;
    const auto has_responded = [this](shard_id shard) { return results_.contains(shard); };
    BURROW_ASSERT(std::ranges::all_of(needed(queue.layout()), has_responded));
    if (const auto holder = waits_at(queue.layout()); holder && request_.held_until > queue.now())
      return queue.delegate(request_.number, make_partition_job(*holder));
    queue.finish(request_.number, join(queue.layout()));
  }

  request request_;
  std::map<shard_id, result_ptr> results_;
  std::size_t open_ = 0;
  unsigned rounds_ = 0;
};

class stats_job final : public gather_job {
  [[nodiscard]] result_ptr join(const queue::layout& layout) const override {
    if (!layout.is_partitioned()) return result_of(layout.shards.front());
    auto joined = std::make_shared<operation_result>();
    queue::stats_answer total;
    for (const shard_id shard : layout.shards) {
      const auto outcome = result_of(shard);
      const auto* stats = std::get_if<queue::stats_answer>(&outcome->what);
      if (stats == nullptr) return failure(read_error(*outcome));
      if (joined->partitions.empty())
        total = *stats;
      else
        add_stats(total, *stats);
      joined->waiters += outcome->waiters;
      joined->partitions.push_back({shard, outcome->zone, stats->summary});
    }
    joined->zone = joined->partitions.front().zone;
    joined->keyed_partitions = layout.keyed;
    joined->what = std::move(total);
    return joined;
  }
};

class purge_job final : public gather_job {
  [[nodiscard]] result_ptr join(const queue::layout& layout) const override {
    queue::purge_reply total;
    std::optional<error> failed;
    bool may_have_purged = false;
    for (const shard_id shard : layout.shards) {
      const auto outcome = result_of(shard);
      const auto* purged = std::get_if<queue::purge_reply>(&outcome->what);
      if (purged != nullptr)
        total.count += purged->count;
      else
        failed = error_of(*outcome);
      may_have_purged = may_have_purged || (purged != nullptr ? purged->count > 0 : is_unsure(failed->code));
    }
    if (failed && !may_have_purged) return failure(*failed);
    if (failed)
      return failure({errc::unknown_outcome, "Some partitions may not have been purged. Repeat the request."});
    auto joined = std::make_shared<operation_result>();
    joined->what = total;
    return joined;
  }
};

/// For the whole queue. It can be repeated, so any failure is that of the whole request.
class retry_job final : public gather_job {
  [[nodiscard]] result_ptr join(const queue::layout& layout) const override {
    result_ptr chosen = result_of(layout.shards.front());
    for (const shard_id shard : layout.shards) {
      auto outcome = result_of(shard);
      const auto* const reply = std::get_if<queue::done_reply>(&outcome->what);
      if (reply == nullptr)
        chosen = failure(error_of(*outcome));
      else if (reply->problem != errc::ok)
        chosen = outcome;
    }
    return chosen;
  }
};

/// A reused name can have an ending in several partitions. If it is live in one, the others still erase theirs, which
/// no lookup shows.
class erase_ending_job final : public gather_job {
  [[nodiscard]] result_ptr join(const queue::layout& layout) const override {
    result_ptr live, erased;
    for (const shard_id shard : layout.shards) {
      const auto outcome = result_of(shard);
      const auto* const reply = std::get_if<queue::done_reply>(&outcome->what);
      if (reply == nullptr)
        return failure({errc::unavailable, "Some partitions may still have the job. Repeat the request."});
      if (reply->problem == errc::already_exists) live = outcome;
      if (reply->changed) erased = outcome;
    }
    if (live) return live;
    return erased ? erased : result_of(layout.shards.front());
  }
};

class list_endings_job final : public gather_job {
  [[nodiscard]] result_ptr join(const queue::layout& layout) const override {
    queue::endings_answer total;
    for (const shard_id shard : layout.shards) {
      const auto outcome = result_of(shard);
      const auto* const page = std::get_if<queue::endings_answer>(&outcome->what);
      if (page == nullptr) return failure(read_error(*outcome));
      merge_endings(total, *page, std::get<queue::list_endings>(requested().what).limit);
    }
    auto joined = std::make_shared<operation_result>();
    joined->what = std::move(total);
    return joined;
  }
};

/// Asks the partition that the id points to, and all others if the message is not there.
class get_message_job final : public gather_job {
  [[nodiscard]] static bool has_message(const operation_result& outcome) {
    const auto* answer = std::get_if<queue::message_answer>(&outcome.what);
    return answer != nullptr && answer->item;
  }

  [[nodiscard]] std::vector<shard_id> needed(const queue::layout& layout) const override {
    const shard_id likely = shard_of_name(std::get<queue::get_message>(requested().what).id, layout);
    const auto first = result_of(likely);
    if (!first || has_message(*first)) return {likely};
    return layout.shards;
  }

  [[nodiscard]] result_ptr join(const queue::layout& layout) const override {
    std::optional<error> failed;
    queue::message_answer absent;
    for (const shard_id shard : needed(layout)) {
      auto outcome = result_of(shard);
      if (has_message(*outcome)) {
        outcome->shard = shard;
        return outcome;
      }
      if (const auto* answer = std::get_if<queue::message_answer>(&outcome->what)) {
        absent.queue_exists = absent.queue_exists || answer->queue_exists;
        absent.now = std::max(absent.now, answer->now);
      } else {
        failed = read_error(*outcome);
      }
    }
    if (failed) return failure(*failed);
    auto joined = std::make_shared<operation_result>();
    joined->what = std::move(absent);
    return joined;
  }
};

/// Asks the partitions that the ids point to, and all others unless every job is live there. An ending does not end the
/// search, because a later job with that id may have gone to the partition of its group.
class get_jobs_job final : public gather_job {
  /// Null if the partition has failed, or has not responded.
  [[nodiscard]] const queue::jobs_answer* jobs_in(shard_id shard) const {
    const auto outcome = result_of(shard);
    return outcome ? std::get_if<queue::jobs_answer>(&outcome->what) : nullptr;
  }

  [[nodiscard]] queue::jobs_answer merged(const std::vector<shard_id>& shards) const {
    queue::jobs_answer total;
    total.items.resize(std::get<queue::get_jobs>(requested().what).ids.size());
    for (const shard_id shard : shards)
      if (const auto* const found = jobs_in(shard)) merge_jobs(total, *found);
    return total;
  }

  [[nodiscard]] std::vector<shard_id> needed(const queue::layout& layout) const override {
    std::vector<shard_id> likely;
    for (const auto& id : std::get<queue::get_jobs>(requested().what).ids)
      if (const shard_id shard = shard_of_name(id, layout); std::ranges::count(likely, shard) == 0)
        likely.push_back(shard);
    const bool is_pending = std::ranges::any_of(likely, [this](shard_id shard) { return !result_of(shard); });
    return is_pending || std::ranges::all_of(merged(likely).items, is_live) ? likely : layout.shards;
  }

  [[nodiscard]] std::optional<shard_id> waits_at(const queue::layout& layout) const override {
    for (const shard_id shard : layout.shards)
      if (const auto* const found = jobs_in(shard); found != nullptr && has_ending_to_wait_for(*found)) return shard;
    return std::nullopt;
  }

  [[nodiscard]] result_ptr join(const queue::layout& layout) const override {
    auto total = merged(layout.shards);
    if (!std::ranges::all_of(total.items, is_live))
      for (const shard_id shard : layout.shards)
        if (jobs_in(shard) == nullptr) return failure(read_error(*result_of(shard)));
    auto joined = std::make_shared<operation_result>();
    joined->what = std::move(total);
    return joined;
  }
};

} // namespace

job_ptr make_get_jobs_job() { return std::make_shared<get_jobs_job>(); }

job_ptr make_list_endings_job() { return std::make_shared<list_endings_job>(); }

job_ptr make_erase_ending_job() { return std::make_shared<erase_ending_job>(); }

job_ptr make_get_message_job() { return std::make_shared<get_message_job>(); }

job_ptr make_stats_job() { return std::make_shared<stats_job>(); }

job_ptr make_retry_job() { return std::make_shared<retry_job>(); }

job_ptr make_purge_job() { return std::make_shared<purge_job>(); }

} // namespace burrow::partitioning
