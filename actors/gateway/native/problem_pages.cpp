#include "actors/gateway/native/problem_pages.hpp"

#include "actors/text/json_write.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace burrow {
namespace {

constexpr std::string_view wait_and_repeat = "Wait for the time given in Retry-After, then retry the request.";

// In the order of problem_type.
constexpr std::array pages = {
    problem_page{
        "An account name, queue name or message id is invalid. It must be 1 to 255 bytes of correctly percent-encoded "
        "UTF-8, must not contain slashes or control characters, and must not start with a tilde.",
        "Use a valid name."},
    problem_page{
        "A parameter, header or JSON field has an invalid value, or a request that can change data has an unknown "
        "parameter. `parameter` identifies it.",
        "Correct the request. For an unknown name, `detail` suggests the closest valid one. Nothing was changed."},
    problem_page{"The cursor is corrupt, belongs to another queue, or was created for a different order.",
                 "Start again without a cursor, or use a cursor from this list with its original order."},
    problem_page{"The body is not valid UTF-8 JSON, or does not have the expected structure.", "Correct the body."},
    problem_page{"A setting is unknown or out of range. `errors` lists each one.",
                 "Correct the settings listed in `errors`."},
    problem_page{"The message's ttl is unlimited or exceeds the queue's max_ttl.",
                 "Use a shorter ttl, or change the queue's max_ttl."},
    problem_page{"The request is not valid HTTP/1.1.", "Check the client and any proxy."},
    problem_page{"The credential is missing or no longer valid.", "Send a valid credential."},
    problem_page{"The credential belongs to another account, or its role does not allow the request.",
                 "Use a credential that allows the request. The response does not reveal whether the resource exists."},
    problem_page{"The operation is disabled on this listener.",
                 "Specify an account. Operations on all accounts require an operator."},
    problem_page{"Sec-Fetch-Site or Origin shows that a browser sent the request from a page of another origin. Such "
                 "requests cannot change data.",
                 "Send the request from a page of this service, or from a client that is not a browser. If a proxy "
                 "rewrites Host, add the service's name to the http.names setting."},
    problem_page{"The request reached a loopback address with a host name that this node does not recognize. Such "
                 "names are rejected, because any web page can point its own name at a loopback address.",
                 "Use the IP address or localhost, or add the name to the http.names setting."},
    problem_page{"The path does not exist.", "Check the path. /openapi.json lists all paths."},
    problem_page{"The account has no queue with messages, or no queue matches.",
                 "No action is needed. The result is empty."},
    problem_page{"The queue has no messages.", "No action is needed. To wait for a message, use `wait`."},
    problem_page{"The message does not exist, or no message matches. It may have been deleted, have expired, be "
                 "hidden, or never have been inserted.",
                 "A worker that gets this no longer holds the message and should abandon the work."},
    problem_page{"The queue has no such task, or the task is no longer among the last 50.", "List the queue's tasks."},
    problem_page{"The subscription does not exist. It may have been deleted or have expired, and its delivery queue "
                 "with it.",
                 "List the queue's subscriptions."},
    problem_page{"The queue has no schedule with this name.", "List the queue's schedules."},
    problem_page{"The queue has no job with this id, and keeps no ending of one. It was never sent, was purged or "
                 "erased, or has "
                 "ended without keep_finished or before kept_since.",
                 "Check the id. To look up jobs that have ended, set or raise keep_finished."},
    problem_page{"Only a finished job can be erased, and this one is still in the queue.",
                 "Wait for its end, or delete its message. Then erase it."},
    problem_page{"The queue has no tally with this key. A tally is erased when its parent has ended or was replaced.",
                 "Use the queue and the key that the parent shows in `parts`."},
    problem_page{"The parts that exist are not exactly those below `total`, or the outcome `wait` has come without the "
                 "`total` of the same claim.",
                 "Number the parts from 0 without gaps, and send the same parts in every attempt. Then send `total`, "
                 "and wait with the key that it returns."},
    problem_page{"The path does not support this method.", "Use one of the methods in the Allow header."},
    problem_page{"The Accept header allows none of the available media types.",
                 "Accept a different media type, or */*."},
    problem_page{"The request's Content-Type is not supported at this path.",
                 "Send JSON with Content-Type: application/json."},
    problem_page{"The request's headers or body did not arrive in time.", "Retry the request on a new connection."},
    problem_page{"The queue is paused for this kind of request.", "Wait until the queue is resumed."},
    problem_page{
        "A persistent message was sent to a queue with the durability `memory`, which does not survive a crash.",
        "Omit `persistent`, or change the queue's durability."},
    problem_page{"The dead_letter rules would form a loop, or a chain of more than 8 queues.",
                 "Choose another target."},
    problem_page{"The queue already has a running task.", "Wait for the task to finish, or cancel it."},
    problem_page{"The queue already has a subscription with this URL or target queue. `id` identifies it.",
                 "Use or change that subscription. If you do not have its secret, rotate it."},
    problem_page{"The first request with this Idempotency-Key is still in progress.", wait_and_repeat},
    problem_page{"The outcome `reject` has nowhere to put the message: the queue has no dead_letter rule, the rule's "
                 "target does not exist, or the message has been dead-lettered 8 times. The claim continues.",
                 "Give the queue a dead_letter rule, or settle the message with `retry` or `done`."},
    problem_page{"A worker holds the message, so `at` cannot reschedule it.",
                 "Wait until the claim ends. The worker itself can settle the message with `release` and `after`."},
    problem_page{"The message was claimed again, replaced or released after this receipt was issued.",
                 "Abandon the work and do not retry. Another worker may hold the message."},
    problem_page{"The resource was changed by another request, or does not exist.",
                 "Read the resource again, then decide whether to retry."},
    problem_page{"The resource already exists.",
                 "If this was a retried insert, it has succeeded. Otherwise, choose another id."},
    problem_page{"The queue requires a receipt, but the request has none.",
                 "Send the receipt that the claim returned."},
    problem_page{"The body is larger than the queue's max_body or max_bytes.",
                 "Send a smaller body, or raise that limit."},
    problem_page{"The request exceeds the size limit: 8 MiB for JSON, 64 KiB for settings.", "Split the request."},
    problem_page{"The batch has more than 100 entries.", "Split the batch."},
    problem_page{"The path and query string are longer than 8 KiB.", "Shorten them."},
    problem_page{"The request has more than 32 KiB of headers, or more than 128 headers.",
                 "Send fewer or shorter headers."},
    problem_page{"The Idempotency-Key was already used for a different request.",
                 "Use a new key for each new request."},
    problem_page{"An atomic batch has an invalid entry, so nothing was stored.",
                 "Correct the entries listed in `errors`."},
    problem_page{"The account has exceeded its rate limit.", wait_and_repeat},
    problem_page{"The account has too many open long polls (`wait`) or streams.", wait_and_repeat},
    problem_page{"The queue has reached its limit of idempotency keys or producers.", wait_and_repeat},
    problem_page{
        "The account has reached its limit of queues or stored bytes, which include finished jobs that queues keep.",
        "Do not retry until you have deleted messages or queues, or the quota has been raised."},
    problem_page{"The queue has reached its limit of messages or bytes.",
                 "Back off, then retry the request. Space is freed as consumers delete messages."},
    problem_page{"The service encountered a bug. The request alone did not cause it.",
                 "Report the error and include the request_id."},
    problem_page{"The request uses a transfer coding other than chunked.",
                 "Send the body chunked, or without a transfer coding."},
    problem_page{"The queue's shard currently has no leader. Nothing was changed.", wait_and_repeat},
    problem_page{"The node is stopping. Nothing was changed.", "Retry the request on another node, or wait."},
    problem_page{"The node is short of memory or processing time. Nothing was changed.", wait_and_repeat},
    problem_page{"There is not enough disk space for inserts. Nothing was changed. Takes and deletes still work.",
                 wait_and_repeat},
    problem_page{"Something that the request needs is unavailable, such as the queue's shard or Keystone. `detail` "
                 "names it. Nothing was changed.",
                 wait_and_repeat},
    problem_page{"The request may or may not have taken effect, because the leader was lost or the request timed out.",
                 "Retry the request with the same id, idempotency key or receipt."},
    problem_page{"A field or parameter of an admin request is missing or invalid.",
                 "Correct the item named in `detail`. Nothing was changed."},
    problem_page{"No node in the cluster has this name or id.", "Run burrow members to list the nodes."},
    problem_page{"The request would cause the loss of a replica, a majority or a zone, or does not apply in the "
                 "current state. `detail` gives the reason, and `plan` shows what would have been done.",
                 "Fix the cause. If the plan allows it, you can force the request by giving a reason."},
    problem_page{"The node is not part of a cluster, so there is no other node to move anything to.",
                 "Join other nodes to it first."},
    problem_page{"A backup or tenant restore is already running. A cluster runs only one at a time.",
                 "Wait for the backup to finish, or cancel it."},
    problem_page{"The target file system does not have enough free space for the backup.",
                 "Free some space, or choose another directory."},
    problem_page{"`directory` must be the absolute path of a new or empty directory on the node.",
                 "Choose another directory."},
    problem_page{"A read or write failed during the backup; `detail` says which. The partial backup was removed.",
                 "Check the disks, then start the backup again."},
    problem_page{
        "The request must be recorded on disk before it is executed, and that write failed. Nothing was changed.",
        "Check the disk of the data directory. The node cannot operate safely without it."},
    problem_page{"No key has this id.", "List the keys. A deleted key cannot be restored."},
    problem_page{"No tenant has this name.", "List the tenants, or create this one."},
};
static_assert(pages.size() == problem_types);

constexpr std::string_view json_type = "application/json", html_type = "text/html";

/// The weight that an Accept list gives a type, in thousandths; the most specific range counts (RFC 9110 12.5.1).
int weight_of(std::string_view accept, std::string_view type) {
  const std::string_view family = type.substr(0, type.find('/'));
  int best = 0, rank = 0;
  while (!accept.empty()) {
    auto range = accept.substr(0, accept.find(','));
    accept.remove_prefix(std::min(accept.size(), range.size() + 1));
    auto weight = range.find(';') == range.npos ? std::string_view{} : range.substr(range.find(';') + 1);
    range = range.substr(0, range.find(';'));
    while (range.starts_with(' ')) range.remove_prefix(1);
    while (range.ends_with(' ')) range.remove_suffix(1);
    const bool is_family = range.ends_with("/*") && range.substr(0, range.size() - 2) == family;
    const int found = equal_ignoring_case(range, type) ? 3 : is_family ? 2 : range == "*/*" ? 1 : 0;
    if (found <= rank) continue;
    rank = found;
    best = 1000;
    if (const auto q = weight.find("q="); q != weight.npos) {
      double value = 1;
      weight.remove_prefix(q + 2);
      if (std::from_chars(weight.data(), weight.data() + weight.size(), value).ec == std::errc{})
        best = static_cast<int>(std::clamp(value, 0.0, 1.0) * 1000);
    }
  }
  return best;
}

/// Our own texts hold none of the characters that HTML would want escaped.
std::string html_of(const problem_facts& facts, const problem_page& text) {
  std::string out = "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><title>";
  out += facts.slug;
  out += "</title></head><body>\n<h1>";
  out += facts.title;
  out += "</h1>\n<p>Status ";
  append_number(out, facts.status);
  out += ", <code>/problems/";
  out += facts.slug;
  out += facts.retryable ? "</code>. A retry may succeed.</p>\n<h2>What it means</h2>\n<p>"
                         : "</code>. A retry will not succeed.</p>\n<h2>What it means</h2>\n<p>";
  out += text.meaning;
  out += "</p>\n<h2>What to do</h2>\n<p>";
  out += text.what_to_do;
  return out + "</p>\n</body></html>\n";
}

std::string json_of(const problem_facts& facts, const problem_page& text) {
  json_writer json;
  json.begin_object();
  write_problem_type(json, facts);
  json.member("status", facts.status);
  json.member("retryable", facts.retryable);
  json.member("meaning", text.meaning);
  json.member("what_to_do", text.what_to_do);
  return json.end_object().take();
}

} // namespace

const problem_page& page_of(problem_type type) { return pages[static_cast<std::size_t>(type)]; }

http_response problem_page_response(const http_request& request, std::string_view slug) {
  std::size_t at = 0;
  while (at < problem_types && facts_of(static_cast<problem_type>(at)).slug != slug) ++at;
  if (at == problem_types)
    return problem_response(request, {problem_type::not_found, "There is no such problem type.", {}});
  const auto type = static_cast<problem_type>(at);
  const auto accept = request.field("accept");
  const int json = accept.empty() ? 1000 : weight_of(accept, json_type);
  const int html = accept.empty() ? 0 : weight_of(accept, html_type);
  if (json == 0 && html == 0)
    return problem_response(request,
                            {problem_type::not_acceptable, "This page is available only as JSON or HTML.", {}});
  http_response out;
  // Who says nothing in particular is no browser.
  const bool as_html = html > json || (html == json && accept.find(html_type) < accept.find(json_type));
  out.fields.emplace_back("Content-Type", as_html ? "text/html; charset=utf-8" : json_type);
  out.fields.emplace_back("Vary", "Accept");
  out.body = as_html ? html_of(facts_of(type), page_of(type)) : json_of(facts_of(type), page_of(type));
  return out;
}

} // namespace burrow
