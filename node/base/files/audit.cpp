#include "node/base/files/audit.hpp"

#include "cluster/base/time_format.hpp"
#include "cluster/identity/token.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/url_passwords.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <spdlog/spdlog.h>

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <ctime>

namespace burrow {
namespace {

constexpr auto summed_up_every = std::chrono::minutes(1);

std::atomic<bool> copies_to_stdout{false};

void copy_if_wanted(std::string_view lines) {
  if (!copies_to_stdout) return;
  std::fwrite(lines.data(), 1, lines.size(), stdout);
  std::fflush(stdout);
}

std::string audit_line_text(const audit_event& what) {
  nlohmann::ordered_json line;
  line["time"] = format_time(instant{std::time(nullptr) * 1000}, time_format::seconds);
  line["event"] = what.event;
  line["who"] = what.who;
  line["outcome"] = what.outcome;
  if (!what.request_id.empty()) line["request_id"] = what.request_id;
  for (const auto& [name, value] : what.facts) line[name] = value;
  auto text = line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + '\n';
  identity::mask_secrets(text);
  return escape_controls(mask_url_passwords(text), "\n");
}

} // namespace

result<void> audit(const std::string& directory, const audit_event& what) {
  const auto line = audit_line_text(what);
  copy_if_wanted(line);
  return append_to_file(directory, audit_file, line);
}

void copy_audit_to_stdout() { copies_to_stdout = true; }

std::string audit_name(std::string_view credential, std::string_view client) {
  if (credential.empty()) return std::string(client);
  return std::string(credential).append(" at ").append(client);
}

std::string audit_user() {
  const auto uid = ::getuid();
  passwd entry{};
  passwd* found = nullptr;
  char buffer[4096];
  const bool known = ::getpwuid_r(uid, &entry, buffer, sizeof buffer, &found) == 0 && found;
  return known ? fmt::format("user {}", found->pw_name) : fmt::format("user {}", uid);
}

audit_log::audit_log(std::string directory, audit_rotation rotation)
    : directory_(std::move(directory))
    , rotation_(rotation)
    , thread_([this] { run(); }) {}

audit_log::~audit_log() { stop(); }

void audit_log::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

result<void> audit_log::append(std::string_view lines) {
  copy_if_wanted(lines);
  const std::lock_guard lock(file_);
  const auto rotated = rotate_audit_log(directory_, rotation_); // a failure must not cost the lines
  if (!rotated && !is_rotation_failing_) spdlog::warn("audit log: {}", rotated.error().context);
  is_rotation_failing_ = !rotated;
  auto done = append_to_file(directory_, audit_file, lines);
  if (!done) spdlog::error("audit log: {}", done.error().context);
  return done;
}

result<void> audit_log::write(const audit_event& what) {
  {
    const std::lock_guard lock(mutex_);
    for (const auto* const watch : watches_)
      if (watch->request_id_ == what.request_id && watch->who_ == what.who) watch->last_ = what;
  }
  return append(audit_line_text(what));
}

audit_log::request_watch::request_watch(audit_log& log, std::string who, std::string request_id)
    : log_(log)
    , who_(std::move(who))
    , request_id_(std::move(request_id)) {
  const std::lock_guard lock(log_.mutex_);
  log_.watches_.push_back(this);
}

audit_log::request_watch::~request_watch() {
  const std::lock_guard lock(log_.mutex_);
  std::erase(log_.watches_, this);
}

std::optional<audit_event> audit_log::request_watch::last_line() const {
  const std::lock_guard lock(log_.mutex_);
  return last_;
}

bool audit_log::take_line_allowance(const std::string& account, std::size_t lines_per_minute) {
  const std::lock_guard lock(mutex_);
  if (const auto now = std::chrono::steady_clock::now(); now >= lines_until_) {
    account_lines_.clear();
    client_lines_ = 0;
    lines_until_ = now + std::chrono::minutes(1);
  }
  if (client_lines_ >= client_lines_per_minute || waiting_.size() >= waiting_max / 2) return false;
  auto& lines = account_lines_[account];
  if (lines >= lines_per_minute) return false;
  ++lines;
  ++client_lines_;
  return true;
}

bool audit_log::later_limited(const std::string& account, audit_event what, std::size_t lines_per_minute) {
  if (take_line_allowance(account, lines_per_minute)) {
    later(std::move(what));
    return true;
  }
  const bool names_queue = !what.facts.empty() && what.facts.front().first == "queue";
  count(what.event, what.outcome, what.who, names_queue ? what.facts.front().second : account);
  return false;
}

void audit_log::later(audit_event what) {
  {
    const std::lock_guard lock(mutex_);
    if (waiting_.size() >= waiting_max) return void(++lost_);
    const auto lost = std::exchange(lost_, 0);
    if (lost > 0) what.facts.emplace_back("lines_lost", std::to_string(lost));
    waiting_.push_back(std::move(what));
  }
  wake_.notify_one();
}

void audit_log::count(const std::string& event, const std::string& outcome, const std::string& who, std::string about) {
  {
    const std::lock_guard lock(mutex_);
    const bool first = counted_.empty();
    if (counted_.size() >= counted_max && !about.empty() && !counted_.contains({event, outcome, about})) about = "more";
    auto& one = counted_[{event, outcome, about}];
    ++one.times;
    if (std::ranges::find(one.who, who) == one.who.end()) {
      if (one.who.size() < counted_named_max)
        one.who.push_back(who);
      else
        one.others = true;
    }
    if (!first) return;
    counted_until_ = std::chrono::steady_clock::now() + summed_up_every;
  }
  wake_.notify_one();
}

void audit_log::sum_up() {
  for (auto& [name, one] : counted_) {
    std::string who;
    for (const auto& each : one.who) who += (who.empty() ? "" : ", ") + each;
    if (one.others) who += " and others";
    const auto& [event, outcome, about] = name;
    waiting_.push_back({event, std::move(who), outcome, {}, {}});
    if (!about.empty()) waiting_.back().facts.emplace_back("about", about);
    waiting_.back().facts.emplace_back("times", std::to_string(one.times));
  }
  counted_.clear();
}

void audit_log::run() {
  std::unique_lock lock(mutex_);
  const auto has_work = [this] { return stopping_ || !waiting_.empty(); };
  while (true) {
    if (counted_.empty())
      wake_.wait(lock, [&] { return has_work() || !counted_.empty(); });
    else
      wake_.wait_until(lock, counted_until_, has_work);
    if (stopping_ || std::chrono::steady_clock::now() >= counted_until_) sum_up();
    if (waiting_.empty() && !stopping_) continue;
    if (waiting_.empty()) return;
    const auto batch = std::exchange(waiting_, {});
    lock.unlock();
    std::string lines;
    for (const auto& one : batch) lines += audit_line_text(one);
    static_cast<void>(append(lines)); // it reports a failure in the node's log, and no caller waits for it
    lock.lock();
  }
}

} // namespace burrow
