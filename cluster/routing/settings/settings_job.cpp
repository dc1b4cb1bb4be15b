#include "cluster/routing/settings/settings_job.hpp"

#include "cluster/routing/jobs/jobs.hpp"
#include "cluster/routing/settings/busy_retry.hpp"
#include "cluster/routing/settings/copies.hpp"
#include "cluster/routing/settings/new_shards.hpp"
#include "cluster/routing/settings/repair_plan.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace burrow::partitioning {
namespace {

std::optional<error> check_partition_count(std::size_t wanted, const router_options& options) {
  const auto refuse = [&](const std::string& reason) {
    return error{errc::invalid_settings, "The queue cannot have " + std::to_string(wanted) + " partitions: " + reason};
  };
  if (wanted > options.partitions_max)
    return refuse("the server setting limits.partitions allows " + std::to_string(options.partitions_max) + ".");
  if (wanted > options.shards.shards)
    return refuse("each needs its own shard, and the cluster has " + std::to_string(options.shards.shards) + ".");
  return std::nullopt;
}

class settings_job final : public job {
 public:
  explicit settings_job(request_number adopted = 0)
      : number_(adopted) {}

  void start(queue_context& queue, request what) override {
    number_ = what.number;
    change_ = *what.what;
    retry_ = busy_retry(queue.now());
    revision_ = queue.layout().revision;
    if (wanted() == 1) return wake(queue);
    read_home(queue);
  }

  /// Sends the change. What it says about shards and blank partitions holds only for the revision that was read.
  void wake(queue_context& queue) override {
    if (queue.layout().revision != revision_ || queue.layout().ending) return queue.restart(number_);
    queue.send(*this, queue.layout().shards.front(), change_, 0);
  }

  void completed(queue_context& queue, const part&, result_ptr outcome) override {
    if (is_moved(*outcome)) return queue.restart(number_);
    if (retry_.applies_to(*outcome, queue.now())) return queue.wake_at(*this, queue.now() + busy_retry::pause);
    auto* reply = std::get_if<queue::settings_reply>(&outcome->what);
    if (reply == nullptr || reply->problem != errc::ok || !reply->layout.is_partitioned())
      return queue.finish(number_, std::move(outcome));
    const auto respond = [number = number_, outcome](queue_context& context, bool copied) {
      const error incomplete{errc::unknown_outcome,
                             "The change was stored, but has not reached every partition yet. Repeat the request."};
      context.finish(number, copied ? outcome : failure(incomplete));
    };
    auto& layout = reply->layout;
    if (layout.ending) return end_partitions(queue, layout, respond);
    // A home that lost its log numbers from the start again. Tombstones from before the loss would ignore its copies.
    const bool is_outnumbered = layout.revision <= highest_revision();
    if (is_outnumbered) reply->revision = layout.revision = highest_revision() + 1;
    copy_settings(queue, reply->value, layout,
                  std::vector(layout.shards.begin() + (is_outnumbered ? 0 : 1), layout.shards.end()), respond);
  }

 private:
  [[nodiscard]] std::shared_ptr<settings_job> shared() {
    return std::static_pointer_cast<settings_job>(shared_from_this());
  }
  [[nodiscard]] queue::configure& command() { return std::get<queue::configure>(change_.what); }
  [[nodiscard]] std::size_t wanted() { return command().to.values.rules.partitions.value_or(1); }

  [[nodiscard]] std::uint64_t highest_revision() const {
    std::uint64_t highest = 0;
    for (const auto& [shard, other] : others_) highest = std::max(highest, other.layout.revision);
    return highest;
  }

  void read_home(queue_context& queue) {
    read_settings(
        queue, queue.layout().shards.front(),
        [self = shared()](queue_context& context, const operation_result& home) { self->plan(context, home); });
  }

  /// A home that has lost data may not know all partitions, and new ones on other shards would cut off their messages.
  /// Shards that do not respond are left to the node's periodic repair, so that they do not prevent growth.
  void search_partitions(queue_context& queue, std::uint64_t home_revision) {
    searched_at_ = home_revision;
    const auto home = queue.layout().shards.front();
    for (std::uint32_t n = 1; n <= queue.options().shards.shards; ++n) {
      const shard_id shard{static_cast<std::uint16_t>(n)};
      if (shard == home || queue.leader_of(shard).node.value == 0) continue;
      ++unchecked_;
      read_settings(queue, shard, [self = shared(), shard](queue_context& context, const operation_result& other) {
        if (const auto* found = std::get_if<queue::settings_answer>(&other.what)) self->others_.emplace(shard, *found);
        if (--self->unchecked_ == 0) self->read_home(context);
      });
    }
    if (unchecked_ == 0) read_home(queue);
  }

  /// Runs the steps from `next` on, and then starts the request again.
  void repair(queue_context& queue, std::size_t next) {
    if (next == repair_.steps.size()) return queue.restart(number_);
    const auto& step = repair_.steps[next];
    copy_settings(queue, step.value, step.layout, step.shards,
                  [self = shared(), next](queue_context& context, bool copied) {
                    if (copied) return self->repair(context, next + 1);
                    context.finish(self->number_,
                                   failure({errc::busy, "The queue has partitions from before a loss of data, which "
                                                        "could not be repaired yet. See burrow doctor."}));
                  });
  }

  void plan(queue_context& queue, const operation_result& home) {
    const auto* current = std::get_if<queue::settings_answer>(&home.what);
    if (current == nullptr) return queue.finish(number_, failure(read_error(home)));
    const auto& layout = queue.layout();
    revision_ = current->layout.is_partitioned() ? current->layout.revision : 0;
    if (layout.revision != revision_ || layout.ending) return queue.restart(number_);
    if (wanted() > layout.partitions()) {
      if (auto refusal = check_partition_count(wanted(), queue.options()))
        return queue.finish(number_, failure(std::move(*refusal)));
      if (!searched_at_) return search_partitions(queue, current->layout.revision);
      if (*searched_at_ != current->layout.revision) return queue.restart(number_);
      repair_ = plan_repair(layout.shards.front(), *current, others_);
      if (repair_.fault != layout_fault::interrupted && !repair_.steps.empty()) return repair(queue, 0);
      const bool merges = command().action == queue::configure_action::merge;
      const auto zone = queue::after_change(merges ? current->value : queue::settings{}, command().to).zone;
      command().new_shards =
          choose_new_shards({queue.name(), layout.shards, wanted(), queue.options().shards.shards, zone},
                            [&](shard_id shard) { return queue.leader_of(shard); });
    }
    const bool may_rekey = layout.keyed > 1 && layout.keyed < wanted() && current->blank &&
                           current->value.rules.pause_insert.value_or(false);
    if (!may_rekey) return wake(queue);
    unchecked_ = layout.keyed - 1U;
    command().others_blank = true;
    for (std::size_t n = 1; n < layout.keyed; ++n)
      read_settings(queue, layout.shards[n], [self = shared()](queue_context& context, const operation_result& other) {
        self->check_blank(context, other);
      });
  }

  /// A partition that is blank under the home's revision stays so, because inserts are paused in that revision.
  void check_blank(queue_context& queue, const operation_result& other) {
    const auto* copy = std::get_if<queue::settings_answer>(&other.what);
    if (copy == nullptr) failed_ = read_error(other);
    if (copy == nullptr || !copy->blank || copy->layout.revision != revision_) command().others_blank = false;
    if (--unchecked_ > 0) return;
    if (failed_) return queue.finish(number_, failure(*failed_));
    wake(queue);
  }

  request_number number_;
  operation change_;
  busy_retry retry_{no_instant};
  std::uint64_t revision_ = 0;
  std::size_t unchecked_ = 0;
  std::optional<error> failed_;
  std::optional<std::uint64_t> searched_at_; ///< the home's revision when the search began
  shard_settings others_;                    ///< the result of the search
  repair_plan repair_;
};

} // namespace

job_ptr make_settings_job() { return std::make_shared<settings_job>(); }

job_ptr adopt_settings_job(request_number number) { return std::make_shared<settings_job>(number); }

} // namespace burrow::partitioning
