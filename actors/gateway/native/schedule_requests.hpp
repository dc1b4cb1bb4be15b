// Requests below ~schedules (native.md section 12.2). A PUT or PATCH reads the schedule afterwards, for its response.
#pragma once

#include "actors/gateway/native/dialect_native.hpp"

namespace burrow {

/// `name` is empty for the list.
[[nodiscard]] plan begin_schedule_request(const native_options& options, const http_request& request,
                                          const parameters& given, const queue_ref& queue, const std::string& name);
/// Whether begin_schedule_request() returned this plan.
[[nodiscard]] inline bool is_schedule_plan(const plan& made) {
  return made.what && (std::holds_alternative<queue::change_schedule>(made.what->what) ||
                       std::holds_alternative<queue::list_schedules>(made.what->what));
}
/// As dialect::goes_on() and dialect::finish().
[[nodiscard]] bool continue_schedule_request(plan& made, const operation_result& outcome);
[[nodiscard]] http_response schedule_response(const http_request& request, const plan& made, operation_result& outcome);

} // namespace burrow
