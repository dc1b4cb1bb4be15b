// The values of settings as people write them, in arguments and in the file of `burrow apply` alike.
#pragma once

#include "cluster/queue/types/settings_table.hpp"
#include "node/cli/client/response.hpp"

namespace burrow {

/// Replaces text by the number or boolean that it stands for. YAML has only text, and numbers can have units.
/// Returns the mistake, or an empty string.
[[nodiscard]] std::string convert_text(cli_json& value, queue::setting_type type);
/// `path` names a value within nested objects, such as `paused.take`. It may be absent.
[[nodiscard]] std::string convert_at(cli_json& object, std::string_view path, queue::setting_type type);
/// Converts every setting of a queue that it can, and returns the first mistake.
std::string convert_queue_settings(cli_json& settings);

} // namespace burrow
