// Checks the settings of the `backup` section against each other.
#pragma once

#include "node/base/settings/settings.hpp"

namespace burrow {

/// The key of each invalid setting, and what is wrong with it.
[[nodiscard]] inline std::vector<std::pair<std::string_view, std::string>> backup_mistakes(const settings& s) {
  const bool is_bucket = s.backup_to.starts_with("s3://");
  if (s.backup_to.empty() && s.backup_every > 0) return {{"backup.every", "requires backup.to"}};
  if (!s.backup_to.empty() && !is_bucket && !s.backup_to.starts_with('/'))
    return {{"backup.to", "must be an absolute path or s3://BUCKET/PREFIX"}};
  if (s.backup_to.empty() && s.backup_max_age > 0) return {{"backup.max_age", "requires backup.to"}};
  return {};
}

} // namespace burrow
