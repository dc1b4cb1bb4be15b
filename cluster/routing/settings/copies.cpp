#include "cluster/routing/settings/copies.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/types/copy_command.hpp"
#include "cluster/routing/settings/busy_retry.hpp"

#include <utility>

namespace burrow::partitioning {
namespace {

class copy_job final : public job {
 public:
  copy_job(queue::configure copy, std::vector<shard_id> shards, copy_handler then, instant now)
      : unsent_(std::move(shards))
      , then_(std::move(then))
      , retry_(now)
      , unconfirmed_(unsent_.size()) {
    copy_.what = std::move(copy);
  }

  void start(queue_context&, request) override {}

  void wake(queue_context& queue) override {
    open_ = unsent_.size();
    for (const shard_id shard : std::exchange(unsent_, {})) queue.send(*this, shard, copy_, 0);
  }

  void completed(queue_context& queue, const part& sent, result_ptr outcome) override {
    const auto* reply = std::get_if<queue::settings_reply>(&outcome->what);
    if (retry_.applies_to(*outcome, queue.now()))
      unsent_.push_back(sent.shard);
    else if (reply == nullptr || reply->problem != errc::ok)
      failed_ = true;
    else
      --unconfirmed_;
    if (--open_ > 0) return;
    if (unsent_.empty()) {
      BURROW_ASSERT(failed_ || unconfirmed_ == 0);
      return then_(queue, !failed_);
    }
    queue.wake_at(*this, queue.now() + busy_retry::pause);
  }

 private:
  operation copy_;
  std::vector<shard_id> unsent_;
  copy_handler then_;
  busy_retry retry_;
  std::size_t unconfirmed_;
  std::size_t open_ = 0;
  bool failed_ = false;
};

} // namespace

void copy_settings(queue_context& queue, const queue::settings& value, const queue::layout& of_home,
                   std::vector<shard_id> shards, copy_handler then) {
  std::make_shared<copy_job>(queue::copy_of(value, of_home), std::move(shards), std::move(then), queue.now())
      ->wake(queue);
}

void end_partitions(queue_context& queue, const queue::layout& ending, copy_handler then) {
  std::vector<shard_id> others(ending.shards.begin() + 1, ending.shards.end());
  copy_settings(queue, {}, ending, std::move(others),
                [ending, done = std::move(then)](queue_context& context, bool others_ended) {
                  if (!others_ended) return done(context, false);
                  copy_settings(context, {}, ending, {ending.shards.front()}, done);
                });
}

} // namespace burrow::partitioning
