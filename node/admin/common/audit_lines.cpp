#include "node/admin/common/audit_lines.hpp"

#include "actors/text/json_document.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/base/files/audit.hpp"
#include "node/base/text.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

constexpr int rotated_files_max = 9;
/// Most requests want only the newest entries, so the first attempt reads little.
constexpr std::size_t first_read_bytes = std::size_t{1} << 20;

/// The end of a file; empty if there is none.
std::string end_of(const std::string& path, std::size_t bytes_max) {
  std::ifstream in(path, std::ios::binary | std::ios::ate);
  if (!in) return {};
  const auto size = static_cast<std::size_t>(std::max<std::streamoff>(0, in.tellg()));
  const auto count = std::min(size, bytes_max);
  std::string out(count, '\0');
  in.seekg(static_cast<std::streamoff>(size - count));
  in.read(out.data(), static_cast<std::streamsize>(count));
  out.resize(static_cast<std::size_t>(in.gcount()));
  return out;
}

/// The archived files and those that logrotate has renamed, newest first. Both can be in use at once.
std::vector<std::string> older_audit_files(const std::string& directory) {
  auto paths = archived_audit_files(directory);
  for (int number = 1; number <= rotated_files_max; ++number)
    paths.push_back(directory + '/' + audit_file + '.' + std::to_string(number));
  std::multimap<std::string, std::string, std::greater<>> by_first_time;
  for (auto& path : paths) {
    std::string start = R"({"time":"YYYY-MM-DDThh:mm:ssZ")";
    if (std::ifstream(path).read(start.data(), std::ssize(start))) by_first_time.emplace(start, std::move(path));
  }
  paths.clear();
  for (const auto& entry : by_first_time) paths.push_back(entry.second);
  return paths;
}

/// The end of the log, continued in the rotated files.
std::string end_of_audit_log(const std::string& directory, std::size_t bytes_max) {
  constexpr int attempts_max = 3;
  std::string text;
  auto older = older_audit_files(directory);
  // A rotation between the listing and the read would hide the newest entries.
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    text = end_of(directory + '/' + audit_file, bytes_max);
    const auto before = std::exchange(older, older_audit_files(directory));
    if (before == older) break;
  }
  for (const auto& path : older)
    if (text.size() < bytes_max) text.insert(0, end_of(path, bytes_max - text.size()) + '\n');
  return text;
}

/// What every line has by its name, the rest as facts.
json entry_of(const json& line) {
  const auto text = [&](const char* name) {
    return line.contains(name) && line[name].is_string() ? line[name] : json("");
  };
  json out{{"at", text("time")},
           {"event", text("event")},
           {"who", text("who")},
           {"outcome", text("outcome")},
           {"request_id", text("request_id")}};
  json facts = json::object();
  for (const auto& [name, value] : line.items())
    if (name != "time" && !out.contains(name))
      facts[name] = value.is_string() ? value.get<std::string>() : value.dump();
  out["facts"] = std::move(facts);
  return out;
}

/// Avoids parsing the lines that earlier pages have returned. False if the line does not begin with its time.
bool is_later(std::string_view line, std::string_view time) {
  constexpr std::string_view start = R"({"time":")";
  return line.starts_with(start) && line.substr(start.size(), time.size()) > time;
}

} // namespace

json audit_entries(std::string_view text, const audit_choice& what) {
  json out = json::array();
  const auto about = lower_case(what.about);
  auto skip = what.skip;
  while (!text.empty() && out.size() < what.limit) {
    if (text.back() == '\n') text.remove_suffix(1);
    const auto begin = text.rfind('\n');
    const auto line = begin == text.npos ? text : text.substr(begin + 1);
    text = begin == text.npos ? std::string_view{} : text.substr(0, begin + 1);
    if (!what.until.empty() && is_later(line, what.until)) continue;
    if (!about.empty() && lower_case(line).find(about) == std::string::npos) continue;
    const auto read = parse_json(line);
    if (!read.is_object() || !read.contains("time") || !read["time"].is_string()) continue;
    // In one form, so the order of the texts is that of the times; they only go on.
    const auto& time = read["time"].get_ref<const std::string&>();
    if (!what.since.empty() && time < what.since) break;
    if (!what.until.empty() && time > what.until) continue;
    if (time == what.until && skip > 0) {
      --skip;
      continue;
    }
    out.push_back(entry_of(read));
  }
  return out;
}

std::variant<audit_choice, problem> parse_audit_choice(std::string_view query) {
  audit_choice what{query_value(query, "since"), query_value(query, "about"), 100};
  const auto limit = query_value(query, "limit");
  const auto count = limit.empty() ? std::uint64_t{100} : parse_number(limit).value_or(0);
  if (count == 0 || count > audit_lines_max)
    return problem{problem_type::malformed, "limit must be between 1 and 1000.", {}};
  const bool is_time = what.since.size() >= 20 && what.since[10] == 'T' && what.since.back() == 'Z';
  if (!what.since.empty() && !is_time)
    return problem{problem_type::malformed, "since must be a UTC time such as 2026-01-31T12:00:00Z.", {}};
  if (is_time) what.since = what.since.substr(0, 19) + 'Z'; // lines have whole seconds
  what.limit = count;
  return what;
}

json read_audit_entries(const std::string& directory, const audit_choice& what) {
  const auto newest = end_of_audit_log(directory, first_read_bytes);
  auto out = audit_entries(newest, what);
  if (out.size() == what.limit || newest.size() < first_read_bytes) return out;
  return audit_entries(end_of_audit_log(directory, audit_read_bytes_max), what);
}

bool is_audit_log_truncated(const std::string& directory) {
  auto paths = older_audit_files(directory);
  paths.push_back(directory + '/' + audit_file);
  std::uintmax_t total = 0;
  for (const auto& path : paths) {
    std::error_code failure;
    const auto size = std::filesystem::file_size(path, failure);
    if (!failure) total += size;
  }
  return total > audit_read_bytes_max;
}

} // namespace burrow
