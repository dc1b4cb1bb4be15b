#include "actors/transport/tls/certificate_reload.hpp"

#include <fmt/format.h>

#include <sys/stat.h>

#include <utility>

namespace burrow {
namespace {

std::atomic<std::uint64_t> reload_requests{0};

/// Changes whenever one of the files does.
std::string state_of_files(const std::vector<std::string>& paths) {
  std::string out;
  for (const auto& path : paths) {
    struct stat now {};
    if (::stat(path.c_str(), &now) != 0) now = {};
    out += fmt::format("{} {} {}.{} ", now.st_ino, now.st_size, now.st_mtim.tv_sec, now.st_mtim.tv_nsec);
  }
  return out;
}

} // namespace

void request_certificate_reload() { ++reload_requests; }

certificate_reload::certificate_reload(std::vector<std::string> paths)
    : paths_(std::move(paths))
    , requests_seen_(reload_requests.load())
    , files_seen_(state_of_files(paths_)) {}

bool certificate_reload::is_requested() const { return requests_seen_.load() != reload_requests.load(); }

std::optional<result<void>> certificate_reload::poll(const std::function<result<void>()>& load) {
  const auto requests = reload_requests.load();
  const bool requested = requests_seen_.exchange(requests) != requests;
  const auto before = std::exchange(files_seen_, state_of_files(paths_));
  const bool is_news = requested || before != files_seen_;
  if (!is_news && !failed_) return std::nullopt;
  auto loaded = load();
  failed_ = !loaded;
  if (failed_ && !is_news) return std::nullopt;
  return loaded;
}

} // namespace burrow
