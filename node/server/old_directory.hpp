// A data directory below queue::version_oldest_served, which this program reads but does not serve. A start raises its
// format, after which no earlier release opens it or connects to it.
//
// A member first waits while another one runs an earlier release. That only protects the way back, so the nodes need
// not agree on it: the data is safe in any order of starts, because Raft sees a refused node as one that is down.
#pragma once

#include "node/base/files/data_directory.hpp"

#include <functional>
#include <string>

namespace burrow {

/// The version that the directory gets if it is too old. Blocks while a member has to wait, and changes nothing.
/// `explain` gets the reason for the wait, and an empty one at its end.
/// Errors: config_invalid, corrupt, io_failed, unavailable (the process was asked to stop).
[[nodiscard]] result<std::uint16_t> await_old_members(const settings& with,
                                                      const std::function<void(std::string)>& explain);

/// Gives the directory this version, if it is too old. Errors: io_failed, sync_failed.
[[nodiscard]] result<void> raise_old_directory(const settings& with, data_directory& data, std::uint16_t version);

} // namespace burrow
