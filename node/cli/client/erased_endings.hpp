// Tells the user when a change of a queue's settings erases the endings that it keeps.
#pragma once

#include "node/cli/client/optional_reads.hpp"

namespace burrow {

/// Whether the patch names a setting that limits endings.
[[nodiscard]] bool names_ending_limit(const cli_json& patch);
/// A warning, or an empty string if no ending is lost. Call it before the change. `before` and `after` are complete
/// settings, in which an absent one has its default. It sends a request only if a limit falls.
[[nodiscard]] std::string erased_endings_warning(optional_reads& reads, const named_queue& target,
                                                 const cli_json& before, const cli_json& after);
/// The number of endings in a response of ~stats.
[[nodiscard]] std::uint64_t ending_count(const cli_json& stats);

} // namespace burrow
