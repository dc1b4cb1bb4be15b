// Selects the operations that belong in the audit log. It looks at operations, so it works for every dialect.
#pragma once

#include "actors/common/operation.hpp"
#include "actors/gateway/api/http.hpp"
#include "actors/gateway/api/node_hooks.hpp"

#include <functional>

namespace burrow {

struct audited_operation {
  const http_request& request;
  const identity::credential* key; ///< null: no key was required
  const operation& what;
  const operation_result* outcome; ///< null: the client disconnected before the result was known
};

/// Whether the operation empties or configures a queue, starts or cancels a task, or changes a subscription or a
/// schedule, runs retries or a schedule now, or erases a finished job.
[[nodiscard]] inline bool is_audited(const operation& what) {
  const auto& body = what.what;
  if (const auto* const take = std::get_if<queue::take>(&body))
    return take->action == queue::take_action::remove && what.in_steps && what.steps_limit == 0;
  if (const auto* const insert = std::get_if<queue::insert>(&body)) return insert->scheduled.has_value();
  if (std::holds_alternative<queue::retry_jobs>(body) || std::holds_alternative<queue::erase_job>(body)) return true;
  return std::holds_alternative<queue::purge>(body) || std::holds_alternative<queue::configure>(body) ||
         std::holds_alternative<queue::redrive>(body) || std::holds_alternative<queue::cancel_task>(body) ||
         std::holds_alternative<delete_queues>(body) || std::holds_alternative<delete_tenants>(body) ||
         std::holds_alternative<queue::subscribe>(body) || std::holds_alternative<queue::change_schedule>(body);
}

/// Call once for each operation that was submitted. `sink` may be null.
inline void report_operation(const operation_sink& sink, const http_request& request, const identity::credential* key,
                             const operation& what, const operation_result* outcome) {
  if (is_audited(what) && sink) sink({request, key, what, outcome});
}

} // namespace burrow
