#include "node/cli/worker/worker_process.hpp"

#include "node/base/background_thread.hpp"
#include "node/base/text.hpp"
#include "node/cli/cli_client.hpp"
#include "node/cli/http_cancellation.hpp"
#include "node/cli/worker/protocol.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include <algorithm>
#include <atomic>
#include <csignal>

namespace burrow::work {
namespace {

/// While more lines than this wait for the reader of the output, nothing is claimed.
constexpr std::size_t unprinted_max = 1000;
constexpr duration output_pause{100};

instant monotonic_now() {
  return {std::chrono::duration_cast<duration>(std::chrono::steady_clock::now().time_since_epoch()).count()};
}

/// Blocks the stop signals for this and all later threads, and returns a descriptor that reports them.
int open_stop_signals() {
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM}) ::sigaddset(&signals, number);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return ::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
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
      return cli_error(exit_failed, "too many open files; raise the limit or lower --concurrency");
    for (;;) {
      const auto now = monotonic_now();
      if (unprinted_ > unprinted_max) loop_.pause_claims(now + output_pause);
      carry_out(loop_.advance(now));
      if (const auto& end = loop_.exit()) {
        for (const auto& task : lanes_) task.cancel.set();
        printer_.stop();
        return end->error.empty() ? end->code : cli_error(end->code, end->error);
      }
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

  void wait_for_events() {
    std::array<pollfd, 2> sources{{{signals_.get(), POLLIN, 0}, {has_events_.get(), POLLIN, 0}}};
    const auto timeout = std::max(loop_.wake_at() - monotonic_now(), duration{0});
    ::poll(sources.data(), sources.size(), static_cast<int>(timeout.count()));
    has_events_.clear();
    std::vector<event> events;
    {
      const std::lock_guard lock(mutex_);
      events.swap(events_);
    }
    const auto now = monotonic_now();
    signalfd_siginfo received{};
    if (sources[0].revents != 0 && ::read(signals_.get(), &received, sizeof received) > 0) loop_.on_stop_signal(now);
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
      if (unprinted_ <= unprinted_max) print(stderr, std::move(text));
    if (context_.quiet && context_.output == output_format::table) return;
    for (const auto& report : todo.reports) print(stdout, report_line(report, context_.output));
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
      auto ended = setup_.handler->run(static_cast<std::size_t>(slot - slots_.begin()), *job.message, slot->cancel);
      post([this, slot, ended](instant now) { loop_.on_result(std::exchange(slot->job, 0), ended, now); });
    });
    BURROW_ASSERT(is_added);
  }

  void print(std::FILE* stream, std::string line) {
    ++unprinted_;
    const bool is_added = printer_.add([this, stream, text = std::move(line)] {
      fmt::print(stream, "{}\n", text);
      std::fflush(stream);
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
