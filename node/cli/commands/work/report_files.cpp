#include "node/cli/commands/work/report_files.hpp"

#include "node/cli/commands/work/reported_value.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>

namespace burrow::work {
namespace {

constexpr std::chrono::milliseconds progress_check_interval{200};
/// It is limited, because files could pile up in a directory, and cleaners of /tmp remove old ones.
constexpr std::chrono::seconds directory_reuse_time{10};
/// A file may be this many times as large as its value, because of indentation.
constexpr std::size_t indentation_factor = 16;

reported_value read_report(const std::string& path, std::size_t bytes_max) {
  const descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (file.get() < 0 && errno == ENOENT) return {};
  struct stat facts {};
  if (file.get() < 0 || ::fstat(file.get(), &facts) != 0 || !S_ISREG(facts.st_mode))
    return {.omitted = omitted_invalid};
  const auto size = static_cast<std::size_t>(facts.st_size);
  if (size > indentation_factor * bytes_max) return {.omitted = omitted_too_large};
  // A different length shows that the file is being rewritten. The start of a number would be valid JSON.
  std::string text(size + 1, '\0');
  if (::read(file.get(), text.data(), text.size()) != facts.st_size) return {.omitted = omitted_invalid};
  text.pop_back();
  return parse_report(text, bytes_max);
}

void replace_job_directory(guarded_job& guarded) {
  guarded.remove_directory();
  // /dev/shm comes last, because systemd removes a user's files from it at logout.
  const std::array<const char*, 3> parents{std::getenv("TMPDIR"), "/tmp", "/dev/shm"};
  for (const char* const parent : parents)
    if (parent != nullptr && *parent == '/' && guarded.create_directory(parent)) return;
}

} // namespace

report_files::report_files(guarded_job& guarded, bool is_kept, const progress_sink& on_progress)
    : guarded_(guarded)
    , is_kept_(is_kept)
    , on_progress_(on_progress) {
  if (const auto now = std::chrono::steady_clock::now(); is_kept || now >= guarded_.reusable_until) {
    replace_job_directory(guarded_);
    guarded_.reusable_until = is_kept ? now : now + directory_reuse_time;
  }
  if (const auto directory = guarded_.directory(); !directory.empty()) {
    result_path_ = directory + "/result.json";
    progress_path_ = directory + "/progress.json";
  }
}

report_files::~report_files() {
  if (is_kept_) guarded_.remove_directory();
}

int report_files::timeout_ms() const { return is_kept_ ? static_cast<int>(progress_check_interval.count()) : -1; }

void report_files::check_progress() {
  const auto now = std::chrono::steady_clock::now();
  if (!is_kept_ || now < next_check_) return;
  next_check_ = now + progress_check_interval;
  read_progress();
}

/// Writing the same value again counts too, because each report is a chance to learn of a cancellation.
void report_files::read_progress() {
  std::error_code ignored;
  const auto written = std::filesystem::last_write_time(progress_path_, ignored);
  auto value = read_report(progress_path_, queue::job_progress_bytes_max);
  if (!value.json.empty() && (value.json != progress_.json || written != progress_written_)) on_progress_(value.json);
  progress_ = std::move(value);
  progress_written_ = written;
}

void report_files::finish(job_result& ended) {
  if (!is_kept_) return;
  read_progress();
  if (ended.kind != outcome::done || ended.was_interrupted) return;
  attach_result(ended, read_report(result_path_, queue::job_result_bytes_max));
  if (!progress_.omitted.empty())
    add_note(ended, "its progress was ignored, because " + explain_omission(progress_, queue::job_progress_bytes_max));
}

} // namespace burrow::work
