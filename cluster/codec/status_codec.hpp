// The encoding of admin queries between nodes, and of their replies: proto/status.proto. A reply is opaque here.
#pragma once

#include "cluster/base/limits.hpp"
#include "cluster/base/result.hpp"
#include "cluster/base/time.hpp"
#include "cluster/codec/admin_query.hpp"
#include "cluster/codec/wire_limits.hpp"

#include <string>
#include <string_view>
#include <variant>

namespace burrow::codec {

/// Leaves room in an order for what is around the text.
inline constexpr std::size_t status_text_max = limits::control_order_bytes_max - limits::kib;

struct status_question {
  std::uint64_t number = 0; ///< the asker's
  admin_query query;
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
