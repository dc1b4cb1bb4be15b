// Parses a JSON or YAML file that a person wrote, after actors/common/text_file.hpp has decoded it. A key that occurs
// twice in one object is an error, because a parser would silently drop one of the values. No I/O.
#pragma once

#include "cluster/base/result.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

struct document {
  nlohmann::ordered_json root;
  /// Where the values of the outermost levels start, by a path such as `/queues/0`.
  std::map<std::string, std::int64_t> lines;

  /// The line of this value, or else of the nearest one that contains it.
  [[nodiscard]] std::int64_t line_of(std::string path) const;
};

/// JSON that may have comments (`//`, `/* */` and `#`) and trailing commas. Error: invalid_parameter, with a position.
[[nodiscard]] result<document> parse_json_document(std::string_view text);

/// Whether a field holds JSON of any shape. `parent` is the key of its object, or of the list that has the object.
using json_field_test = bool (*)(std::string_view parent, std::string_view key);

/// JSON as above if the text starts like a JSON object or is a JSON list, and otherwise the YAML documents that are not
/// empty. Every YAML scalar except null becomes a string, so that `1.10` and `no` stay as they were written; the caller
/// knows the types, and converts. Only within a mapping or list in a field that `holds_json` do numbers and booleans
/// keep their types. Such a field without a value is an empty string. In both formats, an integer in such a field that
/// exceeds 64 bits becomes a binary value with its digits.
[[nodiscard]] result<std::vector<document>> parse_documents(std::string_view text, json_field_test holds_json);

/// Both take a field that `holds_json`. The text equals that of dump(), except that large integers keep their digits.
[[nodiscard]] bool has_large_integer(const nlohmann::ordered_json& value);
[[nodiscard]] std::string exact_json_text(const nlohmann::ordered_json& value);

} // namespace burrow
