// Runs a command for each job. The body is in an anonymous file, so a command that ignores its input blocks nothing,
// and no command ever reads a truncated body. A job ends when its whole process group has ended.
#include "cluster/base/utf8.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/work/group_guard.hpp"
#include "node/cli/commands/work/group_output.hpp"
#include "node/cli/commands/work/job_handler.hpp"
#include "node/cli/commands/work/report_files.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sysexits.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <mutex>

namespace burrow::work {
namespace {

using process_clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kill_delay{3};
/// For the processes that outlive a command and still handle its output, such as a filter, to finish by themselves.
constexpr std::chrono::seconds linger_time{5};
/// The interval of checks for what poll() cannot report.
constexpr int check_interval_ms = 10;
/// A filter closes its output a moment before it exits, so one check is not enough to call it a leftover.
constexpr int quiet_checks_min = 3;
/// Leaves room for the exit status in what a node keeps.
constexpr std::size_t error_tail_bytes = error_bytes_max - 64;
/// More than a worker with 100 slots opens.
constexpr int descriptors_max = 1024;
/// Linux reads this much of a `#!` line.
constexpr std::size_t script_line_bytes = 256;
constexpr std::size_t pipe_bytes = 65'536;
constexpr std::array<std::string_view, 10> job_variables{
    "BURROW_MESSAGE_ID=", "BURROW_QUEUE=", "BURROW_ATTEMPT=",       "BURROW_GROUP=",         "BURROW_CONTENT_TYPE=",
    "BURROW_META=",       "TRACEPARENT=",  "BURROW_LAST_PROGRESS=", "BURROW_PROGRESS_FILE=", "BURROW_RESULT_FILE="};

/// 0, or the reason as an errno.
int check_executable(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return errno;
  if (S_ISDIR(file.st_mode)) return EISDIR;
  return ::access(path.c_str(), X_OK) == 0 ? 0 : errno;
}

result<std::string> find_program(const std::string& name) {
  const auto shown = one_line(name, 200);
  if (name.find('/') != std::string::npos) {
    const int reason = check_executable(name);
    if (reason == 0) return name;
    return error{errc::config_invalid, fmt::format("cannot run \"{}\": {}", shown, std::strerror(reason))};
  }
  const char* const variable = std::getenv("PATH");
  const std::string directories = variable != nullptr ? variable : "/usr/local/bin:/usr/bin:/bin";
  for (std::size_t start = 0; start <= directories.size();) {
    const auto end = std::min(directories.find(':', start), directories.size());
    auto path = fmt::format("{}/{}", end == start ? "." : directories.substr(start, end - start), name);
    if (check_executable(path) == 0) return path;
    start = end + 1;
  }
  return error{errc::config_invalid,
               fmt::format("cannot run \"{}\": no such command in PATH. Write ./NAME for a file in this directory, and "
                           "sh -c 'TEXT' for a shell command",
                           shown)};
}

/// Finds the faults of a script that would make every job fail: no `#!` line, or an interpreter that is missing.
result<void> check_script(const std::string& path) {
  const descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  std::array<char, script_line_bytes> buffer{};
  const auto count = ::read(file.get(), buffer.data(), buffer.size());
  if (count < 0) return {}; // a program can be executable without being readable
  const std::string_view start(buffer.data(), static_cast<std::size_t>(count));
  const auto fault = [&](std::string_view reason) {
    return error{errc::config_invalid, fmt::format("cannot run \"{}\": {}", one_line(path, 200), reason)};
  };
  if (!start.starts_with("#!")) {
    if (start.find('\0') != std::string_view::npos) return {};
    return fault("a script needs a first line such as #!/bin/sh");
  }
  auto line = start.substr(0, start.find('\n')).substr(2);
  if (line.ends_with('\r')) return fault("its #! line ends with a carriage return; use Unix line endings");
  const auto next_word = [&] {
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    std::string word(line.substr(0, line.find_first_of(" \t")));
    line.remove_prefix(word.size());
    return word;
  };
  const auto interpreter = next_word();
  if (const int reason = check_executable(interpreter); reason != 0)
    return fault(fmt::format("its interpreter \"{}\": {}", one_line(interpreter, 200), std::strerror(reason)));
  const auto name = next_word();
  const bool is_looked_up =
      interpreter.ends_with("/env") && !name.empty() && name.front() != '-' && name.find('=') == std::string::npos;
  if (is_looked_up && !find_program(name))
    return fault(fmt::format("its interpreter \"{}\" is not in PATH", one_line(name, 200)));
  return {};
}

struct child_setup {
  const char* program;
  char* const* arguments;
  char* const* environment;
  int input, output, errors;
  pid_t parent;
  std::atomic<pid_t>* group;
  std::atomic<int> failure{0}; ///< errno
};

/// A background group that reads its terminal is suspended. Without a terminal, opening /dev/tty fails instead.
/// setsid() would do that too, but a command could then not call setpgid().
void detach_from_terminal() {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (terminal >= 0) ::ioctl(terminal, TIOCNOTTY);
}

/// Runs in the parent's memory, so it makes only system calls. So do the signal handlers of process 1, which only exit.
[[noreturn]] void execute_child(child_setup& setup) {
  sigset_t none;
  ::sigemptyset(&none);
  if (::setpgid(0, 0) == 0 && ::prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && ::getppid() == setup.parent &&
      ::dup2(setup.input, STDIN_FILENO) >= 0 && ::dup2(setup.output, STDOUT_FILENO) >= 0 &&
      ::dup2(setup.errors, STDERR_FILENO) >= 0) {
    setup.group->store(::getpid());
    detach_from_terminal();
    // libcurl's sockets lack FD_CLOEXEC. A command that inherited the poll's would keep it open.
    if (::syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0) != 0)
      for (int number = STDERR_FILENO + 1; number < descriptors_max; ++number) ::close(number);
    for (const int number : {SIGPIPE, SIGTERM}) ::signal(number, SIG_DFL);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
    ::execve(setup.program, setup.arguments, setup.environment);
  }
  setup.failure = errno != 0 ? errno : ESRCH;
  ::_exit(EX_OSERR);
}

/// posix_spawn() could not register the group before the command runs, and fork() would copy the page tables.
[[gnu::noinline]] pid_t spawn_child(child_setup& setup) {
  const pid_t child = ::vfork(); // NOLINT(bugprone-unsafe-functions)
  if (child == 0) execute_child(setup);
  return child;
}

bool write_body(int file, std::string_view body) {
  for (std::size_t done = 0; done < body.size();) {
    const auto count = ::pwrite(file, body.data() + done, body.size() - done, static_cast<off_t>(done));
    if (count <= 0) return false;
    done += static_cast<std::size_t>(count);
  }
  return true;
}

/// Copies a command's standard error to ours and keeps its end. If our reader is slow, the command has to wait.
class error_relay {
 public:
  explicit error_relay(int pipe)
      : pipe_(pipe) {}

  [[nodiscard]] bool is_blocked() const { return !pending_.empty(); }
  /// False once every process has closed the pipe.
  [[nodiscard]] bool is_open() const { return pipe_.get() >= 0; }
  /// What to poll for more text.
  [[nodiscard]] int source() const { return is_blocked() ? -1 : pipe_.get(); }

  /// Never waits long, so that the job can be cancelled.
  void step() {
    if (pending_.empty()) read_more();
    if (pending_.empty()) return;
    static std::mutex writer; // between poll() and write(), no other job may take the room
    const std::lock_guard lock(writer);
    pollfd output{STDERR_FILENO, POLLOUT, 0};
    while (!pending_.empty() && ::poll(&output, 1, 1) > 0) {
      const auto count = ::write(STDERR_FILENO, pending_.data(), std::min<std::size_t>(pending_.size(), PIPE_BUF));
      if (count < 0 && errno == EAGAIN) return;
      pending_.erase(0, count > 0 ? static_cast<std::size_t>(count) : pending_.size());
    }
  }

  /// Reads what the ended command left in the pipe. A process that left the group could write for ever.
  void close() {
    for (int reads = 0; reads < 16 && read_more(); ++reads) {
    }
    pipe_.reset();
  }

  [[nodiscard]] std::string tail() const {
    std::string text(std::ranges::find_if_not(tail_, continues_character), tail_.end());
    text.erase(text.find_last_not_of(" \t\r\n") + 1);
    return text;
  }

 private:
  bool read_more() {
    if (pipe_.get() < 0) return false;
    std::array<char, pipe_bytes> buffer;
    const auto count = ::read(pipe_.get(), buffer.data(), buffer.size());
    if (count == 0) pipe_.reset();
    if (count <= 0) return false;
    const std::string_view text(buffer.data(), static_cast<std::size_t>(count));
    pending_ += text;
    tail_ += text.substr(text.size() - std::min(text.size(), error_tail_bytes));
    tail_.erase(0, tail_.size() - std::min(tail_.size(), error_tail_bytes));
    return true;
  }

  descriptor pipe_;
  std::string pending_, tail_;
};

/// Reaps the ended members of the group, and stores the leader's status. Returns whether any member is left.
bool reap_group(pid_t leader, std::optional<int>& leader_status) {
  int status = 0;
  // The leader may have moved to another group.
  if (!leader_status && ::waitpid(leader, &status, WNOHANG) == leader) leader_status = status;
  pid_t ended = 0;
  while ((ended = ::waitpid(-leader, &status, WNOHANG)) > 0)
    if (ended == leader) leader_status = status;
  return !leader_status || ended == 0;
}

struct command_end {
  int status = 0; ///< of the leader
  bool was_interrupted = false;
  bool was_signalled = false;
};

/// Waits for the group, which is stopped on `cancel`, and once its leader and its output have ended.
command_end supervise(pid_t leader, int output, error_relay& errors, report_files& reports, const poll_flag& cancel) {
  const descriptor exit_event(static_cast<int>(::syscall(SYS_pidfd_open, leader, 0)));
  std::optional<int> status;
  std::optional<process_clock::time_point> stop_at, kill_at;
  bool was_interrupted = false;
  int quiet_checks = 0;
  const auto send_signal = [&](int number) {
    if (::kill(-leader, number) != 0 && !status) ::kill(leader, number);
  };
  for (;;) {
    std::array<pollfd, 3> events{{{stop_at ? -1 : cancel.get(), POLLIN, 0},
                                  {status ? -1 : exit_event.get(), POLLIN, 0},
                                  {errors.source(), POLLIN, 0}}};
    const bool must_check = stop_at || exit_event.get() < 0 || errors.is_blocked();
    ::poll(events.data(), events.size(), must_check ? check_interval_ms : reports.timeout_ms());
    reports.check_progress();
    errors.step();
    if (!reap_group(leader, status)) return {status.value_or(0), was_interrupted, kill_at.has_value()};
    if (!stop_at && (status || events[0].revents != 0)) {
      was_interrupted = !status;
      stop_at = process_clock::now() + (was_interrupted ? std::chrono::seconds{0} : linger_time);
    }
    if (!stop_at) continue;
    if (!kill_at) quiet_checks = errors.is_open() || handles_output(leader, output) ? 0 : quiet_checks + 1;
    if (!kill_at && (process_clock::now() >= *stop_at || quiet_checks >= quiet_checks_min)) {
      send_signal(SIGTERM);
      kill_at = process_clock::now() + kill_delay;
    } else if (kill_at && process_clock::now() >= *kill_at) {
      send_signal(SIGKILL);
      // A member that runs as another user cannot be killed.
      if (status && process_clock::now() >= *kill_at + kill_delay) return {*status, was_interrupted, true};
    }
  }
}

job_result result_of_command(const command_end& end, const std::string& errors) {
  const int status = end.status;
  if (end.was_interrupted) return {.error = errors, .was_interrupted = true};
  if (end.was_signalled && status == 0)
    return {.error = "the processes that it left running were stopped; the command should wait for them"};
  const int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  if (code == 0) return {};
  if (is_output_closed()) return {.kind = outcome::release}; // the likely cause; the worker is stopping
  if (code == EX_TEMPFAIL) return {.kind = outcome::release, .after = release_delay_s};
  auto text = code > 0 ? fmt::format("exit status {}", code) : fmt::format("killed by signal {}", WTERMSIG(status));
  if (!errors.empty()) text += ": " + errors;
  if (errors.find("/dev/tty") != std::string::npos) text += " (a job has no terminal)";
  return {.kind = code == EX_DATAERR ? outcome::reject : outcome::retry, .error = std::move(text)};
}

std::vector<char*> pointers_to(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  for (auto& text : strings) pointers.push_back(text.data());
  return pointers;
}

class command_handler final : public job_handler {
 public:
  command_handler(std::string program, std::vector<std::string> command, std::string queue, int output)
      : program_(std::move(program))
      , queue_(std::move(queue))
      , output_(output)
      , command_(std::move(command))
      , arguments_(pointers_to(command_)) {
    arguments_.push_back(nullptr);
    for (char** entry = environ; *entry != nullptr; ++entry) {
      const std::string_view text = *entry;
      if (std::ranges::none_of(job_variables, [&](auto name) { return text.starts_with(name); }))
        inherited_.push_back(*entry);
    }
    inherited_.push_back(nullptr);
  }

  [[nodiscard]] result<void> start(std::size_t slots) {
    ::signal(SIGCHLD, SIG_DFL); // if it were ignored, there would be no exit status
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    return guard_.start(slots);
  }

  job_result run(std::size_t slot, const claimed_message& message, const poll_flag& cancel,
                 const progress_sink& on_progress) override {
    descriptor input(::memfd_create("burrow-job", MFD_CLOEXEC));
    std::array<int, 2> ends{};
    if (input.get() < 0 || !write_body(input.get(), message.body) || ::pipe2(ends.data(), O_CLOEXEC) != 0)
      return start_failure(errno);
    error_relay errors(ends[0]);
    descriptor error_writer(ends[1]);
    ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
    report_files reports(guard_.job(slot), message.keeps_reports, on_progress);
    if (message.keeps_reports && reports.result_path().empty() && !has_warned_of_directory_.exchange(true))
      (void)std::fputs("warning: commands cannot report results or progress, because no temporary directory is "
                       "writable; set TMPDIR to the absolute path of one\n",
                       stderr);
    auto variables = variables_of(message, reports);
    auto environment = pointers_to(variables);
    environment.insert(environment.end(), inherited_.begin(), inherited_.end());
    auto& group = guard_.job(slot).group;
    child_setup setup{program_.c_str(), arguments_.data(), environment.data(), input.get(),
                      output_,          ends[1],           ::getpid(),         &group};
    const pid_t child = spawn_child(setup);
    if (child < 0) return start_failure(errno);
    input.reset();
    error_writer.reset();
    const auto end = supervise(child, output_, errors, reports, cancel);
    group = 0;
    if (setup.failure != 0) return start_failure(setup.failure);
    errors.close();
    pollfd cancelled{cancel.get(), POLLIN, 0};
    errors.step();
    while (errors.is_blocked() && ::poll(&cancelled, 1, check_interval_ms) <= 0) errors.step();
    auto ended = result_of_command(end, errors.tail());
    reports.finish(ended);
    return ended;
  }

 private:
  [[nodiscard]] std::vector<std::string> variables_of(const claimed_message& message,
                                                      const report_files& reports) const {
    std::vector<std::string> values{message.id,
                                    queue_,
                                    std::to_string(message.attempt),
                                    message.group,
                                    message.content_type,
                                    message.meta,
                                    message.traceparent,
                                    message.last_progress,
                                    reports.progress_path(),
                                    reports.result_path()};
    for (std::size_t index = 0; index < values.size(); ++index) values[index].insert(0, job_variables.at(index));
    return values;
  }

  [[nodiscard]] job_result start_failure(int reason) const {
    const bool is_script_fault = reason == ENOEXEC || (reason == ENOENT && check_executable(program_) == 0);
    return {.kind = outcome::release,
            .error = fmt::format("cannot run \"{}\": {}{}", one_line(program_, 200), std::strerror(reason),
                                 is_script_fault ? " (check its #! line)" : ""),
            .never_started = true};
  }

  const std::string program_, queue_;
  const int output_;
  std::vector<std::string> command_;
  std::vector<char*> arguments_, inherited_; ///< both end with null
  group_guard guard_;
  std::atomic<bool> has_warned_of_directory_{false};
};

} // namespace

result<std::unique_ptr<job_handler>> make_command_handler(const std::vector<std::string>& command,
                                                          const std::string& queue, std::size_t slots, int output) {
  const auto program = find_program(command.front());
  if (!program) return program.error();
  if (const auto checked = check_script(*program); !checked) return checked.error();
  auto handler = std::make_unique<command_handler>(*program, command, queue, output);
  if (const auto started = handler->start(slots); !started) return started.error();
  return std::unique_ptr<job_handler>(std::move(handler));
}

} // namespace burrow::work
