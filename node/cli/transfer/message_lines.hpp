// The JSON Lines of `burrow queue export`. A line is an entry of POST ~messages, so an import sends it as it is. No
// I/O.
#pragma once

#include "cluster/base/result.hpp"
#include "node/cli/http_client.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace burrow {

/// The line for a message of a list with detail=full, without the newline.
[[nodiscard]] std::string message_line(nlohmann::ordered_json message);

/// Why this is not a line of a message; empty if it is one. The node checks the values.
[[nodiscard]] std::string message_line_mistake(std::string_view line);

/// The line with the producer and sequence that make a repeated import harmless. The line must have no mistake.
[[nodiscard]] std::string batch_entry_of(std::string_view line, const std::string& producer, std::uint64_t sequence);

/// A request for a message that is too large for a batch.
struct raw_insert {
  std::string method, target, body; ///< the target follows the queue's path
  http_client::fields fields;
};
/// Error: invalid_parameter.
[[nodiscard]] result<raw_insert> raw_insert_of(std::string_view line, const std::string& producer,
                                               std::uint64_t sequence);

} // namespace burrow
