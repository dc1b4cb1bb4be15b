// The part of `configure` that concerns partitions: growth at the home, copies, and the end (README.md).
#pragma once

#include "cluster/queue/records/work.hpp"

#include <optional>

namespace burrow::queue {

/// What a client's change of settings does to the layout.
struct layout_plan {
  errc problem = errc::ok;      ///< invalid_settings, or busy
  std::optional<layout> next{}; ///< without its revision; nothing if the queue has one partition before and after
};
/// Call it last: unless it finds a problem, the change has to be made. Check w.ok().
[[nodiscard]] layout_plan plan_layout(work& w, queue_state& q, const configure& what, const settings& next);
/// If `next` sends idempotency keys elsewhere, records how long those in this partition last. Call it before the
/// settings change, because they were stored with the old dedupe_window.
void note_former_keys(work& txn, queue_state& queue, const layout& next);
/// Stores the planned layout under a new revision, once the settings are changed.
void commit_layout(work& w, queue_state& q, const configure& what, layout next);

/// The commands of copy_command.hpp. They return the problem of the reply.
[[nodiscard]] errc apply_copy(work& w, queue_state& q, const settings& value, const layout& copied);
[[nodiscard]] errc erase_layout(work& w, queue_state& q);

/// Whether no message of this partition, and no retry of a request, depends on where keys go. Check w.ok().
[[nodiscard]] bool is_blank(work& w, queue_state& q);
/// Whether the account has had a partitioned queue on this shard. Check w.ok().
[[nodiscard]] bool is_wide(work& w, const tenant_id& tenant);

} // namespace burrow::queue
