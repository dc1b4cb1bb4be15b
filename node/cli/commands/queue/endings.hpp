// `burrow queue finished` and `queue erase`, and what other commands share with them.
#pragma once

#include "node/cli/commands/command.hpp"

namespace burrow {

/// For a command that needs keep_finished.
[[nodiscard]] cli_failure endings_not_kept(const named_queue& target);
/// Says on stderr that a purge leaves the queue's endings, if it has any. `stats` is a response of ~stats.
void note_endings_kept_by_purge(const cli_context& context, const cli_json& stats);
/// The same, but it reads the counters itself.
void note_endings_kept_by_purge(const cli_context& context, cli_client& client);
/// A line with the command that cancels a live job.
[[nodiscard]] std::string job_cancellation_advice(const named_queue& target, const std::string& id);

} // namespace burrow
