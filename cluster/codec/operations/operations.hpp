// The protobuf form of the queue machine's commands, queries and results, for the log and for forwarding.
//
// Each writer begins with a structured binding of all members, so it does not compile once its type has another one.
// It passes the members that it leaves out to stays_local(). Its reader follows it, and clears `reader::ok` if the
// input is malformed or exceeds a limit. The limits of commands are checked by check_limits() instead.
#pragma once

#include "cluster/codec/operations/fields.hpp"
#include "cluster/queue/types/query.hpp"

namespace burrow::codec {

// messages.cpp
void write(proto::attributes& out, const queue::message_attributes& in);
[[nodiscard]] queue::message_attributes read(reader& r, const proto::attributes& in);
void write(proto::dead_letter_origin& out, const queue::dead_letter_origin& in);
[[nodiscard]] queue::dead_letter_origin read(reader& r, const proto::dead_letter_origin& in);
void write(proto::job_error& out, const queue::job_error& in);
[[nodiscard]] queue::job_error read(const proto::job_error& in);
void write(proto::body_reference& out, const queue::body_ref& in);
[[nodiscard]] queue::body_ref read(const proto::body_reference& in);
void write(proto::message_view& out, const queue::message& in);
[[nodiscard]] queue::message read(reader& r, const proto::message_view& in);
void write(proto::forward_get_bodies& out, const std::vector<queue::body_ref>& in);
[[nodiscard]] std::vector<queue::body_ref> read(reader& r, const proto::forward_get_bodies& in);
void write(body_fields& out, const std::vector<shared_bytes>& in);
[[nodiscard]] std::vector<shared_bytes> read(reader& r, body_fields& in);
void write(proto::position& out, const queue::position& in);
[[nodiscard]] queue::position read(reader& r, const proto::position& in);
void write(proto::query& out, const queue::list_messages& in);
[[nodiscard]] queue::list_messages read(reader& r, const proto::list_messages& in);
void write(proto::query& out, const queue::get_claim& in);
[[nodiscard]] queue::get_claim read(const proto::get_claim& in);
void write(proto::answer& out, const queue::messages_answer& in);
[[nodiscard]] queue::messages_answer read(reader& r, const proto::messages_answer& in);
void write(proto::query& out, const queue::get_message& in);
[[nodiscard]] queue::get_message read(reader& r, const proto::get_message& in);
void write(proto::answer& out, const queue::message_answer& in);
[[nodiscard]] queue::message_answer read(reader& r, const proto::message_answer& in);

// jobs.cpp
void write(proto::job_status& out, const queue::job_status& in);
[[nodiscard]] queue::job_status read(reader& r, const proto::job_status& in);
void write(proto::query& out, const queue::get_jobs& in);
[[nodiscard]] queue::get_jobs read(reader& r, const proto::get_jobs& in);
void write(proto::answer& out, const queue::jobs_answer& in);
[[nodiscard]] queue::jobs_answer read(reader& r, const proto::jobs_answer& in);
void write(proto::query& out, const queue::list_endings& in);
[[nodiscard]] queue::list_endings read(reader& r, const proto::list_endings& in);
void write(proto::answer& out, const queue::endings_answer& in);
[[nodiscard]] queue::endings_answer read(reader& r, const proto::endings_answer& in);
void write(proto::command& out, const queue::erase_job& in);

// parts.cpp
void write(proto::parts_key& out, const queue::parts_key& in);
[[nodiscard]] queue::parts_key read(const proto::parts_key& in);
void write(proto::parent_link& out, const queue::parent_link& in);
[[nodiscard]] queue::parent_link read(reader& r, const proto::parent_link& in);
void write(proto::part_link& out, const queue::part_link& in);
[[nodiscard]] queue::part_link read(reader& r, const proto::part_link& in);
void write(proto::parts_plan& out, const queue::parts_plan& in);
[[nodiscard]] queue::parts_plan read(reader& r, const proto::parts_plan& in);
void write(proto::parts_sender& out, const queue::parts_sender& in);
[[nodiscard]] queue::parts_sender read(reader& r, const proto::parts_sender& in);
void write(proto::parts_summary& out, const queue::parts_summary& in);
[[nodiscard]] queue::parts_summary read(reader& r, const proto::parts_summary& in);
void write(proto::command& out, const queue::seal_parts& in);
[[nodiscard]] queue::seal_parts read(reader& r, const proto::seal_parts& in);
void write(proto::command& out, const queue::report_parts& in);
[[nodiscard]] queue::report_parts read(reader& r, const proto::report_parts& in);
void write(proto::command& out, const queue::revise_tallies& in);
[[nodiscard]] queue::revise_tallies read(reader& r, const proto::revise_tallies& in);
void write(proto::query& out, const queue::list_parts& in);
[[nodiscard]] queue::list_parts read(reader& r, const proto::list_parts& in);
void write(proto::query& out, const queue::list_tallies& in);
[[nodiscard]] queue::list_tallies read(reader& r, const proto::list_tallies& in);
void write(proto::query& out, const queue::check_parents& in);
[[nodiscard]] queue::check_parents read(reader& r, const proto::check_parents& in);
void write(proto::answer& out, const queue::parts_answer& in);
[[nodiscard]] queue::parts_answer read(reader& r, const proto::parts_answer& in);
void write(proto::answer& out, const queue::tallies_answer& in);
[[nodiscard]] queue::tallies_answer read(reader& r, const proto::tallies_answer& in);
void write(proto::answer& out, const queue::parents_answer& in);
[[nodiscard]] queue::parents_answer read(reader& r, const proto::parents_answer& in);

// inserts.cpp
void write(proto::defaults& out, const queue::defaults& in);
[[nodiscard]] queue::defaults read(reader& r, const proto::defaults& in);
void write(proto::dedupe_bounds& out, const queue::dedupe_bounds& in);
[[nodiscard]] queue::dedupe_bounds read(reader& r, const proto::dedupe_bounds& in);
[[nodiscard]] bool is_plain(const queue::condition& c);
void write(proto::condition& out, const queue::condition& in);
[[nodiscard]] queue::condition read(const proto::condition& in);
void write(proto::command& out, const queue::insert& in);
[[nodiscard]] queue::insert read(reader& r, const proto::insert& in);
void write(proto::reply& out, const queue::insert_reply& in);
[[nodiscard]] queue::insert_reply read(reader& r, const proto::insert_reply& in);

// takes.cpp
void write(proto::query& out, const queue::look& in);
[[nodiscard]] queue::look read(reader& r, const proto::look& in);
void write(proto::answer& out, const queue::look_answer& in);
[[nodiscard]] queue::look_answer read(const proto::look_answer& in);
void write(proto::command& out, const queue::take& in);
[[nodiscard]] queue::take read(reader& r, const proto::take& in);
void write(proto::reply& out, const queue::take_reply& in);
[[nodiscard]] queue::take_reply read(reader& r, const proto::take_reply& in);
void write(proto::command& out, const queue::renew& in);
[[nodiscard]] queue::renew read(reader& r, const proto::renew& in);
void write(proto::command& out, const queue::change& in);
[[nodiscard]] queue::change read(reader& r, const proto::change& in);
void write(proto::command& out, const queue::remove& in);
[[nodiscard]] queue::remove read(reader& r, const proto::remove& in);
void write(proto::command& out, const queue::settle& in);
[[nodiscard]] queue::settle read(reader& r, const proto::settle& in);
void write(proto::reply& out, const queue::targets_reply& in);
[[nodiscard]] queue::targets_reply read(reader& r, const proto::targets_reply& in);
void write(proto::command& out, const queue::unclaim& in);
void write(proto::unclaim& out, const queue::unclaim& in);
[[nodiscard]] queue::unclaim read(const proto::unclaim& in);
void write(proto::command& out, const queue::retry_jobs& in);

// settings.cpp
void write(proto::command& out, const queue::configure& in);
[[nodiscard]] queue::configure read(reader& r, const proto::configure& in);
void write(proto::reply& out, const queue::settings_reply& in);
[[nodiscard]] queue::settings_reply read(reader& r, const proto::settings_reply& in);
void write(proto::query& out, const queue::get_settings&);
void write(proto::answer& out, const queue::settings_answer& in);
[[nodiscard]] queue::settings_answer read(reader& r, const proto::settings_answer& in);
void write(proto::layout_mismatch& out, const queue::layout_mismatch& in);
void write(proto::reply& out, const queue::layout_mismatch& in);
void write(proto::answer& out, const queue::layout_mismatch& in);
[[nodiscard]] queue::layout_mismatch read(reader& r, const proto::layout_mismatch& in);

// summaries.cpp
void write(proto::query& out, const queue::queue_stats&);
void write(proto::answer& out, const queue::stats_answer& in);
[[nodiscard]] queue::stats_answer read(reader& r, const proto::stats_answer& in);
void write(proto::query& out, const queue::list_queues& in);
[[nodiscard]] queue::list_queues read(reader& r, const proto::list_queues& in);
void write(proto::answer& out, const queue::queues_answer& in);
[[nodiscard]] queue::queues_answer read(reader& r, const proto::queues_answer& in);
void write(proto::query& out, const queue::list_tenants& in);
[[nodiscard]] queue::list_tenants read(reader& r, const proto::list_tenants& in);
void write(proto::query& out, const queue::tenant_total& in);
[[nodiscard]] queue::tenant_total read(reader& r, const proto::tenant_total& in);
void write(proto::answer& out, const queue::tenants_answer& in);
[[nodiscard]] queue::tenants_answer read(reader& r, const proto::tenants_answer& in);

// tasks.cpp
void write(proto::command& out, const queue::purge& in);
[[nodiscard]] queue::purge read(const proto::purge& in);
void write(proto::reply& out, const queue::purge_reply& in);
[[nodiscard]] queue::purge_reply read(const proto::purge_reply& in);
void write(proto::command& out, const queue::redrive& in);
[[nodiscard]] queue::redrive read(reader& r, const proto::redrive& in);
void write(proto::command& out, const queue::cancel_task& in);
[[nodiscard]] queue::cancel_task read(const proto::cancel_task& in);
void write(proto::command& out, const queue::redrive_step& in);
[[nodiscard]] queue::redrive_step read(reader& r, const proto::redrive_step& in);
void write(proto::reply& out, const queue::task_reply& in);
[[nodiscard]] queue::task_reply read(reader& r, const proto::task_reply& in);
void write(proto::query& out, const queue::list_tasks&);
void write(proto::answer& out, const queue::tasks_answer& in);
[[nodiscard]] queue::tasks_answer read(reader& r, const proto::tasks_answer& in);
void write(proto::query& out, const queue::get_task& in);
[[nodiscard]] queue::get_task read(const proto::get_task& in);
void write(proto::answer& out, const queue::task_answer& in);
[[nodiscard]] queue::task_answer read(reader& r, const proto::task_answer& in);
void write(proto::query& out, const queue::list_purges& in);
[[nodiscard]] queue::list_purges read(reader& r, const proto::list_purges& in);
void write(proto::answer& out, const queue::purges_answer& in);
[[nodiscard]] queue::purges_answer read(reader& r, const proto::purges_answer& in);
void write(proto::query& out, const queue::look_ahead& in);
[[nodiscard]] queue::look_ahead read(const proto::look_ahead& in);
void write(proto::answer& out, const queue::look_ahead_answer& in);
[[nodiscard]] queue::look_ahead_answer read(reader& r, const proto::look_ahead_answer& in);
void write(proto::query& out, const queue::names_taken& in);
[[nodiscard]] queue::names_taken read(reader& r, const proto::names_taken& in);
void write(proto::answer& out, const queue::names_answer& in);
[[nodiscard]] queue::names_answer read(reader& r, const proto::names_answer& in);

// moves.cpp
void write(proto::move_number& out, const queue::move_number& in);
[[nodiscard]] queue::move_number read(const proto::move_number& in);
void write(proto::query& out, const queue::list_leaving& in);
[[nodiscard]] queue::list_leaving read(reader& r, const proto::list_leaving& in);
void write(proto::answer& out, const queue::leaving_answer& in);
[[nodiscard]] queue::leaving_answer read(reader& r, const proto::leaving_answer& in);
void write(proto::command& out, const queue::arrive& in);
[[nodiscard]] queue::arrive read(reader& r, const proto::arrive& in);
void write(proto::reply& out, const queue::arrive_reply& in);
[[nodiscard]] queue::arrive_reply read(reader& r, const proto::arrive_reply& in);
void write(proto::command& out, const queue::left& in);
[[nodiscard]] queue::left read(reader& r, const proto::left& in);
void write(proto::command& out, const queue::begin_life& in);
[[nodiscard]] queue::begin_life read(const proto::begin_life& in);
void write(proto::command& out, const queue::hold_arrivals& in);
[[nodiscard]] queue::hold_arrivals read(reader& r, const proto::hold_arrivals& in);

// subscriptions.cpp
void write(proto::delivery_health& out, const queue::delivery_health& in);
[[nodiscard]] queue::delivery_health read(reader& r, const proto::delivery_health& in);
void write(proto::command& out, const queue::subscribe& in);
[[nodiscard]] queue::subscribe read(reader& r, const proto::subscribe& in);
void write(proto::reply& out, const queue::subscription_reply& in);
[[nodiscard]] queue::subscription_reply read(reader& r, const proto::subscription_reply& in);
void write(proto::query& out, const queue::list_subscriptions& in);
[[nodiscard]] queue::list_subscriptions read(reader& r, const proto::list_subscriptions& in);
void write(proto::query& out, const queue::list_shard_subscriptions& in);
[[nodiscard]] queue::list_shard_subscriptions read(reader& r, const proto::list_shard_subscriptions& in);
void write(proto::answer& out, const queue::subscriptions_answer& in);
[[nodiscard]] queue::subscriptions_answer read(reader& r, const proto::subscriptions_answer& in);

// schedules.cpp
void write(proto::schedule_run& out, const queue::schedule_run& in);
[[nodiscard]] queue::schedule_run read(reader& r, const proto::schedule_run& in);
void write(proto::command& out, const queue::change_schedule& in);
[[nodiscard]] queue::change_schedule read(reader& r, const proto::change_schedule& in);
void write(proto::query& out, const queue::list_schedules& in);
[[nodiscard]] queue::list_schedules read(reader& r, const proto::list_schedules& in);
void write(proto::answer& out, const queue::schedules_answer& in);
[[nodiscard]] queue::schedules_answer read(reader& r, const proto::schedules_answer& in);
void write(proto::query& out, const queue::list_due_schedules& in);
[[nodiscard]] queue::list_due_schedules read(reader& r, const proto::list_due_schedules& in);
void write(proto::answer& out, const queue::due_schedules_answer& in);
[[nodiscard]] queue::due_schedules_answer read(reader& r, const proto::due_schedules_answer& in);

// shard.cpp
void write(proto::command& out, const queue::clock&);
void write(proto::command& out, const queue::set_version& in);
[[nodiscard]] queue::set_version read(reader& r, const proto::set_version& in);
void write(proto::command& out, const queue::registry_put& in);
[[nodiscard]] queue::registry_put read(const proto::registry_put& in);
void write(proto::query& out, const queue::registry_get& in);
[[nodiscard]] queue::registry_get read(reader& r, const proto::registry_get& in);
void write(proto::answer& out, const queue::registry_answer& in);
[[nodiscard]] queue::registry_answer read(reader& r, const proto::registry_answer& in);

// envelopes.cpp
void write(proto::command& out, const queue::command& in);
[[nodiscard]] queue::command read(reader& r, const proto::command& in);
void write(proto::query& out, const queue::query& in);
[[nodiscard]] queue::query read(reader& r, const proto::query& in);
void write(proto::reply& out, const queue::done_reply& in);
[[nodiscard]] queue::done_reply read(reader& r, const proto::done_reply& in);
void write(proto::reply& out, const queue::refused_reply& in);
[[nodiscard]] queue::refused_reply read(reader& r, const proto::refused_reply& in);
void write_reply(proto::reply& out, const queue::reply& in);
[[nodiscard]] queue::reply read(reader& r, const proto::reply& in);
void write_answer(proto::answer& out, const queue::answer& in);
[[nodiscard]] queue::answer read(reader& r, const proto::answer& in);
void write(proto::forward_error& out, const error& in);
[[nodiscard]] error read(reader& r, const proto::forward_error& in);

/// The limits that check_limits() applies to the messages of an arrival (log_limits.cpp).
[[nodiscard]] bool within_limits(const queue::message& m);

} // namespace burrow::codec
