// Requests below ~schedules (native.md section 12.2). A PUT or PATCH reads the schedule afterwards, for its response.
#pragma once

#include "actors/gateway/native/dialect_native.hpp"

namespace burrow {

/// `name` is empty for the list.
[[nodiscard]] plan begin_schedule_request(const native_options& options, const http_request& request,
                                          const parameters& given, const queue_ref& queue, const std::string& name);
/// For ~run.
[[nodiscard]] plan begin_schedule_run(const native_options& options, const http_request& request,
                                      const queue_ref& queue, const std::string& name);

} // namespace burrow
