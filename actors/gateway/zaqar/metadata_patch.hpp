// The JSON Patch of a queue's metadata (proto/api/zaqar.md section 3).
#pragma once

#include "actors/gateway/zaqar/metadata.hpp"

#include <vector>

namespace burrow::zaqar {

struct patch_operation {
  enum class kind : std::uint8_t { add, replace, remove };
  kind what = kind::add;
  std::string key;
  std::string value; ///< compact JSON
};
using metadata_patch = std::vector<patch_operation>;

[[nodiscard]] checked<metadata_patch> read_patch(std::string_view body);
/// Refuses with 409 if it replaces or removes a key that does not exist. The result is not validated.
[[nodiscard]] checked<metadata> patched(metadata current, const metadata_patch& patch);

} // namespace burrow::zaqar
