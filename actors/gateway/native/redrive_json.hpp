// ~redrive and ~tasks as JSON (native.md section 12): what is asked for, and how a task is shown.
#pragma once

#include "actors/gateway/api/partial_redrive.hpp"
#include "actors/gateway/api/problem.hpp"
#include "cluster/queue/types/command.hpp"

#include <string>
#include <string_view>
#include <variant>

namespace burrow {

/// What is left out has the value of the contract's example. An id that is given twice counts once. `part` is made if
/// the text asks for one. Errors: invalid_json (another shape, unknown members), invalid_parameter (out of range),
/// invalid_name.
[[nodiscard]] std::variant<queue::redrive, problem> read_redrive(std::string_view text,
                                                                 std::shared_ptr<partial_redrive>& part);

[[nodiscard]] http_response task_response(int status, const queue::task_view& task);
/// Of list_tasks and get_task.
[[nodiscard]] http_response tasks_response(const http_request& request, const operation_result& outcome);

} // namespace burrow
