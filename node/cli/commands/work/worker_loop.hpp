// The rules of a worker (deploy/manual/worker-loop.md), without threads, sockets or a clock. The owner reports events,
// calls advance() after them and at wake_at(), and carries out the actions.
//
//   waiting --> running --> finished --> (forgotten when the node has confirmed the outcome)
//      |                       ^
//      +------ released -------+
//
// A job starts only while a third of its claim is certain to remain, and only after the earlier jobs with its id or
// its fifo group have been forgotten. A request is retried unchanged, because its Idempotency-Key requires that.
//
// A job loses an attempt if its worker dies while it is held, even if it has not started. A job that may not run beside
// the others is therefore declined: released at once, and without a delay if that would clear its `expired_claims`.
#pragma once

#include "cluster/base/random.hpp"
#include "node/cli/commands/work/isolation.hpp"
#include "node/cli/commands/work/types.hpp"

namespace burrow::work {

struct loop_options {
  std::size_t concurrency = 1, endpoints = 1;
  duration hide{30'000}, grace{25'000}, request_timeout{30'000};
  std::optional<duration> job_timeout;
  std::optional<std::uint64_t> max_jobs;
  bool exit_when_empty = false;
  std::string queue;      ///< ACCOUNT/QUEUE, for warnings
  std::string name;       ///< of the worker; empty for none
  std::string key_prefix; ///< unique to this process
  std::uint64_t seed = 0;
};

struct job_start {
  std::uint64_t job = 0;
  std::shared_ptr<const claimed_message> message;
};

struct actions {
  bool close_poll = false; ///< its response must still be reported
  std::vector<request> requests;
  std::vector<job_start> starts;
  std::vector<std::uint64_t> cancels; ///< their results must still be reported
  std::vector<job_report> reports;
  std::vector<std::string> notices;
};

struct loop_exit {
  int code = 0;
  std::string error;
};

class worker_loop {
 public:
  explicit worker_loop(loop_options options);
  worker_loop(const worker_loop&) = delete;
  worker_loop& operator=(const worker_loop&) = delete;

  void on_response(lane via, response reply, instant now);
  void on_progress(std::uint64_t number, std::string json);
  void on_result(std::uint64_t number, job_result result, instant now);
  /// The first signal starts the grace period, and the second ends it. An immediate duplicate is ignored.
  void on_stop_signal(int number, instant now);
  /// Starts the grace period. The first `end` with a code other than 0 becomes exit().
  void stop(loop_exit end, instant now);
  void pause_claims(instant until);

  [[nodiscard]] actions advance(instant now);
  /// The time by which advance() must be called again.
  [[nodiscard]] instant wake_at() const { return wake_at_; }
  /// Set when no job runs any more and the worker should exit. Requests may still be in flight.
  [[nodiscard]] const std::optional<loop_exit>& exit() const { return exit_; }

 private:
  struct lane_state {
    std::optional<request> open; ///< in flight, or waiting for its retry
    bool in_flight = false;
    bool was_idle = false; ///< no job was waiting or running when `open` was created
    instant first_sent, last_sent, not_before;
    unsigned failures = 0;
  };

  /// The jobs that were declined since the last claim. They are first in line, so the next claim has to get past them.
  struct declined_jobs {
    std::size_t count = 0;
    instant pause_ends;
  };

  lane_state& state_of(lane via) { return lanes_.at(static_cast<std::size_t>(via)); }
  /// Returns whether `time` has come, and otherwise makes sure that wake_at() is not later.
  bool await_time(instant time, instant now);
  duration next_back_off(unsigned& failures);
  void warn(const std::string& text);

  void on_failure(lane via, const response& reply, instant now);
  /// Splits a request that was too large, or omits the result of its only job. Returns whether it had results.
  bool shrink_report(const request& sent);
  void on_extended(const request& sent, const response& reply, instant now);
  void on_settled(const request& sent, const response& reply, instant now);
  void on_claimed(const lane_state& sent, response& reply, instant now);
  void on_take_error(const lane_state& sent, const request_status& status, instant now);

  void decline(held_job& job, instant now);
  void check_suspension(instant now);
  /// Like await_time(), it returns whether the wait is over.
  bool await_declined(instant now);

  void cancel(std::uint64_t number, held_job& job, cancel_reason reason);
  void lose(job_map::iterator job);
  void release_successors(job_map::iterator job);
  void forget(job_map::iterator job, std::string_view result, const entry_result& entry);

  void check_deadlines(instant now);
  void start_jobs(instant now);
  [[nodiscard]] std::size_t unfinished() const;
  [[nodiscard]] std::size_t claimable() const;
  void open_request(request next, instant now);
  void plan_extension(instant now);
  void plan_settlement(instant now);
  void send_requests(instant now);
  void close_poll(instant now);
  void check_exit(instant now);

  const loop_options options_;
  random random_;
  job_map jobs_;
  isolation isolation_{jobs_, options_.hide};
  std::array<lane_state, lane_count> lanes_;
  actions actions_;
  instant wake_at_, claims_paused_until_, keyless_until_;
  declined_jobs declined_;
  std::optional<instant> unauthorized_since_; ///< the first 401 after the last success
  std::optional<instant> grace_ends_, give_up_at_;
  int first_signal_ = 0;
  instant first_signal_at_;
  std::optional<loop_exit> failure_, exit_;
  std::uint64_t next_job_ = 1, next_key_ = 1, jobs_run_ = 0;
  std::size_t endpoint_ = 0, unreached_ = 0;
  unsigned take_failures_ = 0, start_failures_ = 0;
  bool has_reached_ = false, has_succeeded_ = false, has_explained_reject_ = false, is_poll_closed_ = false;
  bool is_locked_out_ = false;        ///< extensions or outcomes are refused permanently
  std::vector<std::string> warnings_; ///< printed since the last success
};

} // namespace burrow::work
