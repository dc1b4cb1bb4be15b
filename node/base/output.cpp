#include "node/base/output.hpp"

#include "actors/text/json_write.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/exit_code.hpp"
#include "node/base/url_passwords.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <thread>

namespace burrow {
namespace {

constexpr int patience_ms = 1000;

std::atomic<bool> serves{false};
std::atomic<bool> exact_output{false};
thread_local bool unescaped = false; ///< during print_unescaped()
std::atomic<int> errors_lost{0};     ///< errno of the first text that standard error did not take

bool waits_for(int file, short what, int most_ms) {
  pollfd one{file, what, 0};
  int ready = 0;
  do ready = ::poll(&one, 1, most_ms);
  while (ready < 0 && errno == EINTR);
  return ready != 0;
}

/// 0, or errno.
int write_all(int file, const char* data, std::size_t size) {
  while (size > 0) {
    const auto wrote = ::write(file, data, size);
    if (wrote < 0 && errno == EAGAIN)
      waits_for(file, POLLOUT, -1); // somebody who shares it made it non-blocking
    else if (wrote < 0 && errno != EINTR)
      return errno;
    if (wrote <= 0) continue;
    data += wrote;
    size -= static_cast<std::size_t>(wrote);
  }
  return 0;
}

std::atomic<bool> logs_json{false};

/// A stream of a node. Its reader may be slow, stand still or be gone; the threads that log may not wait for it.
class log_stream {
 public:
  explicit log_stream(int file)
      : file_(file) {}

  void write(const char* data, std::size_t size) {
    // A pipe that takes anything takes so much at once.
    for (std::size_t part = 0; size > 0; data += part, size -= part) {
      part = std::min<std::size_t>(size, PIPE_BUF);
      if (!waits_for(file_, POLLOUT, lost_ > 0 ? 0 : patience_ms)) {
        ++lost_;
        return;
      }
      if (lost_ > 0) {
        auto text = fmt::format("{} lines were dropped here because the output was not being read", lost_);
        if (logs_json) {
          json_writer line{json_style::compact};
          text = line.begin_object().member("level", "warning").member("message", text).end_object().take();
        }
        text += '\n';
        lost_ = 0;
        (void)write_all(file_, text.data(), text.size());
      }
      (void)write_all(file_, data, part);
    }
  }

 private:
  int file_;
  std::size_t lost_ = 0; ///< lines, since the last one that was taken
};

int code_of(int why) { return why == EPIPE ? exit_no_reader : exit_failed; }

[[noreturn]] void end_unheard(int why) {
  if (why != EPIPE) {
    const auto text = fmt::format("error: cannot write to standard output: {}\n", std::strerror(why));
    (void)write_all(STDERR_FILENO, text.data(), text.size());
  }
  ::_exit(code_of(why));
}

// The stream holds its lock while one of these runs.

::ssize_t write_output(void*, const char* data, std::size_t size) {
  static log_stream log(STDOUT_FILENO);
  static control_filter filter;
  const auto text = exact_output || unescaped ? std::string(data, size) : filter.pass({data, size});
  if (serves)
    log.write(text.data(), text.size());
  else if (const int why = write_all(STDOUT_FILENO, text.data(), text.size()); why != 0)
    end_unheard(why);
  return static_cast<::ssize_t>(size);
}

::ssize_t write_errors(void*, const char* data, std::size_t size) {
  static log_stream log(STDERR_FILENO);
  static control_filter filter;
  std::fflush(stdout);
  const auto text = unescaped ? std::string(data, size) : mask_url_passwords(filter.pass({data, size}));
  if (serves)
    log.write(text.data(), text.size());
  else if (const int why = write_all(STDERR_FILENO, text.data(), text.size()); why != 0 && errors_lost == 0)
    errors_lost = why;
  return static_cast<::ssize_t>(size);
}

/// A file that is opened later must not come to be one of the three: text would be written into it. Output that was
/// closed refuses what is written to it; that errors are not wanted is taken as said.
void fill_gaps() {
  for (const int file : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (::fcntl(file, F_GETFD) < 0) (void)::open("/dev/null", file == STDOUT_FILENO ? O_RDONLY : O_RDWR);
}

} // namespace

void open_output() {
  fill_gaps();
  std::signal(SIGPIPE, SIG_IGN);
  cookie_io_functions_t out{}, err{};
  out.write = write_output;
  err.write = write_errors;
  if (std::FILE* made = ::fopencookie(nullptr, "w", out)) {
    std::setvbuf(made, nullptr, ::isatty(STDOUT_FILENO) != 0 ? _IOLBF : _IOFBF, BUFSIZ);
    stdout = made;
  }
  if (std::FILE* made = ::fopencookie(nullptr, "w", err)) {
    std::setvbuf(made, nullptr, _IONBF, 0);
    stderr = made;
  }
}

void outlive_readers(bool as_json) {
  logs_json = as_json;
  serves = true;
}

void end_with_reader() {
  std::thread([] {
    // Of a pipe or socket an error is told without being asked for; a file never has one.
    pollfd out{STDOUT_FILENO, 0, 0};
    while (::poll(&out, 1, -1) < 0 && errno == EINTR) {
    }
    if ((out.revents & (POLLERR | POLLHUP)) != 0) ::_exit(exit_no_reader);
  }).detach();
}

void keep_piped_output_exact() { exact_output = ::isatty(STDOUT_FILENO) == 0; }

void print_unescaped(std::FILE* stream, std::string_view text) {
  std::fflush(stdout);
  unescaped = true;
  std::fwrite(text.data(), 1, text.size(), stream);
  std::fflush(stream);
  unescaped = false;
}

int output_code(int code) {
  std::fflush(stdout);
  return code == exit_done && errors_lost != 0 ? code_of(errors_lost) : code;
}

} // namespace burrow
