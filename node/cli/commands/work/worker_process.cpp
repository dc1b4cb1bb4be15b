#include "node/cli/commands/work/worker_process.hpp"

#include "node/base/background_thread.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/client.hpp"
#include "node/cli/client/http_cancellation.hpp"
#include "node/cli/commands/work/protocol.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>

namespace burrow::work {
namespace {

/// While more lines than this wait for the reader of the output, nothing is claimed.
constexpr std::size_t unprinted_max = 1000;
constexpr duration output_pause{100};
/// How long a worker that got a stop signal waits for the reader of its last lines.
constexpr duration last_output_time{2000};

instant monotonic_now() {
  return {std::chrono::duration_cast<duration>(std::chrono::steady_clock::now().time_since_epoch()).count()};
}

/// Blocks the stop signals for this and all later threads, and returns a descriptor that reports them. SIGTSTP is among
/// them, because it would suspend the heartbeat but not the commands.
int open_stop_signals() {
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGTSTP}) ::sigaddset(&signals, number);
  struct sigaction hangup {};
  if (::sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN) ::sigaddset(&signals, SIGHUP);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return ::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
}

/// Returns 0 or an errno. After a failure `stdout` would end the process, and with it the running jobs.
int write_line(int stream, const std::string& line) {
  const auto text = control_filter().pass(line + '\n');
  for (std::string_view rest = text; !rest.empty();) {
    pollfd output{stream, POLLOUT, 0};
    const auto count = ::write(stream, rest.data(), rest.size());
    if (count >= 0)
      rest.remove_prefix(static_cast<std::size_t>(count));
    else if (errno == EAGAIN)
      ::poll(&output, 1, -1);
    else if (errno != EINTR)
      return errno;
  }
  return 0;
}

std::string report_line(const job_report& report, output_format format) {
  const double seconds = std::chrono::duration<double>(report.elapsed).count();
  if (format != output_format::table) {
    cli_json line{{"id", report.id}, {"outcome", report.result}, {"attempt", report.attempt}, {"seconds", seconds}};
    line["state"] = report.state.empty() ? cli_json() : cli_json(report.state);
    line["hide"] = report.hide;
    line["error"] = report.error.empty() ? cli_json() : cli_json(report.error);
    return line.dump(-1, ' ', false, cli_json::error_handler_t::replace);
  }
  auto line =
      fmt::format("{:<7} {}  attempt {}, {:.3f} s", report.result, one_line(report.id, 255), report.attempt, seconds);
  if (report.state == "delayed") line += fmt::format(", next in {} s", report.hide);
  if (report.state == "dead") line += ", now a dead letter";
  if (!report.error.empty()) line += ": " + one_line(report.error, 200);
  return line;
}

/// A thread for one blocking task at a time.
struct task_thread {
  poll_flag cancel;
  std::uint64_t job = 0; ///< of a slot; 0 if it is free
  background_thread thread{2};
};

class worker_process {
 public:
  worker_process(const cli_context& context, worker_setup setup)
      : context_(context)
      , setup_(std::move(setup))
      , loop_(setup_.options)
      , slots_(setup_.options.concurrency) {}

  int run() {
    const auto has_flag = [](const task_thread& task) { return task.cancel.get() >= 0; };
    if (signals_.get() < 0 || has_events_.get() < 0 || !std::ranges::all_of(lanes_, has_flag) ||
        !std::ranges::all_of(slots_, has_flag))
      throw cli_failure(exit_failed, "too many open files; raise the limit or lower --concurrency");
    for (;;) {
      const auto now = monotonic_now();
      if (unprinted_ > unprinted_max) loop_.pause_claims(now + output_pause);
      carry_out(loop_.advance(now));
      if (const auto& end = loop_.exit()) return finish(*end);
      wait_for_events();
    }
  }

 private:
  using event = std::function<void(instant)>;

  task_thread& thread_of(lane via) { return lanes_.at(static_cast<std::size_t>(via)); }

  /// Any thread. The main thread runs `handle`.
  void post(event handle) {
    {
      const std::lock_guard lock(mutex_);
      events_.push_back(std::move(handle));
    }
    has_events_.set();
  }

  int finish(loop_exit end) {
    for (const auto& task : lanes_) task.cancel.set();
    if (!wait_for_printer()) ::_exit(end.code); // its thread cannot be joined
    if (end.code == exit_done && output_failure_ != 0) end = output_exit();
    if (!end.error.empty()) throw cli_failure(end.code, end.error);
    return end.code;
  }

  void read_signal(instant now) {
    signalfd_siginfo received{};
    if (::read(signals_.get(), &received, sizeof received) <= 0) return;
    const auto number = static_cast<int>(received.ssi_signo);
    if (number == SIGTSTP) return;
    is_signalled_ = true;
    if (number == SIGHUP)
      loop_.stop({}, now); // a closed terminal sends several
    else
      loop_.on_stop_signal(number, now);
  }

  [[nodiscard]] loop_exit output_exit() const {
    if (output_failure_ == EPIPE) return {exit_no_reader, ""};
    return {exit_failed, fmt::format("cannot write to standard output: {}", std::strerror(output_failure_))};
  }

  /// Returns false if the reader is stalled and a signal has asked the worker to stop.
  bool wait_for_printer() {
    const auto deadline = monotonic_now() + last_output_time;
    while (unprinted_ > 0) {
      pollfd source{signals_.get(), POLLIN, 0};
      if (::poll(&source, 1, 5) > 0) read_signal(monotonic_now());
      if (is_signalled_ && monotonic_now() >= deadline) return false;
    }
    return true;
  }

  void wait_for_events() {
    std::array<pollfd, 4> sources{{{signals_.get(), POLLIN, 0},
                                   {has_events_.get(), POLLIN, 0},
                                   {output_failure_ != 0 ? -1 : STDOUT_FILENO, 0, 0},
                                   {output_failure_ != 0 ? -1 : STDERR_FILENO, 0, 0}}};
    const auto timeout = std::max(loop_.wake_at() - monotonic_now(), duration{0});
    ::poll(sources.data(), sources.size(), static_cast<int>(timeout.count()));
    has_events_.clear();
    std::vector<event> events;
    {
      const std::lock_guard lock(mutex_);
      events.swap(events_);
    }
    const auto now = monotonic_now();
    if (sources[0].revents != 0) read_signal(now);
    if (sources[2].revents != 0 || sources[3].revents != 0) output_failure_ = EPIPE;
    if (output_failure_ != 0) loop_.stop(output_exit(), now);
    for (const auto& handle : events) handle(now);
    // Orphans of commands become children of this thread. The commands themselves belong to the slots' threads.
    while (::waitpid(-1, nullptr, WNOHANG | __WNOTHREAD) > 0) {
    }
  }

  void carry_out(actions todo) {
    if (todo.close_poll) thread_of(lane::poll).cancel.set();
    for (auto& outgoing : todo.requests) send(std::move(outgoing));
    for (const auto& job : todo.starts) start(job);
    for (const auto& slot : slots_)
      if (std::ranges::count(todo.cancels, slot.job) > 0) slot.cancel.set();
    for (auto& text : todo.notices)
      if (unprinted_ <= unprinted_max) print(STDERR_FILENO, std::move(text));
    if (context_.quiet && context_.output == output_format::table) return;
    for (const auto& report : todo.reports) print(STDOUT_FILENO, report_line(report, context_.output));
  }

  void send(request outgoing) {
    auto& task = thread_of(outgoing.via);
    const bool is_added = task.thread.add([this, &task, sent = std::move(outgoing)] {
      cancel_requests_on(task.cancel.get());
      auto& client = setup_.clients.at(static_cast<std::size_t>(sent.via)).at(sent.endpoint);
      auto reply = std::make_shared<response>(exchange(client, setup_.path, sent));
      post([this, via = sent.via, reply](instant now) { loop_.on_response(via, std::move(*reply), now); });
    });
    BURROW_ASSERT(is_added);
  }

  void start(const job_start& job) {
    const auto slot = std::ranges::find(slots_, std::uint64_t{0}, &task_thread::job);
    BURROW_ASSERT(slot != slots_.end());
    slot->job = job.job;
    slot->cancel.clear();
    const bool is_added = slot->thread.add([this, slot, job] {
      const auto on_progress = [this, number = job.job](std::string json) {
        post([this, number, progress = std::move(json)](instant) { loop_.on_progress(number, progress); });
      };
      auto ended =
          setup_.handler->run(static_cast<std::size_t>(slot - slots_.begin()), *job.message, slot->cancel, on_progress);
      post([this, slot, ended](instant now) { loop_.on_result(std::exchange(slot->job, 0), ended, now); });
    });
    BURROW_ASSERT(is_added);
  }

  void print(int stream, std::string line) {
    ++unprinted_;
    const bool is_added = printer_.add([this, stream, text = std::move(line)] {
      if (const int reason = write_line(stream, text); reason != 0 && stream == STDOUT_FILENO) {
        output_failure_ = reason;
        has_events_.set();
      }
      --unprinted_;
    });
    BURROW_ASSERT(is_added);
  }

  const cli_context& context_;
  worker_setup setup_;
  worker_loop loop_;
  descriptor signals_{open_stop_signals()};
  poll_flag has_events_;
  std::mutex mutex_;
  std::vector<event> events_;
  std::atomic<std::size_t> unprinted_{0};
  std::atomic<int> output_failure_{0}; ///< errno
  bool is_signalled_ = false;
  // The threads come last, because they use the members above.
  background_thread printer_{2 * unprinted_max};
  std::array<task_thread, lane_count> lanes_;
  std::vector<task_thread> slots_;
};

} // namespace

int run_worker(const cli_context& context, worker_setup setup) {
  return worker_process(context, std::move(setup)).run();
}

} // namespace burrow::work
