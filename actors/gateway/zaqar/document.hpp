// Reads the JSON of requests without building a tree, so that message bodies and metadata keep their bytes.
#pragma once

#include "actors/gateway/zaqar/response.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow::zaqar {

/// The fields of an object. The values are JSON text, and views into the text that was read.
struct json_fields {
  std::vector<std::pair<std::string, std::string_view>> all;
  /// The last field of that name; empty if there is none.
  [[nodiscard]] std::string_view operator[](std::string_view name) const;
};

// Each returns nothing if `json` is not one value of its type.
[[nodiscard]] std::optional<json_fields> as_object(std::string_view json);
[[nodiscard]] std::optional<std::vector<std::string_view>> as_array(std::string_view json);
[[nodiscard]] std::optional<std::int64_t> as_integer(std::string_view json);
/// `json` must be empty or a valid value.
[[nodiscard]] std::optional<std::string> as_string(std::string_view json);

// The whole body of a request, which must be UTF-8 and have no integer beyond 64 bits.
[[nodiscard]] checked<json_fields> read_object(std::string_view body);
[[nodiscard]] checked<std::vector<std::string_view>> read_array(std::string_view body);

/// Both ends are allowed.
struct integer_range {
  std::int64_t low, high;
};
/// Refuses `json` unless it is an integer in the range. `name` is for the error.
[[nodiscard]] checked<std::int64_t> read_integer(std::string_view name, std::string_view json, integer_range range);

/// The non-empty parts of a comma-separated list, without surrounding spaces.
[[nodiscard]] std::vector<std::string_view> split_list(std::string_view text, char separator = ',');

} // namespace burrow::zaqar
