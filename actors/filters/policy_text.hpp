// What dialects and tools need to know about the text of a filter policy. README.md has the language.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/queue/types/topic.hpp"

#include <string_view>

namespace burrow::filters {

/// Whether the text is empty or an empty object. Such a policy is stored as no filter.
[[nodiscard]] bool is_empty_policy(std::string_view text);
/// Error: invalid_parameter, with the reason in the words of Amazon SNS. An empty policy is valid.
[[nodiscard]] result<void> check_policy(std::string_view text, queue::filter_scope scope);

} // namespace burrow::filters
