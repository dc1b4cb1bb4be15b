#include "actors/gateway/api/names.hpp"

#include "actors/text/json_scan.hpp"
#include "cluster/base/limits.hpp"

#include <algorithm>

namespace burrow {

std::string_view name_problem(std::string_view name) {
  if (name.empty()) return "A name must not be empty.";
  if (name.size() > limits::name_bytes_max) return "A name has at most 255 bytes.";
  if (name == "." || name == "..") return "A name must not be a dot segment.";
  if (name.front() == '~') return "Names that begin with ~ are reserved.";
  const auto bad = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F || c == '/'; };
  if (std::any_of(name.begin(), name.end(), bad)) return "A name has no slash and no control characters.";
  if (!utf8_is_valid(name)) return "A name must be valid UTF-8.";
  return {};
}

std::vector<std::string_view> path_segments(std::string_view path) {
  std::vector<std::string_view> out;
  out.reserve(5); // as many as the longest route has
  if (path.starts_with('/')) path.remove_prefix(1);
  for (;;) {
    const auto slash = path.find('/');
    out.push_back(path.substr(0, slash));
    if (slash == std::string_view::npos) return out;
    path.remove_prefix(slash + 1);
  }
}

} // namespace burrow
