// ~retry-group on a partitioned queue. A client repeats a request that was refused, and a repetition frees the jobs
// that have failed again meanwhile. So the request is refused only if no partition has carried it out: it goes to the
// group's own partition first, and only then to the others, where growth may have left jobs of the group.
#include "cluster/routing/jobs/jobs.hpp"

#include <set>
#include <utility>

namespace burrow::partitioning {
namespace {

/// A partition refuses while too many groups wait for its next pass. The limit is below the timeouts of clients.
constexpr duration full_pass_pause{200}, full_pass_patience{15'000};

class group_retry_job final : public job {
 public:
  void start(queue_context& queue, request what) override {
    request_ = std::move(what);
    gives_up_at_ = queue.now() + full_pass_patience;
    const queue::layout& layout = queue.layout();
    const auto& group = std::get<queue::retry_jobs>(request_.what->what).group;
    send(queue, layout.shards.at(queue::partition_of(group, layout.keyed)));
  }

  void completed(queue_context& queue, const part& sent, result_ptr outcome) override {
    --open_;
    const auto* const reply = std::get_if<queue::done_reply>(&outcome->what);
    const bool is_done = reply != nullptr && reply->problem == errc::ok;
    const bool is_first = finished_.empty();
    if (is_first && is_moved(*outcome)) return queue.restart(request_.number);
    if (is_first && !is_done) return queue.finish(request_.number, std::move(outcome));
    if (is_done) was_held_ = was_held_ || reply->changed;
    const errc problem = reply != nullptr ? reply->problem : error_of(*outcome).code;
    const bool is_sent_again = is_moved(*outcome) || problem == errc::busy;
    if (!is_sent_again) finished_.insert(sent.shard);
    has_failed_part_ = has_failed_part_ || (!is_done && !is_sent_again);
    if (open_ > 0) return;
    if (is_first) return wake(queue);
    if (remaining(queue).empty() || queue.now() >= gives_up_at_ || queue.is_draining()) return finish(queue);
    queue.wake_at(*this, queue.now() + full_pass_pause);
  }

  void wake(queue_context& queue) override {
    for (const shard_id shard : remaining(queue)) send(queue, shard);
    if (open_ == 0) finish(queue);
  }

 private:
  [[nodiscard]] std::vector<shard_id> remaining(const queue_context& queue) const {
    if (queue.layout().ending) return {};
    auto shards = queue.layout().shards;
    std::erase_if(shards, [this](shard_id shard) { return finished_.contains(shard); });
    return shards;
  }

  void send(queue_context& queue, shard_id shard) {
    ++open_;
    queue.send(*this, shard, *request_.what, 0);
  }

  void finish(queue_context& queue) {
    auto joined = std::make_shared<operation_result>();
    joined->what.emplace<queue::done_reply>().changed = was_held_;
    joined->has_unknown_part = has_failed_part_ || !remaining(queue).empty();
    queue.finish(request_.number, std::move(joined));
  }

  request request_;
  instant gives_up_at_;
  std::set<shard_id> finished_; ///< partitions that have carried the request out, or have failed
  std::size_t open_ = 0;
  bool was_held_ = false, has_failed_part_ = false;
};

} // namespace

job_ptr make_group_retry_job() { return std::make_shared<group_retry_job>(); }

} // namespace burrow::partitioning
