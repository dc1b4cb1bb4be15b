// Characters that a terminal or a log viewer would obey instead of showing them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace burrow {

struct text_character {
  enum class kind : std::uint8_t {
    plain,
    control, ///< C0, DEL, C1, line and paragraph separators, and bidirectional embeddings, overrides and isolates
    invalid, ///< one byte that is not valid UTF-8
    partial, ///< the first byte of a sequence that the end of the text cuts short
  };
  kind what = kind::plain;
  std::size_t size = 1; ///< in bytes
  std::uint32_t code = 0;
};

/// `text` must not be empty.
[[nodiscard]] text_character first_character(std::string_view text);

/// Writes control characters as `\u001b`, which leaves the value of a JSON string unchanged, except for those in
/// `kept`. Bytes that are not UTF-8 remain, since they may be part of a file name, but 8-bit controls become `\x9b`.
[[nodiscard]] std::string escape_controls(std::string_view text, std::string_view kept = {});

/// The first `columns` characters, with dots for those that are not plain, and an ellipsis if more follow. Unlike
/// one_line() it masks no passwords, so it suits message bodies.
[[nodiscard]] std::string printable_prefix(std::string_view text, std::size_t columns);

/// The layout that multi-line output keeps.
inline constexpr std::string_view layout_characters = "\n\t";

/// Applies escape_controls() to output that arrives in pieces, which may end inside a character.
class control_filter {
 public:
  [[nodiscard]] std::string pass(std::string_view piece);

 private:
  // Trivially destructible: stdio flushes its streams after static objects are destroyed.
  std::array<char, 3> partial_{};
  std::size_t partial_size_ = 0;
};

} // namespace burrow
