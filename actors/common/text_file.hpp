// The one reader for text files that users supply. A file is UTF-8, unless its byte-order mark says UTF-16 or UTF-32.
// The result is UTF-8 whose lines end with \n. Message bodies never pass through it.
//
// Bytes that are not valid UTF-8, such as Windows-1252, are kept, because they may be in a comment or a path. A parser
// that needs Unicode refuses them with their position; nothing guesses a code page.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/base/utf8.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace burrow {

/// Both start at 1. Columns count characters.
struct text_position {
  std::int64_t line = 1, column = 1;

  void advance(char byte) {
    if (byte == '\n')
      *this = {line + 1, 1};
    else if (!continues_character(byte))
      ++column;
  }
  void advance(std::string_view text) {
    for (const char byte : text) advance(byte);
  }
  /// An invalid_parameter of the form `line 3, column 7: reason`.
  [[nodiscard]] error error_here(std::string_view reason) const;
};

/// Decodes a text that arrives in pieces, which may end anywhere.
class text_decoder {
 public:
  /// Appends to `out`. An empty piece ends the text. Error: invalid_parameter.
  [[nodiscard]] result<void> decode(std::string_view piece, std::string& out);

 private:
  [[nodiscard]] result<void> read_mark();
  void append(std::string_view utf8, std::string& out);

  std::string undecoded_;
  std::size_t unit_bytes_ = 0; ///< 0 until the encoding is known
  bool is_big_endian_ = false, follows_carriage_return_ = false;
};

/// Reads a file of any size from its current offset. It does not own the descriptor.
class text_stream {
 public:
  explicit text_stream(int file)
      : file_(file) {}

  /// The next piece, valid until the next call; empty at the end. Errors: io_failed, invalid_parameter.
  [[nodiscard]] result<std::string_view> next();
  [[nodiscard]] std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  int file_;
  text_decoder decoder_;
  std::string bytes_, text_;
  std::uint64_t bytes_read_ = 0;
  bool is_at_end_ = false;
};

/// Error: invalid_parameter.
[[nodiscard]] result<std::string> decode_text(std::string_view bytes);
/// A whole file of at most 256 MiB. Errors name the file: io_failed, invalid_parameter, too_large.
[[nodiscard]] result<std::string> read_text_file(const std::string& path);
/// The same, but the path `-` is standard input.
[[nodiscard]] result<std::string> read_text_input(const std::string& path);

/// Replaces no-break and other wide spaces by plain ones, and removes characters that have no width.
[[nodiscard]] std::string plain_spaces(std::string_view text);

} // namespace burrow
