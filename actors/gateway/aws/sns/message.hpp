// Reads one message of Publish or PublishBatch, and checks what does not depend on the topic's settings
// (proto/api/sns.md section 4).
#pragma once

#include "actors/gateway/aws/sns/request.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace burrow::sns {

/// Its views refer to the request's parameters.
struct published_message {
  std::string_view id; ///< of a batch entry
  std::string_view text, subject, group, deduplication;
  std::vector<aws::typed_value> attributes; ///< in the order of their names
  bool is_structured = false;
  std::optional<refusal> failure; ///< in a batch, it fails only this entry

  [[nodiscard]] std::size_t size() const { return text.size() + aws::size_of(attributes); }
};

/// A refusal is one of the whole request. `position` counts the entries of a batch from 1, and is 0 for Publish.
[[nodiscard]] checked<published_message> read_published(const parameters& fields, bool is_fifo, std::size_t position);

} // namespace burrow::sns
