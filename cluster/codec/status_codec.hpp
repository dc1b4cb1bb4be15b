// What nodes show each other of themselves for an operator: proto/status.proto. The text stays text, which
// administration makes and reads.
#pragma once

#include "cluster/base/limits.hpp"
#include "cluster/base/result.hpp"
#include "cluster/base/time.hpp"

#include <string>
#include <string_view>
#include <variant>

namespace burrow::codec {

/// Version 0.1.0 drops a question of more than 64 bytes, so those that it has to answer must stay within that.
inline constexpr std::size_t status_what_max = 16 * limits::kib;
/// Leaves room in an order for what is around the text.
inline constexpr std::size_t status_text_max = limits::control_order_bytes_max - limits::kib;

struct status_question {
  std::uint64_t number = 0; ///< the asker's
  std::string what;         ///< at most status_what_max bytes
  bool operator==(const status_question&) const = default;
};
struct status_answer {
  std::uint64_t number = 0;
  instant heard, said; ///< by the answering node's wall clock
  std::string text;    ///< at most status_text_max bytes; empty: it could not say
  bool operator==(const status_answer&) const = default;
};
using status_message = std::variant<status_question, status_answer>;

[[nodiscard]] std::string encode_status(const status_message& m);
/// Errors: malformed, too_large.
[[nodiscard]] result<status_message> decode_status(std::string_view bytes);

} // namespace burrow::codec
