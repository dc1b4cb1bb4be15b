// operator.key in the data directory: whoever may read it administrates this node from this machine. A new one is made
// at each start; it is in no shard, no backup and no other node.
#pragma once

#include "cluster/base/result.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow {

inline constexpr const char* operator_key_file = "operator.key";

/// A key on a file, and the address that it is for; empty: the file says of none.
struct key_on_file {
  std::string endpoint, token;
};
[[nodiscard]] std::string text_of_key(const key_on_file& key);
/// `token = brw_...` and `endpoint = URL`, or a token alone, with quotes and comments as in a settings file. Nothing if
/// there is none. A Keystone token may take the place of the key.
[[nodiscard]] std::optional<key_on_file> read_key(std::string_view text);

} // namespace burrow
