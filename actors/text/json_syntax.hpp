// What readers of JSON from outside share: they skip a UTF-8 byte-order mark, and they say where a syntax error is.
#pragma once

#include "actors/common/text_file.hpp"

#include <string>
#include <string_view>

namespace burrow {

/// Windows editors and PowerShell start UTF-8 files with it. RFC 8259 allows a parser to ignore it.
inline constexpr std::string_view utf8_bom = "\xEF\xBB\xBF";

[[nodiscard]] constexpr std::string_view without_bom(std::string_view text) {
  return text.starts_with(utf8_bom) ? text.substr(utf8_bom.size()) : text;
}

/// Error: invalid_parameter, with the position of the first invalid byte. `start` is that of `text` in its file.
[[nodiscard]] result<void> check_utf8(std::string_view text, text_position start = {});

/// A sentence with the line and column of the first error in `text`, or the name of its wrong encoding. Lines and
/// columns start at 1, and columns count characters. Empty if `text` is valid JSON, or is nested too deeply to tell.
/// `start` is the position of `text` in its file.
[[nodiscard]] std::string json_syntax_error(std::string_view text, text_position start = {});

/// `message`, followed by json_syntax_error() if there is one.
[[nodiscard]] std::string with_syntax_error(std::string message, std::string_view text);

} // namespace burrow
