// Questions about an operation or its result that dispatchers and queue actors share.
#pragma once

#include "cluster/routing/operation.hpp"

#include <span>

namespace burrow {

/// Whether it changes nothing, so that sending it twice does no harm.
[[nodiscard]] bool is_read(const operation& op);
/// Whether the messages that it takes come back when it is undone.
[[nodiscard]] bool is_claim(const operation& op);
/// Lookups have their own budgets, so that clients who wait for jobs cannot lock out the workers.
[[nodiscard]] bool is_job_lookup(const operation& op);
/// Whether it is a take that only stores a note (reads/claim_notes.hpp).
[[nodiscard]] bool is_claim_note(const operation& op);
/// Whether a second copy of this command gets the result of the first, or is harmless.
[[nodiscard]] bool is_repeatable_command(const operation& op);
/// Whether it is a take that need not be logged if a look finds nothing.
[[nodiscard]] bool has_no_effect_if_empty(const operation& op);

/// The result of a held request whose time has run out. That of a job lookup has no items: the caller must read again.
[[nodiscard]] operation_result empty_result(const operation& op, bool queue_exists);
[[nodiscard]] std::span<const queue::message> messages_in(const operation_result& outcome);

} // namespace burrow
