// The typed message attributes of SQS and SNS, and how they are stored beside a message so that the native API shows
// them (proto/api/sqs.md sections 5.1 and 5.2).
#pragma once

#include "cluster/queue/types/message.hpp"
#include "cluster/routing/topics/filter_attribute.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace burrow::aws {

/// Of a message that is published to a topic. SQS allows fewer.
inline constexpr std::size_t stored_attributes_max = 100;
/// Of one message that is sent through SQS.
inline constexpr std::size_t sent_attributes_max = 10;
/// The trace header does not count against the message size, so it needs a limit of its own.
inline constexpr std::size_t trace_header_bytes_max = 32 * limits::kib;

/// A message attribute.
struct typed_value {
  std::string name;
  std::string type;                         ///< whole, with its label
  std::string value;                        ///< text, or bytes
  bool has_text = false, has_bytes = false; ///< which of the two the request gave
  bool operator==(const typed_value&) const = default;
};

/// Whether it consists of characters that XML, and therefore an SQS body, may have.
[[nodiscard]] bool is_text(std::string_view body);

/// SNS also allows its own names, which begin with `AWS.SNS.`, and the label of a type may end in a dot.
enum class attribute_rules : std::uint8_t { sqs, sns };

/// Sorts the attributes by name. Returns what is wrong with one of them, or an empty text.
[[nodiscard]] std::string check_and_sort(std::vector<typed_value>& attributes, attribute_rules rules);
/// What they add to the size of a message.
[[nodiscard]] std::size_t size_of(const std::vector<typed_value>& attributes);

/// Stores the attributes and the trace header, which may be null, in `to.meta`: each under its own name if the native
/// rules allow it, and the others together under one name. The largest go into a trailer
/// (cluster/queue/types/message.hpp) until the rest fits. Returns the trailer, which the caller appends to the body.
[[nodiscard]] std::string store_attributes(const std::vector<typed_value>& attributes, const typed_value* trace,
                                           queue::message_attributes& to);

/// What a message was sent with, by whichever API.
struct kept_attributes {
  std::vector<typed_value> sent; ///< in the order of their names
  std::string trace_header;
};
/// `stored` is the body with its trailer.
[[nodiscard]] kept_attributes attributes_of(const queue::message_attributes& from, std::string_view stored);

/// The attributes as the filters of a topic see them.
[[nodiscard]] std::vector<filter_attribute> for_filters(const std::vector<typed_value>& attributes);

} // namespace burrow::aws
