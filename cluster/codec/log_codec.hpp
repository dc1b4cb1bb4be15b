// The disk format of the commands in a log entry (proto/log.proto); log_records.hpp has the entry around them.
// The decoder refuses whatever is malformed or over a limit.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/queue/types/command.hpp"
#include "cluster/raft/types.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::codec {

/// What a log entry carries besides its bodies: the commands, and the leader's shard time when it proposed them.
struct logged_command {
  instant now;
  queue::entry_command what;
  clock_offsets offsets{};
  bool operator==(const logged_command&) const = default;
};

/// Whether a command is within the bounds that decoders insist on. To be asked before anything is logged: what a
/// decoder refuses later is a damaged shard. Errors: too_large, invalid_parameter.
[[nodiscard]] result<void> check_limits(const queue::command& command);

/// Insert items carry their body's index only: its size and hash stand beside the command. A refused one has none.
[[nodiscard]] std::string encode_command(const logged_command& command);

/// `bodies` as the entry has them. Errors: malformed, too_large.
[[nodiscard]] result<logged_command> decode_command(std::string_view bytes, const std::vector<raft::body_part>& bodies);

} // namespace burrow::codec
