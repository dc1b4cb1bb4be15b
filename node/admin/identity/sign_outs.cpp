#include "node/admin/identity/sign_outs.hpp"

#include "cluster/codec/status_codec.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/node_process.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr const char* sign_outs_file = "signed-out";
/// The interval doubles after each round, so that a node that has just started catches up soon.
constexpr std::chrono::milliseconds catch_up_interval_min{250}, catch_up_interval_max{30'000};

} // namespace

sign_outs::sign_outs(std::shared_ptr<ended_sessions> sessions, std::string directory, ask_others ask)
    : directory_(std::move(directory))
    , ask_(std::move(ask))
    , sessions_(std::move(sessions)) {
  const auto stored = read_file(directory_ + '/' + sign_outs_file);
  if (stored)
    sessions_->merge(stored->value_or(""), read_clocks().wall);
  else
    spdlog::error("cannot read the list of signed-out sessions: {}", stored.error().context);
}

void sign_outs::start_catching_up(job_runner& jobs) {
  jobs.start_permanent([this](job& self) {
    auto interval = catch_up_interval_min;
    while (self.sleep_for(interval)) {
      for (const auto& entries : ask_(codec::sign_outs_query{})) keep(entries);
      interval = std::min(2 * interval, catch_up_interval_max);
    }
  });
}

void sign_outs::sign_out(const session& which) {
  const auto entry = ended_sessions::entry_of(which);
  if (keep(entry)) ask_(codec::sign_outs_query{entry});
}

std::string sign_outs::reply_to(const codec::sign_outs_query& query) {
  if (query.entry.empty()) return sessions_->entries().substr(0, codec::status_text_max); // merge() skips a cut line
  keep(query.entry);
  return {};
}

bool sign_outs::keep(std::string_view entries) {
  const std::lock_guard lock{file_mutex_};
  if (!sessions_->merge(entries, read_clocks().wall)) return false;
  if (const auto stored = replace_file(directory_, sign_outs_file, sessions_->entries()); !stored)
    spdlog::error("cannot store the list of signed-out sessions: {}", stored.error().context);
  return true;
}

} // namespace burrow
