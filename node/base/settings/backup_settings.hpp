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
  if (is_bucket && s.backup_s3_config.empty()) return {{"backup.to", "requires backup.s3_config for an s3:// target"}};
  return {};
}

} // namespace burrow
