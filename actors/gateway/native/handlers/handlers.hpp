// The handlers that the rows of native_routes.cpp name.
#pragma once

#include "actors/gateway/native/request.hpp"

namespace burrow::native {

// documents.cpp
[[nodiscard]] step list_versions(request& r);
[[nodiscard]] step show_openapi(request& r);
[[nodiscard]] step explain_problem(request& r);

// accounts.cpp
[[nodiscard]] step list_accounts(request& r);
[[nodiscard]] step purge_accounts(request& r);
[[nodiscard]] step list_queues(request& r);
[[nodiscard]] step purge_queues(request& r);
[[nodiscard]] step show_limits(request& r);

// resolve.cpp
[[nodiscard]] step resolve_name(request& r);

// inserts.cpp
[[nodiscard]] step put_message(request& r);
[[nodiscard]] step post_message(request& r);
[[nodiscard]] step post_messages(request& r);

// lists.cpp
[[nodiscard]] step list_messages(request& r);
[[nodiscard]] step take_messages(request& r);
[[nodiscard]] step delete_messages(request& r);
/// The read of a list or stream, of at most `items_max` messages.
[[nodiscard]] std::variant<std::shared_ptr<operation>, problem>
list_operation(const request& r, std::uint64_t items_max, std::uint64_t bytes_max);

// stream.cpp
[[nodiscard]] step stream_messages(request& r);

// message.cpp
[[nodiscard]] step show_message(request& r);
[[nodiscard]] step change_message(request& r);
[[nodiscard]] step delete_message(request& r);
/// Reads the receipt, If-Match and `If-None-Match: *` of a change to one message.
[[nodiscard]] std::optional<problem> read_message_guard(const request& r, queue::condition& guard);

// receipts.cpp
[[nodiscard]] step acknowledge_messages(request& r);
[[nodiscard]] step settle_messages(request& r);
[[nodiscard]] step extend_claims(request& r);

// jobs.cpp
[[nodiscard]] step show_job(request& r);
[[nodiscard]] step show_jobs(request& r);

// finished_jobs.cpp
[[nodiscard]] step list_finished_jobs(request& r);
[[nodiscard]] step erase_finished_job(request& r);

// parts.cpp
[[nodiscard]] step post_parts(request& r);
[[nodiscard]] step list_parts(request& r);

// stats.cpp
[[nodiscard]] step show_stats(request& r);

// settings.cpp
[[nodiscard]] step show_settings(request& r);
[[nodiscard]] step replace_settings(request& r);
[[nodiscard]] step patch_settings(request& r);
[[nodiscard]] step delete_settings(request& r);

// tasks.cpp
[[nodiscard]] step start_redrive(request& r);
[[nodiscard]] step list_tasks(request& r);
[[nodiscard]] step show_task(request& r);
[[nodiscard]] step cancel_task(request& r);
[[nodiscard]] step retry_messages(request& r);
[[nodiscard]] step retry_group(request& r);

// subscriptions.cpp
[[nodiscard]] step list_subscriptions(request& r);
[[nodiscard]] step create_subscription(request& r);
[[nodiscard]] step show_subscription(request& r);
[[nodiscard]] step patch_subscription(request& r);
[[nodiscard]] step delete_subscription(request& r);
[[nodiscard]] step rotate_secret(request& r);
[[nodiscard]] step retry_subscription(request& r);
[[nodiscard]] step test_subscription(request& r);

// schedules.cpp
[[nodiscard]] step list_schedules(request& r);
[[nodiscard]] step show_schedule(request& r);
[[nodiscard]] step put_schedule(request& r);
[[nodiscard]] step patch_schedule(request& r);
[[nodiscard]] step delete_schedule(request& r);
[[nodiscard]] step run_schedule(request& r);

} // namespace burrow::native
