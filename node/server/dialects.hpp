// The dialects that this program offers, configured from a node's settings.
#pragma once

#include "actors/gateway/api/dialect_description.hpp"
#include "node/base/settings/settings.hpp"

#include <memory>
#include <string>
#include <vector>

namespace burrow {

struct configured_dialect {
  std::shared_ptr<const dialect_description> description;
  std::string addresses; ///< of its listeners, as in the setting; empty turns it off
  std::string summary;   ///< follows the addresses in the banner of `burrow serve`
};

/// All dialects, including those that are turned off. The first is the default, which is always on.
[[nodiscard]] std::vector<configured_dialect> configured_dialects(const settings& s);

} // namespace burrow
