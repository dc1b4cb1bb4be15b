#include "actors/text/json_limits.hpp"

#include "actors/text/json_plain.hpp"

#include <vector>

namespace burrow {
namespace {

/// The position after the closing quote of the string whose contents start at `at`, or `end`.
const char* after_json_string(const char* at, const char* end) {
  while ((at = skip_json_text(at, end)) != end) {
    const char c = *at++;
    if (c == '"') break;
    if (c == '\\' && at != end) ++at;
  }
  return at;
}

} // namespace

json_excess find_json_excess(std::string_view text, const json_limits& most) {
  const auto checked = text.substr(0, most.bytes);
  std::vector<std::size_t> fields; // of each open array or object
  std::size_t values = 0;
  const char* const end = checked.data() + checked.size();
  for (const char* at = checked.data(); at != end;) {
    switch (*at++) {
    case '"': at = after_json_string(at, end); break;
    case '[':
    case '{':
      if (fields.size() == most.levels) return json_excess::too_deep;
      fields.push_back(0);
      [[fallthrough]];
    case ',':
      if (++values > most.values) return json_excess::too_large;
      break;
    case ':':
      if (!fields.empty() && ++fields.back() > most.fields) return json_excess::too_large;
      break;
    case ']':
    case '}':
      if (!fields.empty()) fields.pop_back();
      break;
    default: break;
    }
  }
  return checked.size() < text.size() ? json_excess::too_large : json_excess::none;
}

} // namespace burrow
