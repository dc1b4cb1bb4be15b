// Queue settings that could not take effect beside the others. The native API refuses a change that brings one, and
// `burrow apply` corrects it, because exports contain such values. Those that are already stored are accepted.
#pragma once

#include "cluster/queue/types/settings.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

struct idle_setting {
  std::string name;
  std::string why;                          ///< continues a sentence that starts with the name, and has the remedy
  std::optional<std::uint32_t> effective{}; ///< the value that would apply instead; none if the setting does nothing
};

/// Whether these values have a setting that depends on others. If not, new_idle_settings() finds nothing in them.
[[nodiscard]] bool has_dependent_setting(const queue::queue_rules& values);
/// Those of `next` that have another value in `stored`.
[[nodiscard]] std::vector<idle_setting> new_idle_settings(std::string_view queue_name, const queue::queue_rules& stored,
                                                          const queue::queue_rules& next);

} // namespace burrow
