// The field `dialect_data` of ~settings (native.md section 11.4): what other APIs store in a queue's settings. This API
// does not interpret it, but an export would be incomplete without it.
#pragma once

#include "actors/gateway/api/problem.hpp"
#include "cluster/queue/types/defaults.hpp"
#include "cluster/queue/types/settings.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow {

/// A JSON object, or an empty string if there is no such data. `server` has the defaults of the native API.
[[nodiscard]] std::string dialect_data_json(const queue::settings& own, const queue::defaults& server);

/// Adds the field to a change that replaces the settings, so that the queue's own properties are replaced too.
/// Error: invalid_settings.
[[nodiscard]] std::optional<problem> read_dialect_data(std::string_view text, queue::settings_change& change);

} // namespace burrow
