#include "actors/gateway/api/problem.hpp"

#include "actors/text/json_scan.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/base/assert.hpp"

#include <array>

namespace burrow {
namespace {

// In the order of problem_type.
constexpr std::array problem_table = {
    problem_facts{400, "invalid-name", "Invalid name", false},
    problem_facts{400, "invalid-parameter", "Invalid parameter", false},
    problem_facts{400, "invalid-cursor", "Invalid cursor", false},
    problem_facts{400, "invalid-json", "Invalid JSON body", false},
    problem_facts{400, "invalid-settings", "Invalid settings", false},
    problem_facts{400, "ttl-too-long", "The ttl exceeds the queue's limit", false},
    problem_facts{400, "bad-request", "Request is not valid HTTP", false},
    problem_facts{401, "unauthorized", "Missing or invalid credential", false},
    problem_facts{403, "forbidden", "Permission denied", false},
    problem_facts{403, "operation-disabled", "Operation is disabled", false},
    problem_facts{403, "cross-origin", "Cross-origin request is not allowed", false},
    problem_facts{421, "misdirected-request", "Host is not served at this address", false},
    problem_facts{404, "not-found", "Path not found", false},
    problem_facts{404, "account-not-found", "Account has no queues", false},
    problem_facts{404, "queue-not-found", "Queue has no messages", false},
    problem_facts{404, "message-not-found", "No such message", false},
    problem_facts{404, "task-not-found", "No such task", false},
    problem_facts{404, "subscription-not-found", "No such subscription", false},
    problem_facts{404, "schedule-not-found", "No such schedule", false},
    problem_facts{404, "job-not-found", "No such job", false},
    problem_facts{409, "job-not-finished", "Job has not finished", false},
    problem_facts{404, "parts-not-found", "No such parts", false},
    problem_facts{409, "parts-mismatch", "Parts do not match their total", false},
    problem_facts{405, "method-not-allowed", "Method not allowed", false},
    problem_facts{406, "not-acceptable", "No acceptable media type", false},
    problem_facts{415, "unsupported-media-type", "Unsupported Content-Type", false},
    problem_facts{408, "request-timeout", "Request timed out", true},
    problem_facts{409, "queue-paused", "Queue is paused", true},
    problem_facts{409, "durability-unavailable", "Queue does not support this durability", false},
    problem_facts{409, "dead-letter-loop", "Dead-letter rules form a loop", false},
    problem_facts{409, "task-running", "Another task is running", true},
    problem_facts{409, "subscription-exists", "Target is already subscribed", false},
    problem_facts{409, "idempotency-in-progress", "Original request is still in progress", true, 1},
    problem_facts{409, "no-dead-letter", "Message cannot become a dead letter", false},
    problem_facts{409, "message-claimed", "Message is claimed", false},
    problem_facts{412, "receipt-stale", "Receipt is no longer valid", false},
    problem_facts{412, "etag-mismatch", "ETag does not match", false},
    problem_facts{412, "already-exists", "Message already exists", false},
    problem_facts{428, "receipt-required", "Queue requires a receipt", false},
    problem_facts{413, "body-too-large", "Message body too large", false},
    problem_facts{413, "request-too-large", "Request too large", false},
    problem_facts{413, "batch-too-large", "Batch has too many entries", false},
    problem_facts{414, "uri-too-long", "Path and query string are too long", false},
    problem_facts{431, "headers-too-large", "Headers are too large", false},
    problem_facts{422, "idempotency-key-reused", "Idempotency key was used for a different request", false},
    problem_facts{422, "batch-rejected", "Batch has an invalid entry; nothing was stored", false},
    problem_facts{429, "rate-limited", "Rate limit exceeded", true, 1},
    problem_facts{429, "too-many-waiters", "Account has too many long polls", true, 1},
    problem_facts{429, "dedupe-full", "Queue has too many idempotency keys or producers", true, 60},
    problem_facts{429, "quota-exceeded", "Account quota exceeded", false},
    problem_facts{429, "queue-full", "Queue is full", true},
    problem_facts{500, "internal", "Internal server error", true},
    problem_facts{501, "not-implemented", "Unsupported transfer coding", false},
    problem_facts{503, "no-leader", "Queue currently has no leader", true, 1},
    problem_facts{503, "draining", "Node is stopping", true, 1},
    problem_facts{503, "overloaded", "Node is short of resources", true, 1},
    problem_facts{503, "no-space", "Not enough disk space", true, 10},
    problem_facts{503, "unavailable", "Service is unavailable", true, 5},
    problem_facts{504, "commit-unknown", "Outcome is unknown", true},
    problem_facts{400, "malformed", "Request is malformed", false},
    problem_facts{404, "node-not-found", "No such node", false},
    problem_facts{409, "refused", "Request refused", false},
    problem_facts{409, "no-cluster", "Node is not part of a cluster", false},
    problem_facts{409, "backup-running", "A backup is already running", false},
    problem_facts{409, "no-room", "Not enough space for the backup", false},
    problem_facts{422, "invalid-directory", "Invalid backup directory", false},
    problem_facts{500, "backup-failed", "Backup failed", false},
    problem_facts{500, "not-written", "Request could not be recorded on disk", false},
    problem_facts{404, "key-not-found", "No such key", false},
    problem_facts{404, "tenant-not-found", "No such tenant", false},
};
static_assert(problem_table.size() == problem_types);

bool takes_only_text(std::string_view accept) {
  return accept.find("text/plain") != std::string_view::npos && accept.find("json") == std::string_view::npos &&
         accept.find("*/*") == std::string_view::npos && accept.find("application/") == std::string_view::npos;
}

std::string problem_json(const http_request& request, const problem& what, const problem_facts& facts) {
  json_writer json;
  json.begin_object();
  write_problem_type(json, facts);
  json.member("status", facts.status);
  json.member("detail", what.detail.empty() ? facts.title : std::string_view{what.detail});
  if (!request.path.empty() && utf8_is_valid(request.path)) json.member("instance", request.public_path());
  json.member("request_id", request.request_id);
  json.member("retryable", facts.retryable || what.is_retryable);
  json.members_of(what.members);
  return json.end_object().take();
}

} // namespace

const problem_facts& facts_of(problem_type type) { return problem_table[static_cast<std::size_t>(type)]; }

// clang-format off
problem_type problem_of(errc code) {
  using enum problem_type;
  switch (code) {
    case errc::queue_not_found: return queue_not_found;
    case errc::message_not_found: return message_not_found;
    case errc::account_not_found: return account_not_found;
    case errc::receipt_stale: return receipt_stale;
    case errc::receipt_required: return receipt_required;
    case errc::no_dead_letter: return no_dead_letter;
    case errc::parts_mismatch: return parts_mismatch;
    case errc::parts_unsupported: return invalid_parameter;
    case errc::message_claimed: return message_claimed;
    case errc::etag_mismatch: return etag_mismatch;
    case errc::already_exists: return already_exists;
    case errc::body_too_large: return body_too_large;
    case errc::too_large: return request_too_large;
    case errc::batch_rejected: return batch_rejected;
    case errc::idempotency_key_reused: return idempotency_key_reused;
    case errc::idempotency_in_progress: return idempotency_in_progress;
    case errc::dedupe_full: return dedupe_full;
    case errc::too_many_subscriptions:
    case errc::quota_exceeded: return quota_exceeded;
    case errc::queue_full: return queue_full;
    case errc::queue_paused: return queue_paused;
    case errc::ttl_too_long: return ttl_too_long;
    case errc::durability_unavailable: return durability_unavailable;
    case errc::dead_letter_loop: return dead_letter_loop;
    case errc::task_running: return task_running;
    case errc::task_not_found: return task_not_found;
    case errc::subscription_not_found: return subscription_not_found;
    case errc::subscription_exists: return subscription_exists;
    case errc::schedule_not_found: return schedule_not_found;
    case errc::too_many_copies: return batch_too_large;
    case errc::invalid_settings: return invalid_settings;
    case errc::invalid_parameter: return invalid_parameter;
    case errc::invalid_name: return invalid_name;
    case errc::invalid_cursor: return invalid_cursor;
    case errc::malformed: return invalid_json;
    case errc::not_leader:
    case errc::transferring: return no_leader;
    case errc::moved: case errc::behind:
    case errc::busy: return overloaded;
    case errc::no_space: return no_space;
    case errc::unavailable: return unavailable;
    case errc::draining: return draining;
    case errc::too_many_waiters: return too_many_waiters;
    case errc::timed_out:
    case errc::quota_contended: return overloaded;
    case errc::session_lost:
    case errc::unknown_outcome: return commit_unknown;
    // clang-format off
    case errc::topic_changed: return overloaded;
    case errc::group_required: case errc::partitioned: case errc::is_topic: case errc::not_a_topic:
    case errc::queue_not_empty: return invalid_parameter;
    case errc::ok: case errc::not_here: case errc::corrupt: case errc::io_failed: case errc::lost_writes:
    case errc::config_invalid: case errc::sync_failed: return internal;
    // clang-format on
  }
  return internal;
}
// clang-format on

std::string insert_refusal_detail(errc code) {
  if (code == errc::parts_unsupported)
    return "A fifo queue, a topic or a delivery queue cannot hold parts. Send them to another queue.";
  if (code == errc::parts_mismatch) return "This claim has already sent a total that does not include this part.";
  if (code == errc::subscription_not_found)
    return "This is the delivery queue of a subscription that was deleted or has expired. Use another queue.";
  if (code == errc::is_topic) return "A topic stores no messages, so an insert into it cannot skip the copies.";
  if (code == errc::not_a_topic)
    return "This topic was deleted or never existed. Create it with CreateTopic or burrow topic create.";
  if (code == errc::body_too_large) return "The body is larger than the queue's max_body or max_bytes.";
  if (code == errc::too_large) return "The atomic batch exceeds the queue's max_messages or max_bytes. Split it.";
  return code == errc::queue_full ? "The queue has reached max_messages or max_bytes." : "";
}

problem problem_from(const error& failure) {
  if (failure.code == errc::is_topic && failure.context.empty())
    return {problem_type::invalid_parameter, "This queue is a topic. Take messages from a subscribed queue.", {}};
  // The title of this type also covers a node that is starting, and Keystone.
  const bool is_shard = failure.code == errc::unavailable && failure.context.empty();
  return {problem_of(failure.code), is_shard ? "The queue's shard is out of service." : failure.context,
          failure.cause == error_cause::upgrade_pending ? json_object_with("upgrade_pending", true) : ""};
}

http_response problem_response(const http_request& request, const problem& what) {
  const auto& facts = facts_of(what.type);
  http_response out;
  out.status = facts.status;
  if (takes_only_text(request.field("accept"))) {
    out.fields.emplace_back("Content-Type", "text/plain; charset=utf-8");
    out.body = what.detail.empty() ? facts.title : std::string_view{what.detail};
    out.body += '\n';
  } else {
    out.fields.emplace_back("Content-Type", "application/problem+json");
    out.body = problem_json(request, what, facts);
  }
  if (facts.retry_after > 0) out.fields.emplace_back("Retry-After", std::to_string(facts.retry_after));
  return out;
}

void write_problem_type(json_writer& json, const problem_facts& facts) {
  json.member("type", std::string{"/problems/"}.append(facts.slug));
  json.member("title", facts.title);
}

std::string errors_member(const std::vector<field_error>& errors) {
  json_writer json;
  json.begin_object().begin_array("errors");
  for (const auto& [pointer, detail] : errors)
    json.begin_object().member("pointer", pointer).member("detail", detail).end_object();
  return json.end_array().end_object().take();
}

} // namespace burrow
