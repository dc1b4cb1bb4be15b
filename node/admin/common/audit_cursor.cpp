#include "node/admin/common/audit_cursor.hpp"

#include "actors/text/timestamp.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {

std::optional<audit_cursor> audit_cursor::parse(std::string_view text) {
  constexpr std::size_t time_length = std::string_view("2026-01-31T12:00:00Z").size();
  audit_cursor cursor;
  if (text.empty()) return cursor;
  if (text.find(',') != time_length || text[time_length - 1] != 'Z') return std::nullopt;
  cursor.time_ = text.substr(0, time_length);
  if (!parse_rfc3339(cursor.time_)) return std::nullopt;
  for (text.remove_prefix(time_length); !text.empty();) {
    const auto part = text.substr(1, text.find(',', 1) - 1);
    const auto colon = part.find(':');
    const auto count = parse_number(part.substr(0, colon));
    if (!count || colon == std::string_view::npos) return std::nullopt;
    cursor.counts_[std::string(part.substr(colon + 1))] = *count;
    text.remove_prefix(part.size() + 1);
  }
  return cursor;
}

std::string audit_cursor::text() const {
  std::string out = time_;
  for (const auto& [node, count] : counts_) out += fmt::format(",{}:{}", count, node);
  return out;
}

void audit_cursor::advance(const nlohmann::ordered_json& entries) {
  for (const auto& entry : entries) {
    const auto& time = entry.at("at").get_ref<const std::string&>();
    if (time != time_) counts_.clear();
    time_ = time;
    ++counts_[entry.value("node", "")];
  }
}

audit_choice audit_cursor::query_for(const std::string& node, audit_choice query) const {
  const auto count = counts_.find(node);
  query.until = time_;
  query.skip = count == counts_.end() ? 0 : count->second;
  return query;
}

} // namespace burrow
