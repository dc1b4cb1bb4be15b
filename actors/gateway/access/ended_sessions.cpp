#include "actors/gateway/access/ended_sessions.hpp"

#include "actors/text/base64.hpp"
#include "actors/gateway/access/gate.hpp"

#include <algorithm>
#include <charconv>

namespace burrow {
namespace {

/// Entries are stored and exchanged, so a long id is replaced by its digest.
std::string session_entry_key(const std::string& id) {
  constexpr std::size_t plain_bytes_max = 28, digest_bytes = 18;
  if (id.size() <= plain_bytes_max) return id;
  const auto digest = hash_of_secret(id);
  std::string out = "#";
  base64url_append(out, {reinterpret_cast<const char*>(digest.data()), digest_bytes});
  return out;
}

std::string session_entry_line(std::int64_t until_s, std::uint32_t serial, std::string_view key) {
  return (std::to_string(until_s) + ' ' + std::to_string(serial) + ' ').append(key).append("\n");
}

/// Removes a number and the space after it from the start of `line`.
template <class Number>
bool take_entry_number(std::string_view& line, Number& out) {
  const auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), out);
  line.remove_prefix(static_cast<std::size_t>(end - line.data()));
  if (error != std::errc{} || !line.starts_with(' ')) return false;
  line.remove_prefix(1);
  return true;
}

} // namespace

/// add() keeps an entry with serial 0 in the first position.
bool ended_sessions::covers(const std::set<entry>& ended, entry which) {
  if (ended.empty()) return false;
  const auto [until_s, serial] = *ended.begin();
  return (serial == 0 && which.first <= until_s) || ended.contains(which);
}

bool ended_sessions::contains(const session& which) const {
  const auto key = session_entry_key(which.id);
  const std::lock_guard lock{mutex_};
  const auto found = by_key_.find(key);
  return found != by_key_.end() && covers(found->second, {which.until.ms / 1000, which.serial});
}

std::string ended_sessions::entry_of(const session& which) {
  return session_entry_line(which.until.ms / 1000, which.serial, session_entry_key(which.id));
}

bool ended_sessions::add(std::string_view key, entry which) {
  auto& ended = by_key_[std::string{key}];
  if (covers(ended, which)) return false;
  const auto end_all_until = [&](std::int64_t until_s) {
    std::erase_if(ended, [&](const entry& one) { return one.first <= until_s; });
    ended.emplace(until_s, 0);
  };
  if (which.second == 0)
    end_all_until(which.first);
  else
    ended.insert(which);
  if (ended.size() > per_key_max) end_all_until(std::next(ended.begin())->first);
  return true;
}

bool ended_sessions::merge(std::string_view entries, instant now) {
  const auto now_s = now.ms / 1000;
  const std::lock_guard lock{mutex_};
  for (auto& of_key : by_key_) std::erase_if(of_key.second, [&](const entry& one) { return one.first <= now_s; });
  std::erase_if(by_key_, [](const auto& of_key) { return of_key.second.empty(); });
  bool added = false;
  for (auto end = entries.find('\n'); end != std::string_view::npos; end = entries.find('\n')) {
    auto line = entries.substr(0, end);
    entries.remove_prefix(end + 1);
    entry one;
    const bool valid = take_entry_number(line, one.first) && take_entry_number(line, one.second) && !line.empty();
    if (valid && one.first > now_s && add(line, one)) added = true;
  }
  return added;
}

std::string ended_sessions::entries() const {
  const std::lock_guard lock{mutex_};
  std::string out;
  for (const auto& [key, ended] : by_key_)
    for (const auto& [until_s, serial] : ended) out += session_entry_line(until_s, serial, key);
  return out;
}

} // namespace burrow
