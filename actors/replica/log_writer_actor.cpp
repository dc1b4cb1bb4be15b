#include "actors/replica/log_writer_actor.hpp"

#include "actors/common/thread_name.hpp"
#include "actors/replica/shared_insert_allowance.hpp"
#include "cluster/replica/log/writer_queue.hpp"

#include <caf/all.hpp>

#include <algorithm>
#include <chrono>
#include <map>

namespace burrow {
namespace {

writer_queue_options queue_limits(const log_writer_options& options) {
  auto out = writer_queue_options::standard();
  out.queued_bytes_max = options.queued_bytes_max;
  // RocksDB copies a batch twice.
  out.batch_bytes_max = std::min(out.batch_bytes_max, options.queued_bytes_max / 16);
  return out;
}

class log_writer {
public:
  static constexpr const char* actor_name = "log_writer";

  log_writer(shell<log_writer>* self, log_writer_options options) : self_(self), o_(std::move(options)) {
    BURROW_ASSERT(o_.data != nullptr && o_.clock);
  }

  caf::behavior behavior() {
    check_disk();
    if (o_.probe) self_->delayed_send(self_, o_.probe_every, tick_atom_v, flush_atom_v);
    return {
        [this](persist& m) { queue(m); },
        [this](flush_atom) {
          flushing_ = false;
          write_one_batch();
        },
        [this](const fence& m) {
          queue_.fence(m.shard, m.start);
          replicas_[m.shard] = m.from;
          self_->send(m.from, fenced{m.shard, m.start});
          if (disk_.low || disk_.stop || lacks_files_) self_->send(m.from, reported_disk());
          if (state_.busy || state_.under_pressure) self_->send(m.from, state_);
        },
        [this](tick_atom) { tick(); },
        [this](tick_atom, flush_atom) { probe(); },
        [this](stop_atom) {
          stopping_ = true;
          if (queue_.empty()) finish();
        },
    };
  }

private:
  void queue(persist& m) {
    if (failed_) return;
    const auto added = queue_.add({m.shard, m.start, m.what.ticket, std::move(m.what.batch), m.what.sync});
    if (added == writer_queue::added::stale) return;
    auto& receiver = replicas_[m.shard];
    if (receiver != m.from) receiver = m.from;
    // The message to ourselves comes after all that waits in the mailbox now: that is the batch.
    if (!flushing_) self_->send(self_, flush_atom_v);
    flushing_ = true;
  }

  void write_one_batch() {
    const auto batch = queue_.take_batch();
    if (batch.empty() || failed_) return;
    const disk_operation operation(*o_.activity);
    const auto written = batch.items.size() == 1 ? o_.data->write(*batch.items.front().batch)
                                                 : o_.data->write(batch.merged());
    if (!written) return fail(written.error());
    if (batch.sync && !sync()) return;
    unsynced_ = !batch.sync;
    tell(batch);
    count(batch);
    wrote_at_ = o_.clock().steady;
    bytes_until_check_ -= std::min<std::uint64_t>(batch.bytes, bytes_until_check_);
    // A fast disk fills a small reserve in less than the interval.
    if (wrote_at_ - checked_at_ >= o_.disk_check_every || bytes_until_check_ == 0) check_disk();
    arm(o_.idle_after);
    tell_busy();
    if (!queue_.empty() && !flushing_) {
      flushing_ = true;
      self_->send(self_, flush_atom_v);
    } else if (queue_.empty() && stopping_) {
      finish();
    }
  }

  bool sync() {
    const auto began = std::chrono::steady_clock::now();
    if (const auto done = o_.data->sync(); !done) {
      fail(done.error());
      return false;
    }
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
    if (o_.metrics) o_.metrics->synced(took.count());
    if (o_.flights) o_.flights->synced(std::chrono::duration_cast<std::chrono::microseconds>(took));
    note_sync(std::chrono::duration_cast<duration>(took));
    synced_at_ = o_.clock().steady;
    if (o_.after_sync) o_.after_sync(*synced_at_);
    arm(o_.mark_after);
    return true;
  }

  void note_sync(duration took) {
    last_sync_ = o_.clock().steady;
    o_.activity->sync_time = took;
    ++o_.activity->syncs;
    o_.activity->probe_failed = false;
  }

  void probe() {
    auto next = last_sync_ + o_.probe_every - o_.clock().steady;
    if (next <= duration{0}) {
      const disk_operation operation(*o_.activity);
      check_disk();
      const auto began = o_.clock().steady;
      if (o_.probe())
        note_sync(o_.clock().steady - began);
      else
        o_.activity->probe_failed = true;
      next = o_.probe_every;
    }
    self_->delayed_send(self_, next, tick_atom_v, flush_atom_v);
  }

  /// One message a replica: its tickets ascend, so the highest says it for all.
  void tell(const writer_queue::batch& batch) {
    std::map<shard_id, persisted> last;
    for (const auto& i : batch.items) last[i.shard] = {i.shard, i.start, i.ticket};
    for (const auto& [shard, what] : last) self_->send(replicas_.at(shard), what);
  }

  void count(const writer_queue::batch& batch) {
    if (o_.metrics) o_.metrics->wrote(batch.items.size(), batch.bytes);
  }

  /// Nothing is known of what landed: whoever waits for a ticket must never hear of it.
  void fail(const error& why) {
    failed_ = true;
    if (o_.fatal) o_.fatal(why);
    self_->quit(caf::make_error(caf::sec::runtime_error, std::string{to_string(why.code)}, why.context));
  }

  void finish() {
    if (unsynced_ && !sync()) return;
    self_->quit();
  }

  void tell_busy() {
    const auto pressure = o_.check_pressure ? o_.check_pressure() : insert_pressure::none;
    const writer_state now{queue_.overloaded(), pressure != insert_pressure::none,
                           pressure == insert_pressure::slow_store ? allowance_ : nullptr};
    if (now.under_pressure) arm(o_.pressure_check_every);
    const bool lacks_files = pressure == insert_pressure::no_files;
    if (std::exchange(lacks_files_, lacks_files) != lacks_files) tell_disk();
    if (now == state_) return;
    state_ = now;
    for (const auto& [shard, replica] : replicas_) self_->send(replica, state_);
  }

  [[nodiscard]] disk_state reported_disk() const { return {disk_.low || lacks_files_, disk_.stop}; }
  void tell_disk() {
    for (const auto& [shard, replica] : replicas_) self_->send(replica, reported_disk());
  }

  void check_disk() {
    checked_at_ = o_.clock().steady;
    const auto space = o_.data->space();
    const auto low = o_.low_bytes();
    bytes_until_check_ = low / 64;
    const auto below = [&](bool was, std::uint64_t mark) { return space.free < (was ? mark + mark / 2 : mark); };
    const disk_state now{below(disk_.low, low), below(disk_.stop, o_.stop_bytes)};
    if (o_.metrics) o_.metrics->disk_free(space.free);
    if (now.low != disk_.low || now.stop != disk_.stop) {
      disk_ = now;
      o_.activity->low = now.low;
      o_.activity->full = now.stop;
      if (o_.when_disk_changes) o_.when_disk_changes(now, space);
      tell_disk();
    }
    if (disk_.low || disk_.stop) arm(o_.disk_check_every);
  }

  /// One timer under way, unless an earlier one is needed.
  void arm(duration in) {
    const auto at = o_.clock().steady + in;
    if (armed_ && *armed_ <= at) return;
    armed_ = at;
    self_->delayed_send(self_, in, tick_atom_v);
  }

  void tick() {
    const auto now = o_.clock().steady;
    if (armed_ && now < *armed_) return; // one that was overtaken
    armed_.reset();
    const disk_operation operation(*o_.activity);
    if (disk_.low || disk_.stop) check_disk();
    if (state_.under_pressure) tell_busy();
    mark_last_sync(now);
    if (wrote_at_ == duration{0}) return;
    if (now - wrote_at_ < o_.idle_after) return arm(wrote_at_ + o_.idle_after - now);
    wrote_at_ = duration{0};
    if (o_.when_idle) o_.when_idle();
  }

  /// A mark that waited for the next write would stay behind the last second of each burst, and what a disk loses of it
  /// would pass for a torn tail.
  void mark_last_sync(duration now) {
    if (!synced_at_) return;
    if (now - *synced_at_ < o_.mark_after) return arm(*synced_at_ + o_.mark_after - now);
    synced_at_.reset();
    if (o_.after_sync) o_.after_sync(now);
  }

  shell<log_writer>* self_;
  log_writer_options o_;
  writer_queue queue_{queue_limits(o_)};
  std::map<shard_id, caf::actor> replicas_; ///< the living one of each shard, as its fence said
  disk_state disk_;
  bool lacks_files_ = false;
  std::shared_ptr<shared_insert_allowance> allowance_ = std::make_shared<shared_insert_allowance>();
  writer_state state_;
  std::optional<duration> armed_;
  std::optional<duration> synced_at_; ///< of the last sync, until it is marked
  duration checked_at_{-1'000'000'000}, wrote_at_{0}, last_sync_{0};
  std::uint64_t bytes_until_check_ = 0;
  bool flushing_ = false, failed_ = false, stopping_ = false, unsynced_ = false;
};

caf::behavior run_log_writer_thread(shell<log_writer>* self, log_writer_options options) {
  name_thread("log-writer");
  return run_shell<log_writer, log_writer_options>(self, std::move(options));
}

} // namespace

caf::actor spawn_log_writer(caf::actor_system& system, log_writer_options options, bool detached) {
  return detached ? system.spawn<caf::detached>(run_log_writer_thread, std::move(options))
                  : system.spawn(run_shell<log_writer, log_writer_options>, std::move(options));
}

} // namespace burrow
