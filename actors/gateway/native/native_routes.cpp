#include "actors/gateway/native/native_routes.hpp"

#include "actors/gateway/native/handlers/handlers.hpp"

namespace burrow {
namespace {

using enum http_method;
using enum problem_type;
using identity::right;

constexpr parameter_set paged = with_limit | with_marker | with_cursor;
constexpr parameter_set name_list = paged | with_detail | with_prefix | with_on_empty | names_only;
constexpr parameter_set message_listing =
    paged | with_match_hidden | with_detail | with_wait | with_order | with_on_empty | with_match_meta;
constexpr parameter_set inserting = with_ttl | with_hide | hide_is_delay | with_at | with_if_claimed | with_persistent |
                                    with_priority | with_copies | with_keep_origin | with_from_export | with_publish;
constexpr parameter_set then_taking =
    with_take | with_ttl | with_hide | (message_listing & ~parameter_set{with_on_empty});
constexpr std::uint32_t in_insert = in_group | in_meta | in_trace | in_key | in_producer | in_origin;
constexpr std::uint32_t changed = out_count | out_durability;
constexpr std::uint32_t out_claim = changed | out_replayed | out_groups | out_keep_finished | out_worker;
constexpr std::uint32_t on_page = out_cursor | out_link;

// ---- answers ------------------------------------------------------------------------------------------------------

constexpr native_answer not_modified = {304, "Not modified: the ETag matches If-None-Match", media::none, {}, out_etag};
constexpr native_answer of_root[] = {{200, "The API versions", media::json, "Versions"}};
constexpr native_answer of_accounts[] = {{200, "Accounts, in byte order", media::json, "Accounts", on_page},
                                         {204, "With detail=none"}};
constexpr native_answer of_accounts_gone[] = {
    {200, "The accounts whose messages were deleted", media::json, "Accounts", on_page | out_durability},
    {204, "With detail=none", media::none, {}, out_durability | out_cursor}};
constexpr native_answer of_queues[] = {{200, "Queues, in byte order", media::json, "Queues", on_page},
                                       {204, "With detail=none"}};
constexpr native_answer of_queues_gone[] = {
    {200, "The queues whose messages were deleted", media::json, "Queues", on_page | out_durability},
    {204, "With detail=none", media::none, {}, out_durability | out_cursor}};
constexpr native_answer of_list[] = {{200,
                                      "Messages in insert order; a stream if the request accepts text/event-stream",
                                      media::events, "Messages", on_page | out_count | out_etag | out_no_store},
                                     {204, "With detail=none", media::none, {}, on_page | out_count | out_etag},
                                     not_modified};
constexpr native_answer of_take[] = {
    {200, "The matching messages", media::json, "Messages", on_page | out_claim | out_no_store},
    {204, "With detail=none", media::none, {}, on_page | out_claim}};
constexpr native_answer of_removal[] = {
    {200, "The matching messages", media::json, "Messages", on_page | changed | out_no_store},
    {204, "With detail=none", media::none, {}, on_page | changed}};
constexpr native_answer of_put[] = {
    {201, "Inserted", media::none, {}, out_etag | out_ttl | out_location | out_durability | out_replayed | out_dropped},
    {204,
     "The message was replaced, or was a duplicate",
     media::none,
     {},
     out_etag | out_ttl | out_durability | out_replayed | out_duplicate | out_dropped}};
constexpr native_answer of_one[] = {
    {200, "The message, in the form that `detail` selects", media::one, "Message", out_etag | out_trace | out_no_store},
    {204, "With detail=none", media::none, {}, out_etag},
    not_modified};
constexpr native_answer of_one_changed[] = {{200, "The message, in the form that `detail` selects", media::one,
                                             "Message", out_trace | out_durability | out_no_store},
                                            {204, "Done", media::none, {}, out_durability}};
constexpr native_answer of_batch[] = {{200, "One result per entry, in request order", media::json, "Results",
                                       out_durability | out_replayed | out_dropped},
                                      {201, "The single message that was inserted, if the body is not a batch",
                                       media::json, "Inserted",
                                       out_etag | out_ttl | out_location | out_durability | out_replayed | out_dropped},
                                      {204,
                                       "A duplicate: the producer's sequence number was already seen",
                                       media::none,
                                       {},
                                       out_etag | out_ttl | out_durability | out_replayed | out_duplicate}};
constexpr native_answer of_raw[] = {{201, "The message was stored", media::json, "Inserted",
                                     out_etag | out_ttl | out_location | out_durability | out_replayed | out_dropped},
                                    {204,
                                     "The producer has already sent this sequence number",
                                     media::none,
                                     {},
                                     out_etag | out_ttl | out_durability | out_replayed | out_duplicate}};
constexpr native_answer of_receipts[] = {
    {200, "One result per entry, in request order", media::json, "Results", out_durability}};
constexpr native_answer of_ack[] = {{200, "One result per entry, in request order; with take=true also the claim",
                                     media::json, "Acknowledged", out_claim | out_cursor | out_no_store}};
constexpr native_answer of_job[] = {
    {200, "The state of the job", media::json, "Job", out_no_store | out_keep_finished}};
constexpr native_answer of_jobs[] = {
    {200, "One entry per id, in request order", media::json, "Jobs", out_no_store | out_keep_finished}};
constexpr native_answer of_job_erased[] = {{204, "The job is erased", media::none, {}, out_durability}};
constexpr native_answer of_finished[] = {{200, "A page, newest first; it may be empty before the end", media::json,
                                          "FinishedJobs", out_no_store | out_keep_finished | out_link}};
constexpr native_answer of_parts_sent[] = {
    {200, "One result per entry, and after `total` the key", media::json, "PartsSent", out_durability}};
constexpr native_answer of_tally[] = {{200, "A page, by number; with `state` it may be empty before the end",
                                       media::json, "Parts", out_no_store | out_link}};
constexpr native_answer of_stats[] = {{200, "Counts, ages and rates", media::json, "Stats"}};
constexpr native_answer of_limits[] = {
    {200, "Each limit in effect and its current usage", media::json, "Limits", out_no_store}};
constexpr native_answer of_resolve[] = {{200, "What the name means", media::json, "Resolution", out_no_store}};
constexpr native_answer of_settings[] = {{200, "All settings in effect", media::json, "Settings", out_etag},
                                         not_modified};
constexpr native_answer of_settings_put[] = {
    {200, "Replaced", media::json, "SettingsValues", out_etag | out_durability | out_ttl_extended},
    {201, "The settings were created", media::json, "SettingsValues", out_etag | out_durability | out_ttl_extended}};
constexpr native_answer of_settings_patch[] = {
    {200, "All settings in effect", media::json, "SettingsValues", out_etag | out_durability | out_ttl_extended}};
constexpr native_answer of_settings_gone[] = {{204, "The defaults were restored", media::none, {}, out_durability}};
constexpr native_answer of_redrive[] = {
    {200, "With `dry_run`: the number of messages that would be moved", media::json, "RedriveForecast", out_no_store},
    {202, "The task that moves the messages", media::json, "Task",
     out_location | out_durability | out_no_store | out_replayed}};
constexpr native_answer of_tasks[] = {{200, "Tasks", media::json, "Tasks", out_no_store}};
constexpr native_answer of_task[] = {{200, "The task", media::json, "Task", out_no_store}};
constexpr native_answer of_task_cancelled[] = {
    {202, "The task starts no further moves", media::json, "Task", out_durability | out_no_store}};
constexpr native_answer of_subscriptions[] = {
    {200, "Subscriptions, oldest first", media::json, "Subscriptions", out_no_store}};
constexpr native_answer of_subscribed[] = {{201, "The subscription, with its secret if the target is a URL",
                                            media::json, "Subscription", out_location | out_durability | out_no_store}};
constexpr native_answer of_subscription[] = {{200, "The subscription", media::json, "Subscription", out_no_store}};
constexpr native_answer of_subscription_changed[] = {
    {200, "The subscription", media::json, "Subscription", out_durability | out_no_store}};
constexpr native_answer of_subscription_test[] = {
    {200, "The result of the request, whether or not it succeeded", media::json, "RecentAttempt", out_no_store}};
constexpr native_answer of_subscription_gone[] = {{204, "Deleted", media::none, {}, out_durability}};
constexpr native_answer of_schedules[] = {
    {200, "Schedules, ordered by name", media::json, "Schedules", out_link | out_no_store}};
constexpr native_answer of_schedule[] = {{200, "The schedule", media::json, "Schedule", out_etag | out_no_store}};
constexpr native_answer of_schedule_set[] = {
    {200, "Replaced", media::json, "Schedule", out_etag | out_durability | out_no_store},
    {201, "Created", media::json, "Schedule", out_etag | out_location | out_durability | out_no_store}};
constexpr native_answer of_schedule_paused[] = {
    {200, "The schedule, without its message", media::json, "Schedule", out_etag | out_durability | out_no_store}};
constexpr native_answer of_schedule_gone[] = {{204, "Deleted", media::none, {}, out_durability}};
constexpr native_answer of_schedule_run[] = {
    {201, "The message was sent", media::json, "Inserted", out_durability | out_replayed}};
constexpr native_answer of_retry_jobs[] = {
    {202, "The messages are being made visible", media::none, {}, out_durability}};
constexpr native_answer of_retry_group[] = {
    {202, "The hold has ended, and the jobs are being made visible", media::json, "GroupRetry", out_durability}};
constexpr native_answer of_openapi[] = {{200, "This document", media::json, "Document", out_etag}, not_modified};
constexpr native_answer of_problem[] = {
    {200, "The meaning of the problem and what to do about it", media::html, "ProblemPage"}};
constexpr native_answer of_live[] = {{200, "The process is responding", media::text}};
constexpr native_answer of_ready[] = {{200, "The node is ready; otherwise a 503 gives the reasons", media::text}};
constexpr native_answer of_health_check[] = {{200, "The check passed; otherwise a 503 gives the reasons", media::text}};
constexpr native_answer of_metrics[] = {{200, "Metrics in the Prometheus text format", media::text}};

// ---- problems -----------------------------------------------------------------------------------------------------

constexpr problem_type for_service[] = {invalid_parameter, invalid_cursor, account_not_found};
constexpr problem_type for_account[] = {invalid_name, invalid_parameter, invalid_cursor, account_not_found};
constexpr problem_type for_list[] = {invalid_name,      invalid_parameter, invalid_cursor, queue_not_found,
                                     message_not_found, too_many_waiters,  etag_mismatch};
constexpr problem_type for_take[] = {
    invalid_name, invalid_parameter, invalid_cursor, queue_not_found,         message_not_found,      too_many_waiters,
    queue_paused, ttl_too_long,      already_exists, idempotency_in_progress, idempotency_key_reused, dedupe_full};
constexpr problem_type for_removal[] = {invalid_name,      invalid_parameter, invalid_cursor, queue_not_found,
                                        message_not_found, too_many_waiters,  queue_paused,   already_exists};
constexpr problem_type for_put[] = {invalid_name,
                                    invalid_parameter,
                                    ttl_too_long,
                                    message_not_found,
                                    queue_paused,
                                    durability_unavailable,
                                    receipt_stale,
                                    etag_mismatch,
                                    already_exists,
                                    body_too_large,
                                    quota_exceeded,
                                    queue_full,
                                    no_space,
                                    idempotency_in_progress,
                                    idempotency_key_reused,
                                    dedupe_full,
                                    subscription_not_found};
constexpr problem_type for_one[] = {invalid_name, invalid_parameter, message_not_found, etag_mismatch};
constexpr problem_type for_change[] = {invalid_name,      invalid_parameter, ttl_too_long,
                                       message_not_found, receipt_stale,     etag_mismatch,
                                       already_exists,    receipt_required,  message_claimed};
constexpr problem_type for_remove[] = {invalid_name,  invalid_parameter, message_not_found, receipt_stale,
                                       etag_mismatch, already_exists,    receipt_required};
// clang-format off
constexpr problem_type for_messages[] = {
    invalid_name, invalid_parameter, invalid_json, ttl_too_long, queue_paused, durability_unavailable, receipt_stale,
    etag_mismatch, message_not_found, body_too_large, batch_too_large, batch_rejected, quota_exceeded, queue_full,
    no_space, idempotency_in_progress, idempotency_key_reused, dedupe_full, subscription_not_found};
// clang-format on
constexpr problem_type for_receipts[] = {invalid_name, invalid_parameter, invalid_json, batch_too_large};
constexpr problem_type for_ack[] = {invalid_name, invalid_parameter, invalid_cursor, invalid_json, batch_too_large};
constexpr problem_type for_job[] = {invalid_name, invalid_parameter, job_not_found, too_many_waiters};
constexpr problem_type for_jobs[] = {invalid_name, invalid_parameter, batch_too_large};
constexpr problem_type for_job_erase[] = {invalid_name, invalid_parameter, job_not_found, job_not_finished};
constexpr problem_type for_finished[] = {invalid_name, invalid_parameter, invalid_cursor};
constexpr problem_type for_parts[] = {invalid_name,    invalid_parameter, invalid_json,  unsupported_media_type,
                                      batch_too_large, message_not_found, receipt_stale, parts_mismatch,
                                      queue_paused,    quota_exceeded,    no_space,      subscription_not_found};
constexpr problem_type for_tally[] = {invalid_name, invalid_parameter, invalid_cursor, parts_not_found};
constexpr problem_type for_queue[] = {invalid_name, invalid_parameter};
constexpr problem_type for_limits[] = {invalid_name, invalid_parameter};
constexpr problem_type for_settings_read[] = {invalid_name, invalid_parameter, etag_mismatch};
constexpr problem_type for_settings[] = {invalid_name,  invalid_parameter,      invalid_settings,      invalid_json,
                                         etag_mismatch, unsupported_media_type, already_exists,        quota_exceeded,
                                         no_space,      dead_letter_loop,       subscription_not_found};
constexpr problem_type for_redrive[] = {invalid_name,
                                        invalid_parameter,
                                        invalid_json,
                                        unsupported_media_type,
                                        task_running,
                                        quota_exceeded,
                                        no_space,
                                        idempotency_in_progress,
                                        idempotency_key_reused,
                                        dedupe_full,
                                        subscription_not_found};
constexpr problem_type for_task[] = {invalid_name, invalid_parameter, task_not_found};
constexpr problem_type for_subscribe[] = {invalid_name,        invalid_parameter, invalid_json, unsupported_media_type,
                                          subscription_exists, quota_exceeded,    no_space,     dead_letter_loop};
constexpr problem_type for_subscription[] = {invalid_name, invalid_parameter, subscription_not_found};
constexpr problem_type for_subscription_change[] = {
    invalid_name,        invalid_parameter, invalid_json, unsupported_media_type, subscription_not_found,
    subscription_exists, quota_exceeded,    no_space,     dead_letter_loop};
constexpr problem_type for_schedule[] = {invalid_name, invalid_parameter, schedule_not_found};
constexpr problem_type for_schedule_set[] = {
    invalid_name,           invalid_parameter, invalid_json, ttl_too_long,           body_too_large,
    unsupported_media_type, quota_exceeded,    no_space,     durability_unavailable, already_exists};
constexpr problem_type for_schedule_gone[] = {invalid_name, invalid_parameter, schedule_not_found, already_exists};
constexpr problem_type for_schedule_pause[] = {invalid_name,           invalid_parameter,  invalid_json,
                                               unsupported_media_type, schedule_not_found, already_exists};
constexpr problem_type for_schedule_run[] = {
    invalid_name, invalid_parameter, schedule_not_found,     already_exists,
    queue_paused, queue_full,        quota_exceeded,         no_space,
    ttl_too_long, body_too_large,    durability_unavailable, idempotency_key_reused,
    dedupe_full};
constexpr problem_type for_document[] = {invalid_parameter};
constexpr problem_type for_openapi[] = {invalid_parameter, etag_mismatch};
constexpr problem_type for_problem[] = {not_found, not_acceptable, invalid_parameter};

constexpr problem_type of_any[] = {bad_request, request_timeout, request_too_large,  uri_too_long, headers_too_large,
                                   internal,    not_implemented, no_leader,          draining,     overloaded,
                                   unavailable, commit_unknown,  misdirected_request};
constexpr problem_type of_change[] = {invalid_parameter, cross_origin, etag_mismatch};

// ---- methods ------------------------------------------------------------------------------------------------------

// clang-format off
constexpr native_method at_root[] = {
    {get, native::list_versions, right::open, "versions", "List the versions of this API",
     0, in_prefer, media::none, {}, of_root, for_document}};
constexpr native_method at_service[] = {
    {get, native::list_accounts, right::operate, "listAccounts", "List accounts",
     name_list, in_prefer, media::none, {}, of_accounts, for_service, out_cursor},
    {delete_, native::purge_accounts, right::operate, "deleteAccounts", "Delete all messages of the matching accounts",
     name_list, in_prefer, media::none, {}, of_accounts_gone, for_service, out_cursor}};
constexpr native_method at_account[] = {
    {get, native::list_queues, right::read, "listQueues", "List queues",
     name_list | with_include_empty, in_prefer, media::none, {}, of_queues, for_account, out_cursor},
    {delete_, native::purge_queues, right::manage, "deleteQueues", "Delete all messages of the matching queues",
     name_list | with_include_empty, in_prefer, media::none, {}, of_queues_gone, for_account, out_cursor}};
constexpr native_method at_queue[] = {
    {get, native::list_messages, right::read, "listMessages", "Read messages without changing them",
     message_listing, in_prefer | in_if_match | in_if_none_match | in_last_event,
     media::none, {}, of_list, for_list, on_page | out_count},
    {post, native::take_messages, right::take, "takeMessages",
     "Set ttl and hide of the matching messages; a hide above 0 claims them",
     message_listing | with_ttl | with_hide, in_prefer | in_if_match | in_none_match | in_key | in_worker,
     media::none, {}, of_take, for_take, on_page | out_count | out_worker},
    {delete_, native::delete_messages, right::take, "deleteMessages", "Delete the matching messages",
     message_listing, in_prefer | in_if_match | in_none_match,
     media::none, {}, of_removal, for_removal, on_page | out_count}};
constexpr native_method at_message[] = {
    {put, native::put_message, right::insert, "putMessage", "Insert or replace a message",
     inserting, in_prefer | in_if_match | in_none_match | in_receipt | in_insert, media::bytes, {}, of_put, for_put},
    {get, native::show_message, right::read, "getMessage", "Read a message, even if it is hidden",
     with_detail, in_prefer | in_if_match | in_if_none_match, media::none, {}, of_one, for_one},
    {post, native::change_message, right::take, "changeMessage",
     "Set ttl and hide of a message, or reschedule it; a hide of 0 releases it",
     with_detail | with_receipt | with_ttl | with_hide | with_at | with_run_now,
     in_prefer | in_if_match | in_none_match | in_receipt, media::none, {}, of_one_changed, for_change},
    {delete_, native::delete_message, right::take, "deleteMessage", "Delete a message",
     with_detail | with_receipt, in_prefer | in_if_match | in_none_match | in_receipt,
     media::none, {}, of_one_changed, for_remove}};
constexpr native_method at_messages[] = {
    {post, native::post_messages, right::insert, "insertMessages",
     "Insert up to 100 messages, or one message with a generated id",
     inserting, in_prefer | in_if_match | in_none_match | in_receipt | in_insert,
     media::batch, "Batch", of_batch, for_messages}};
constexpr native_method at_raw[] = {
    {post, native::post_message, right::insert, "insertRawMessage",
     "Store the request body as one message, whatever its content type",
     inserting, in_prefer | in_insert, media::bytes, {}, of_raw, for_put}};
constexpr native_method at_ack[] = {
    {post, native::acknowledge_messages, right::take, "acknowledgeMessages",
     "Delete up to 100 messages by receipt; with take=true also claim the next ones",
     then_taking, in_prefer | in_key | in_worker, media::json, "Acknowledge", of_ack, for_ack}};
constexpr native_method at_settle[] = {
    {post, native::settle_messages, right::take, "settleMessages",
     "Report the outcome of up to 100 jobs; with take=true also claim the next ones",
     then_taking, in_prefer | in_key | in_worker, media::json, "Settle", of_ack, for_ack}};
constexpr native_method at_extend[] = {
    {post, native::extend_claims, right::take, "extendMessages",
     "Set hide of up to 100 messages by receipt; 0 releases them",
     0, in_prefer, media::json, "Extend", of_receipts, for_receipts}};
constexpr native_method at_jobs[] = {
    {get, native::show_jobs, right::read, "getJobs", "Get the states of up to 100 jobs; detail=full adds their results",
     with_id | with_detail, in_prefer, media::none, {}, of_jobs, for_jobs}};
constexpr native_method at_job[] = {
    {get, native::show_job, right::read, "getJob", "Get a job's state, progress and result; `wait` waits for its end",
     with_wait, in_prefer, media::none, {}, of_job, for_job, out_keep_finished},
    {delete_, native::erase_finished_job, right::manage, "eraseJob", "Erase the state and result of a finished job",
     0, in_prefer, media::none, {}, of_job_erased, for_job_erase}};
constexpr native_method at_finished[] = {
    {get, native::list_finished_jobs, right::read, "listFinishedJobs", "List up to 100 finished jobs, with results",
     with_state | with_limit | with_cursor, in_prefer, media::none, {}, of_finished, for_finished}};
constexpr native_method at_parts[] = {
    {post, native::post_parts, right::insert, "sendParts", "Send up to 100 parts of a claimed job, or their total",
     with_ttl | with_hide | hide_is_delay | with_at | with_priority, in_prefer,
     media::json, "PartBatch", of_parts_sent, for_parts}};
constexpr native_method at_tally[] = {
    {get, native::list_parts, right::read, "listParts", "List up to 100 parts of a job, with results",
     with_state | of_parts | with_cursor, in_prefer, media::none, {}, of_tally, for_tally}};
constexpr native_method at_stats[] = {
    {get, native::show_stats, right::read, "queueStats", "Get a queue's depth, ages and rates",
     0, in_prefer, media::none, {}, of_stats, for_queue}};
constexpr native_method at_limits[] = {
    {get, native::show_limits, right::read, "accountLimits", "Get an account's limits and usage",
     0, in_prefer, media::none, {}, of_limits, for_limits}};
constexpr native_method at_resolve[] = {
    {get, native::resolve_name, right::read, "resolveName", "Check a name before using it in a definition",
     with_name | with_role, in_prefer, media::none, {}, of_resolve, for_queue}};
constexpr native_method at_settings[] = {
    {get, native::show_settings, right::manage, "getSettings", "Get the settings in effect",
     with_detail | settings_only, in_prefer | in_if_match | in_if_none_match,
     media::none, {}, of_settings, for_settings_read},
    {put, native::replace_settings, right::manage, "putSettings", "Replace the settings",
     0, in_prefer | in_if_match | in_none_match, media::json, "SettingsChange", of_settings_put, for_settings},
    {patch, native::patch_settings, right::manage, "patchSettings", "Change settings; null restores a default",
     0, in_prefer | in_if_match | in_none_match,
     media::merge_patch, "SettingsChange", of_settings_patch, for_settings},
    {delete_, native::delete_settings, right::manage, "deleteSettings",
     "Restore the default settings, or with `purge` delete the queue",
     with_purge, in_prefer | in_if_match | in_none_match, media::none, {}, of_settings_gone, for_settings}};
constexpr native_method at_redrive[] = {
    {post, native::start_redrive, right::manage, "redrive",
     "Start moving messages back to their source queues, or to one target queue",
     0, in_prefer | in_key, media::json, "Redrive", of_redrive, for_redrive}};
constexpr native_method at_tasks[] = {
    {get, native::list_tasks, right::manage, "listTasks", "List the last 50 tasks, newest first",
     0, in_prefer, media::none, {}, of_tasks, for_queue}};
constexpr native_method at_task[] = {
    {get, native::show_task, right::manage, "getTask", "Get a task's progress",
     0, in_prefer, media::none, {}, of_task, for_task},
    {delete_, native::cancel_task, right::manage, "cancelTask", "Cancel a task; moves in progress still complete",
     0, in_prefer, media::none, {}, of_task_cancelled, for_task}};
constexpr native_method at_subscriptions[] = {
    {get, native::list_subscriptions, right::manage, "listSubscriptions", "List the queue's subscriptions",
     0, in_prefer, media::none, {}, of_subscriptions, for_queue},
    {post, native::create_subscription, right::manage, "createSubscription",
     "Deliver a copy of each new message to a URL or another queue",
     0, in_prefer, media::json, "SubscriptionChange", of_subscribed, for_subscribe}};
constexpr native_method at_subscription[] = {
    {get, native::show_subscription, right::manage, "getSubscription",
     "Get a subscription with its backlog and last attempt",
     0, in_prefer, media::none, {}, of_subscription, for_subscription},
    {patch, native::patch_subscription, right::manage, "patchSubscription",
     "Change, pause or resume a subscription; null restores a default",
     0, in_prefer, media::merge_patch, "SubscriptionChange", of_subscription_changed, for_subscription_change},
    {delete_, native::delete_subscription, right::manage, "deleteSubscription", "Delete a subscription and its backlog",
     0, in_prefer, media::none, {}, of_subscription_gone, for_subscription}};
constexpr native_method at_rotate[] = {
    {post, native::rotate_secret, right::manage, "rotateSecret",
     "Replace the secret and return it; the previous one also signs for a day",
     0, in_prefer, media::json_or_empty, "SecretChange", of_subscription_changed, for_subscription_change}};
constexpr native_method at_retry[] = {
    {post, native::retry_subscription, right::manage, "retrySubscription",
     "Send the messages that wait for a retry now",
     0, in_prefer, media::none, {}, of_subscription_changed, for_subscription}};
constexpr native_method at_test[] = {
    {post, native::test_subscription, right::manage, "testSubscription", "Send one signed sample to the URL",
     0, in_prefer, media::none, {}, of_subscription_test, for_subscription}};
constexpr native_method at_schedules[] = {
    {get, native::list_schedules, right::read, "listSchedules",
     "List the queue's schedules; detail=attributes leaves out their messages",
     with_limit | with_marker | with_detail, in_prefer, media::none, {}, of_schedules, for_queue}};
constexpr native_method at_schedule[] = {
    {get, native::show_schedule, right::read, "getSchedule", "Get a schedule with its next times and its last run",
     with_detail, in_prefer, media::none, {}, of_schedule, for_schedule},
    {put, native::put_schedule, right::manage, "putSchedule",
     "Create or replace a schedule; unchanged timing keeps the next due time",
     0, in_prefer | in_if_match | in_none_match, media::json, "ScheduleDefinition", of_schedule_set, for_schedule_set},
    {patch, native::patch_schedule, right::manage, "patchSchedule", "Pause or resume a schedule",
     0, in_prefer | in_if_match | in_none_match,
     media::merge_patch, "SchedulePause", of_schedule_paused, for_schedule_pause},
    {delete_, native::delete_schedule, right::manage, "deleteSchedule",
     "Delete a schedule; messages that it has sent stay",
     0, in_prefer | in_if_match | in_none_match, media::none, {}, of_schedule_gone, for_schedule_gone}};
constexpr native_method at_run[] = {
    {post, native::run_schedule, right::manage, "runSchedule",
     "Send a schedule's message now; its due times stay as they are",
     0, in_prefer | in_key, media::none, {}, of_schedule_run, for_schedule_run}};
constexpr native_method at_retry_jobs[] = {
    {post, native::retry_messages, right::manage, "retryMessages",
     "Make the messages that wait for a retry visible now",
     0, in_prefer, media::none, {}, of_retry_jobs, for_queue}};
constexpr native_method at_retry_group[] = {
    {post, native::retry_group, right::manage, "retryGroup",
     "End a group's hold, and the delays of its jobs after a failure or release",
     with_group, in_prefer, media::none, {}, of_retry_group, for_queue}};
constexpr native_method at_openapi[] = {
    {get, native::show_openapi, right::open, "openapi", "Get the OpenAPI document of this listener",
     0, in_prefer | in_if_match | in_if_none_match, media::none, {}, of_openapi, for_openapi}};
constexpr native_method at_problem[] = {
    {get, native::explain_problem, right::open, "explainProblem", "Explain a problem type",
     0, in_prefer, media::none, {}, of_problem, for_problem}};
constexpr native_method at_live[] = {
    {get, nullptr, right::open, "live", "Check whether the process is responding",
     0, 0, media::none, {}, of_live, {}}};
constexpr native_method at_ready[] = {
    {get, nullptr, right::open, "ready", "Check whether the node is ready to serve requests",
     0, 0, media::none, {}, of_ready, {}}};
constexpr native_method at_caught_up[] = {
    {get, nullptr, right::open, "caughtUp", "Check that the node has caught up",
     0, 0, media::none, {}, of_health_check, {}}};
constexpr native_method at_safe_to_stop[] = {
    {get, nullptr, right::open, "safeToStop", "Check that the node may stop",
     0, 0, media::none, {}, of_health_check, {}}};
constexpr native_method at_metrics[] = {
    {get, nullptr, right::watch, "metrics", "Figures",
     0, 0, media::none, {}, of_metrics, {}}};
// clang-format on

// In the order of place_kind, from root on.
constexpr native_route routes[] = {
    {place_kind::root, "/", "root", at_root},
    {place_kind::service, "/v1.0", "accounts", at_service},
    {place_kind::account, "/v1.0/{account}", "account", at_account},
    {place_kind::limits, "/v1.0/{account}/~limits", "limits", at_limits},
    {place_kind::resolve, "/v1.0/{account}/~resolve", "account", at_resolve},
    {place_kind::queue, "/v1.0/{account}/{queue}", "queue", at_queue},
    {place_kind::message, "/v1.0/{account}/{queue}/{message}", "message", at_message},
    {place_kind::messages, "/v1.0/{account}/{queue}/~messages", "messages", at_messages},
    {place_kind::raw, "/v1.0/{account}/{queue}/~raw", "raw", at_raw},
    {place_kind::ack, "/v1.0/{account}/{queue}/~ack", "ack", at_ack},
    {place_kind::extend, "/v1.0/{account}/{queue}/~extend", "extend", at_extend},
    {place_kind::settle, "/v1.0/{account}/{queue}/~settle", "settle", at_settle},
    {place_kind::retry_jobs, "/v1.0/{account}/{queue}/~retry", "retry", at_retry_jobs},
    {place_kind::retry_group, "/v1.0/{account}/{queue}/~retry-group", "retry", at_retry_group},
    {place_kind::jobs, "/v1.0/{account}/{queue}/~jobs", "jobs", at_jobs},
    {place_kind::job, "/v1.0/{account}/{queue}/~jobs/{message}", "jobs", at_job},
    {place_kind::finished, "/v1.0/{account}/{queue}/~finished", "jobs", at_finished},
    {place_kind::parts, "/v1.0/{account}/{queue}/~parts", "parts", at_parts},
    {place_kind::tally, "/v1.0/{account}/{queue}/~parts/{key}", "parts", at_tally},
    {place_kind::stats, "/v1.0/{account}/{queue}/~stats", "stats", at_stats},
    {place_kind::settings, "/v1.0/{account}/{queue}/~settings", "settings", at_settings},
    {place_kind::redrive, "/v1.0/{account}/{queue}/~redrive", "redrive", at_redrive},
    {place_kind::tasks, "/v1.0/{account}/{queue}/~tasks", "tasks", at_tasks},
    {place_kind::task, "/v1.0/{account}/{queue}/~tasks/{task}", "task", at_task},
    {place_kind::subscriptions, "/v1.0/{account}/{queue}/~subscriptions", "subscriptions", at_subscriptions},
    {place_kind::subscription, "/v1.0/{account}/{queue}/~subscriptions/{subscription}", "subscriptions",
     at_subscription},
    {place_kind::rotate, "/v1.0/{account}/{queue}/~subscriptions/{subscription}/~rotate", "subscriptions", at_rotate},
    {place_kind::retry, "/v1.0/{account}/{queue}/~subscriptions/{subscription}/~retry", "subscriptions", at_retry},
    {place_kind::test, "/v1.0/{account}/{queue}/~subscriptions/{subscription}/~test", "subscriptions", at_test},
    {place_kind::schedules, "/v1.0/{account}/{queue}/~schedules", "schedules", at_schedules},
    {place_kind::schedule, "/v1.0/{account}/{queue}/~schedules/{schedule}", "schedules", at_schedule},
    {place_kind::run, "/v1.0/{account}/{queue}/~schedules/{schedule}/~run", "schedules", at_run},
    {place_kind::openapi, "/openapi.json", "document", at_openapi},
    {place_kind::problem, "/problems/{slug}", "document", at_problem},
    {place_kind::live, "/healthz/live", "health", at_live},
    {place_kind::ready, "/healthz/ready", "health", at_ready},
    {place_kind::caught_up, "/healthz/caught-up", "health", at_caught_up},
    {place_kind::safe_to_stop, "/healthz/safe-to-stop", "health", at_safe_to_stop},
    {place_kind::metrics, "/metrics", "metrics", at_metrics},
};
static_assert(std::size(routes) == static_cast<std::size_t>(place_kind::metrics));

} // namespace

std::span<const native_route> native_routes() { return routes; }

std::span<const problem_type> common_problems() { return of_any; }
std::span<const problem_type> change_problems() { return of_change; }

} // namespace burrow
