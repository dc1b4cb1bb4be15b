// The dialect of OpenStack's Zaqar v2 API (proto/api/zaqar.md). README.md describes its parts.
#pragma once

#include "actors/gateway/api/dialect_description.hpp"

#include <memory>

namespace burrow::zaqar {

/// The entry for the list of dialects. `url_lifetime` limits pre-signed URLs; 0 means no limit.
[[nodiscard]] std::shared_ptr<const dialect_description> describe(duration url_lifetime = duration{0});

} // namespace burrow::zaqar
