#include "node/server/join_watch.hpp"

#include "node/base/files/cluster_files.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/node_metrics.hpp"

#include <fmt/format.h>
#include <prometheus/gauge.h>
#include <spdlog/spdlog.h>

#include <filesystem>

namespace burrow {
namespace {

constexpr std::chrono::minutes join_log_interval{1};
constexpr std::chrono::seconds caller_kept_for{12};
constexpr std::size_t callers_max = 16;

/// The peer transport listens on the port after the one in `join`.
std::string join_address_of(const seed_report& seed) {
  const bool is_v6 = seed.host.find(':') != std::string::npos;
  return fmt::format("{}:{}", is_v6 ? '[' + seed.host + ']' : seed.host, seed.port - 1);
}

} // namespace

bool is_freshly_restored(const std::string& directory) {
  std::error_code ignored;
  return std::filesystem::exists(directory + '/' + restored_file, ignored);
}

result<void> forget_restore(const std::string& directory) {
  return is_freshly_restored(directory) ? remove_file(directory, restored_file) : result<void>{};
}

std::string join_finding_text(const finding& found) {
  return fmt::format("join: {}: {}. To fix this, {}", found.object, found.evidence, found.advice);
}

join_watch::join_watch(std::string directory, prometheus::Registry& registry)
    : directory_(std::move(directory))
    , foreign_nodes_(foreign_nodes_gauge(registry)) {}

void join_watch::hold() { is_on_hold_ = true; }

void join_watch::update(const std::vector<seed_report>& seeds) {
  const std::lock_guard lock(mutex_);
  // Until the first update the transport had no cluster, so it took every caller for a foreign one.
  if (!first_update_) callers_.clear();
  if (!first_update_) first_update_ = clock::now();
  std::erase_if(callers_, [](const auto& caller) { return caller.second + caller_kept_for < clock::now(); });
  std::map<std::string, seed_state> states;
  for (const auto& seed : seeds) states[join_address_of(seed)] = seed.state;
  if (is_on_hold_) {
    // This node has admitted no member, so a copy of its data directory has.
    for (auto& [address, state] : states)
      if (state == seed_state::member) state = seed_state::foreign;
    // While an operator stops the restored nodes one after the other, the last one must not begin to serve.
    for (const auto& [address, before] : states_)
      if (before == seed_state::foreign && states[address] != seed_state::empty) states[address] = before;
  }
  states_ = std::move(states);
  const auto in_join = facts().foreign.size();
  foreign_nodes_.Set(static_cast<double>(in_join > 0 ? in_join : callers_.size()));
}

void join_watch::note_caller(const std::string& name, const std::string& address) {
  const std::lock_guard lock(mutex_);
  const auto caller = fmt::format("{} ({})", address, name);
  if (callers_.size() < callers_max || callers_.contains(caller)) callers_[caller] = clock::now();
}

std::vector<std::string> join_watch::callers() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> out;
  out.reserve(callers_.size());
  for (const auto& [caller, at] : callers_) out.push_back(caller);
  return out;
}

join_facts join_watch::facts() const {
  join_facts out;
  out.is_on_hold = is_on_hold_;
  if (first_update_)
    for (const auto& [caller, at] : callers_) out.callers.push_back(caller);
  const auto waited = first_update_ ? clock::now() - *first_update_ : clock::duration{0};
  for (const auto& [address, state] : states_) {
    if (state == seed_state::foreign) out.foreign.push_back(address);
    if ((state == seed_state::closed && waited < closed_patience) ||
        (state == seed_state::silent && waited < silent_patience))
      out.awaited.push_back(address);
  }
  return out;
}

std::vector<finding> join_watch::findings() const {
  const std::lock_guard lock(mutex_);
  return diagnose_join(facts());
}

void join_watch::review() {
  std::unique_lock lock(mutex_);
  const auto found = diagnose_join(facts());
  const auto text = found.empty() ? std::string() : join_finding_text(found.front());
  const bool is_due = text != logged_ || clock::now() >= logged_at_ + join_log_interval;
  if (is_due) {
    logged_ = text;
    logged_at_ = clock::now();
  }
  const bool may_serve = is_on_hold_ && first_update_ && found.empty();
  lock.unlock();
  if (is_due && !found.empty())
    spdlog::log(found.front().how == severity::bad ? spdlog::level::err : spdlog::level::info, "{}", text);
  if (!may_serve) return;
  if (const auto removed = forget_restore(directory_); !removed) spdlog::error("join: {}", removed.error().context);
  is_on_hold_ = false;
  spdlog::info("join: found no other cluster; this restored node begins to serve");
}

} // namespace burrow
