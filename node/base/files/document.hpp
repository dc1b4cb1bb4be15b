// Parses a JSON or YAML file that a person wrote, after actors/common/text_file.hpp has decoded it. A key that occurs
// twice in one object is an error, because a parser would silently drop one of the values. No I/O.
#pragma once

#include "cluster/base/result.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace burrow {

struct document {
  nlohmann::ordered_json root;
  /// Where the values of the two outermost levels start, by a path such as `/queues/0`.
  std::map<std::string, std::int64_t> lines;
};

/// JSON that may have comments (`//`, `/* */` and `#`) and trailing commas. Error: invalid_parameter, with a position.
[[nodiscard]] result<document> parse_json_document(std::string_view text);

/// JSON as above if the text starts like a JSON object, and otherwise YAML. Every YAML scalar except null becomes a
/// string, so that `1.10` and `no` stay as they were written; the caller knows the types, and converts.
[[nodiscard]] result<document> parse_document(std::string_view text);

} // namespace burrow
