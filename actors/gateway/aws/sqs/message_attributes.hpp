// What SQS adds to the attributes of typed_attributes.hpp: its own limits, digests, and the choice of a receive.
#pragma once

#include "actors/gateway/api/http.hpp"
#include "actors/gateway/aws/common/input.hpp"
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

using aws::attributes_of;
using aws::is_text;
using aws::size_of;

/// What is wrong with the attributes of a message; empty: nothing. They are put in the order of their names.
[[nodiscard]] std::string put_in_order(std::vector<typed_value>& attributes);
/// X-Amzn-Trace-Id as a system attribute. Nothing if it is absent or cannot be stored: tracing must not fail a send.
[[nodiscard]] std::optional<typed_value> trace_header_of(const http_request& http);
/// The one system attribute that may be sent: AWSTraceHeader.
[[nodiscard]] std::string check_system(const std::vector<typed_value>& attributes);

/// aws::store_attributes() for an entry. Its own AWSTraceHeader takes precedence over `trace`.
[[nodiscard]] std::string keep(const entry& from, queue::message_attributes& to, const typed_value* trace = nullptr);

/// Those that a receive asks for: names, `All`, `*`, `.*`, `NAME.*`.
void keep_wanted(std::vector<typed_value>& attributes, const std::vector<std::string>& wanted);

} // namespace burrow::sqs
