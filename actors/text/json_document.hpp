// The only way to build a JSON document from outside text: admin requests, other nodes' replies, responses that the
// CLI reads, and files. Do not call nlohmann's parse() on such text: it limits neither depth nor size, and it takes
// quadratic time in the fields of an object.
#pragma once

#include "actors/text/json_limits.hpp"

#include <nlohmann/json.hpp>

namespace burrow {

/// For request bodies. The largest valid admin request is a key with 16 queue patterns.
inline constexpr json_limits json_request_limits{.bytes = 65'536, .values = 4096, .fields = 256};
/// For replies and files, which may hold long lists.
inline constexpr json_limits json_document_limits{.fields = 4096};

/// Returns a discarded value if `text` is not valid JSON or exceeds a limit.
[[nodiscard]] nlohmann::ordered_json parse_json(std::string_view text, const json_limits& most = json_document_limits);

} // namespace burrow
