// Estimates a response from the result that it will show, so that one without room need not be built.
#pragma once

#include "actors/common/operation.hpp"

namespace burrow {

/// What a message usually takes in a response, apart from its body.
inline constexpr std::size_t listed_message_bytes = 512;

/// Counts only the results that can be large: messages and jobs.
[[nodiscard]] std::size_t expected_response_bytes(const operation_result& outcome);

} // namespace burrow
