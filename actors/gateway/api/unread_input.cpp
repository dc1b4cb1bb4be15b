#include "actors/gateway/api/unread_input.hpp"

#include "actors/text/json_scan.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/base/utf8.hpp"

#include <array>
#include <string>

namespace burrow {
namespace {

constexpr std::size_t shown_part_bytes_max = 64;

/// The same for `match_hidden`, `match-hidden` and `matchHidden`. URL encoders write a list as `name[]` or `name[0]`.
std::string folded_parameter_name(std::string_view name) {
  std::string folded;
  for (const char c : name.substr(0, name.find('[')))
    if (c != '_' && c != '-') folded += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return folded;
}

/// Whether they differ at most by one added, missing or other character, or by a swap of two neighbours.
bool is_within_one_edit(std::string_view a, std::string_view b) {
  while (!a.empty() && !b.empty() && a.front() == b.front()) {
    a.remove_prefix(1);
    b.remove_prefix(1);
  }
  while (!a.empty() && !b.empty() && a.back() == b.back()) {
    a.remove_suffix(1);
    b.remove_suffix(1);
  }
  const bool is_swap = a.size() == 2 && b.size() == 2 && a[0] == b[1] && a[1] == b[0];
  return is_swap || (a.size() <= 1 && b.size() <= 1);
}

} // namespace

problem refused_part(request_part part, std::string_view name, std::string_view why) {
  constexpr std::array<const char*, 3> nouns = {"Parameter ", "Header ", "Field "}; // by request_part
  const std::string shown{utf8_is_valid(name) ? utf8_prefix(name, shown_part_bytes_max) : "?"};
  return {problem_type::invalid_parameter, nouns.at(static_cast<std::size_t>(part)) + shown + ' ' + std::string{why},
          json_object_with("parameter", shown)};
}

bool is_blank_body(std::string_view body) {
  constexpr std::string_view blank_null = "null";
  std::string text;
  for (const char c : body) {
    if (c != ' ' && c != '\t' && c != '\r' && c != '\n') text += c;
    if (text.size() > blank_null.size()) return false;
  }
  return text.empty() || text == "{}" || text == blank_null;
}

bool is_misspelling(std::string_view name, std::string_view known) {
  if (name.starts_with('_')) return false;
  const auto given = folded_parameter_name(name), meant = folded_parameter_name(known);
  // Too many words are one edit away from a name such as `id`.
  return meant.size() <= 2 ? given == meant || given == meant + 's' : is_within_one_edit(given, meant);
}

} // namespace burrow
