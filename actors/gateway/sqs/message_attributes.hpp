// Attributes of messages: what may be sent, their digests, and how they are kept beside a message so that the native
// API shows them (proto/api/sqs.md sections 5.1 and 5.2).
#pragma once

#include "actors/gateway/sqs/input.hpp"
#include "cluster/queue/types/message.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::sqs {

/// MD5, which all clients check. Keeps its context, which costs more than the digest of a small message; one a thread.
class digester {
 public:
  digester();
  ~digester();
  digester(const digester&) = delete;
  digester& operator=(const digester&) = delete;

  /// Lower-case hexadecimal digits.
  [[nodiscard]] std::string of(std::string_view bytes) const;
  /// Of attributes in the order of their names.
  [[nodiscard]] std::string of(const std::vector<typed_value>& attributes) const;

 private:
  struct context;
  std::unique_ptr<context> made_;
};

/// Whether it consists of characters that a body may have.
[[nodiscard]] bool is_text(std::string_view body);

/// What is wrong with the attributes of a message; empty: nothing. They are put in the order of their names.
[[nodiscard]] std::string put_in_order(std::vector<typed_value>& attributes);
/// The one system attribute that may be sent: AWSTraceHeader.
[[nodiscard]] std::string check_system(const std::vector<typed_value>& attributes);
/// What they add to the size of a message.
[[nodiscard]] std::size_t size_of(const std::vector<typed_value>& attributes);

/// Stores the attributes and the trace header in `to.meta`: each under its own name if the native rules allow it, and
/// the others together under one name. The largest go into a trailer (cluster/queue/types/message.hpp) until the rest
/// fits. Returns the trailer, which the caller appends to the body.
[[nodiscard]] std::string keep(const entry& from, queue::message_attributes& to);

/// What a message was sent with, by whichever API.
struct kept_attributes {
  std::vector<typed_value> sent; ///< in the order of their names
  std::string trace_header;
};
/// `stored` is the body with its trailer.
[[nodiscard]] kept_attributes attributes_of(const queue::message_attributes& from, std::string_view stored);
/// Those that a receive asks for: names, `All`, `*`, `.*`, `NAME.*`.
void keep_wanted(std::vector<typed_value>& attributes, const std::vector<std::string>& wanted);

} // namespace burrow::sqs
