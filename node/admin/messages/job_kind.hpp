// What a message's metadata say about its job. They are in its record, so a scan has them without reading a body.
#pragma once

#include "cluster/queue/types/message.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow {

inline constexpr std::size_t kind_bytes_max = 128;
/// Celery's id of a task. It cannot be the message's name, because a task shares it with its retries.
inline constexpr std::string_view task_id_meta = "task-id";

/// The metadata `task`, else `kind`, `type` or `schedule`, cut to kind_bytes_max. Empty if it has none. This is users'
/// text.
[[nodiscard]] std::string kind_of(const queue::message& message);
/// Accepts the kind as it is shown, and as it was sent.
[[nodiscard]] bool has_kind(const queue::message& message, std::string_view kind);
/// Also finds the attributes of SQS and SNS, except those that are stored with the body. Names ignore case.
[[nodiscard]] std::optional<std::string> meta_value(const queue::message& message, std::string_view name);
/// Whether it has both labels that Celery's transport sets. Other programs may use one of their names.
[[nodiscard]] bool is_celery_task(const queue::message& message);
/// The metadata `task-id`, cut like a kind. Empty if it has none.
[[nodiscard]] std::string task_id_of(const queue::message& message);
/// The error of the job's last attempt, which is among the metadata of a republished one.
[[nodiscard]] std::optional<queue::job_error> last_error_of(const queue::message& message);

} // namespace burrow
