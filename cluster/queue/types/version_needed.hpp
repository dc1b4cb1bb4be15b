// The machine version that a command needs. An older program would ignore the parts that it does not know, and its
// replica would diverge, so such a command is not logged until the upgrade to that version is finalized.
#pragma once

#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/query.hpp"

#include <cstdint>

namespace burrow::queue {

/// Bodies can have a trailer (message.hpp), and settings can have properties (settings.hpp).
inline constexpr std::uint16_t version_trailers = 5, version_properties = 5;

[[nodiscard]] std::uint16_t version_needed(const action& command);
/// The same, and what its revision needs.
[[nodiscard]] std::uint16_t version_needed(const command& whole);

/// For the `version` column of operation_traits.hpp.
[[nodiscard]] std::uint16_t version_of(const insert& command);
[[nodiscard]] std::uint16_t version_of(const arrive& command);
[[nodiscard]] std::uint16_t version_of(const hold_arrivals& command);
[[nodiscard]] std::uint16_t version_of(const configure& command);
[[nodiscard]] std::uint16_t version_of(const take& command);
[[nodiscard]] std::uint16_t version_of(const change& command);
[[nodiscard]] std::uint16_t version_of(const remove& command);
[[nodiscard]] std::uint16_t version_of(const settle& command);
[[nodiscard]] std::uint16_t version_of(const purge& command);
[[nodiscard]] std::uint16_t version_of(const renew& command);
[[nodiscard]] std::uint16_t version_of(const retry_jobs& command);
[[nodiscard]] std::uint16_t version_of(const erase_job& command);
[[nodiscard]] std::uint16_t version_of(const subscribe& command);
[[nodiscard]] std::uint16_t version_of(const redrive& command);
[[nodiscard]] std::uint16_t version_of(const redrive_step& command);
/// A query is never logged, but the node that runs it must know all of it.
[[nodiscard]] std::uint16_t version_of(const list_messages& read);
[[nodiscard]] std::uint16_t version_of(const get_claim& read);
[[nodiscard]] std::uint16_t version_of(const get_jobs& read);
[[nodiscard]] std::uint16_t version_of(const list_endings& read);
[[nodiscard]] std::uint16_t version_of(const list_subscriptions& read);
[[nodiscard]] std::uint16_t version_of(const change_schedule& command);
[[nodiscard]] std::uint16_t version_of(const list_schedules& read);

} // namespace burrow::queue
