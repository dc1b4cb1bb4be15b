// The input of filters (filter_set.hpp), which each dialect derives from its own kind of attributes.
#pragma once

#include <cstdint>
#include <string>

namespace burrow {

/// An attribute of a message as filters see it.
struct filter_attribute {
  enum class value_type : std::uint8_t { string, number, json_array, binary };
  std::string name;
  value_type type = value_type::string;
  std::string value{}; ///< not needed if it is binary
};

} // namespace burrow
