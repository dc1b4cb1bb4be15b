// For commands that compare the settings that a user wants with those that a node shows.
#pragma once

#include "cluster/queue/types/settings_table.hpp"

#include <algorithm>

namespace burrow {

/// Whether a node stores this value of a queue setting as unset.
template <class Json>
[[nodiscard]] bool is_unstored_default(std::string_view name, const Json& value) {
  const auto* const row = std::ranges::find(queue::setting_rows, name, &queue::setting_row::name);
  if (row == queue::setting_rows.end() || !row->unset_means.empty()) return false;
  if (row->version < queue::version_partitions || !row->is_scalar()) return false;
  return row->type == queue::setting_type::boolean ? value == (row->default_value != 0) : value == row->default_value;
}

} // namespace burrow
