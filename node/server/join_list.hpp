// Matches a node's `cluster` address with its entry in `join`. One may be a host name where the other is an address.
#pragma once

#include "actors/transport/host_cache.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace burrow {

class join_list {
 public:
  explicit join_list(std::vector<std::string> entries)
      : entries_(std::move(entries)) {}

  /// The entry that equals `address` or resolves to the same endpoint, as far as the names are resolved yet.
  [[nodiscard]] std::optional<std::string> entry_of(const std::string& address);
  /// The same for this node's own address. If names are involved, it waits up to own_name_patience for a match.
  [[nodiscard]] std::optional<std::string> await_own_entry(const std::string& address);

 private:
  std::vector<std::string> entries_;
  transport::host_cache hosts_;
};

} // namespace burrow
