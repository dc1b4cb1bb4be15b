// The lines of a settings file: `[section]`, `name = value`, comments. Knows how people write them, not what they mean.
#pragma once

#include "cluster/base/result.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

struct setting_line {
  std::size_t number = 0;
  std::string key;     ///< in small letters, with its section
  std::string raw;     ///< all that stands behind the equals sign
  std::string mistake; ///< why this line is none; key and raw are empty then
  std::string name{};  ///< the key without its section
};

/// Those of a file read by read_text_file() that hold a setting or a mistake.
[[nodiscard]] std::vector<setting_line> setting_lines(std::string_view text);

/// What a `#` without quotes around it is in a value.
enum class hash_sign {
  comment, ///< nothing that could be meant has one
  text,    ///< the value is a sentence, and has all that stands there
  either,  ///< a comment with spaces around it, text inside a word; between the two nobody can tell, which is an error
};

/// The value without quotes, comment and spaces around it. Errors: config_invalid, saying what is not clear.
[[nodiscard]] result<std::string> setting_value(std::string_view raw, hash_sign hash);
/// The same as version 0.1.0 read it: cut at any `#`, with its quotes.
[[nodiscard]] std::string released_value(std::string_view raw);

} // namespace burrow
