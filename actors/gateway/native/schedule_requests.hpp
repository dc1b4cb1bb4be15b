// Requests below ~schedules (native.md section 12.2). A PUT or PATCH reads the schedule afterwards, for its response.
#pragma once

#include "actors/gateway/native/dialect_native.hpp"

namespace burrow {

/// `name` is empty for the list.
[[nodiscard]] plan begin_schedule_request(const native_options& options, const http_request& request,
                                          const parameters& given, const queue_ref& queue, const std::string& name);
/// Whether begin_schedule_request() returned this plan. Its context is then a step_sequence.
[[nodiscard]] inline bool is_schedule_plan(const plan& made) {
  return made.what && (std::holds_alternative<queue::change_schedule>(made.what->what) ||
                       std::holds_alternative<queue::list_schedules>(made.what->what));
}

} // namespace burrow
