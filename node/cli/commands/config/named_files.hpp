// Opens the files that a node's settings name, with the functions that the node itself uses. Sends no request.
#pragma once

#include "node/base/settings/settings.hpp"

#include <string>
#include <vector>

namespace burrow {

struct file_findings {
  std::vector<std::string> errors;
  std::vector<std::string> warnings; ///< about files of another machine, and those that are read only for a backup
};

[[nodiscard]] file_findings check_named_files(const settings& config);

} // namespace burrow
