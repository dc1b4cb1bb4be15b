// GET, POST and DELETE on one message. PUT is in inserts.cpp.
#include "actors/gateway/native/etags.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/message_json.hpp"
#include "actors/text/trace_context.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::native {
namespace {

/// Versions named by If-Match. What is no strong ETag of ours matches nothing, as version 0 does; nor does one beyond
/// those that a logged command has room for.
std::vector<std::uint64_t> versions_of(const named_tags& wanted) {
  std::vector<std::uint64_t> out;
  for (const auto tag : wanted.tags) {
    if (const auto version = number_in(tag); version && out.size() < limits::batch_entries_max) out.push_back(*version);
  }
  if (out.empty()) out.push_back(0);
  return out;
}

http_response message_response(const request& r, const queue::message& message, instant now,
                               const operation_result& outcome) {
  if (r.detail() == detail_level::none) return empty_response();
  auto response = empty_response(200);
  if (r.detail() == detail_level::id) {
    response.fields.emplace_back("Content-Type", "text/plain; charset=utf-8");
    response.body = message.shown_id();
  } else if (r.detail() == detail_level::body) {
    response.fields.emplace_back("Content-Type", content_type_of(message));
    if (const auto trace = message_trace(message.attributes).parent; !trace.empty())
      response.fields.emplace_back("Burrow-Message-Traceparent", trace);
    response.body = message.client_body(body_at(outcome, 0));
  } else {
    message_view view{&r.queue, &r.with.seals, now};
    view.advance(outcome.shard_of(0), message.place);
    json_writer json;
    write_message(json, view, r.detail(), message, body_at(outcome, 0));
    response.fields.emplace_back("Content-Type", "application/json");
    response.body = json.take();
  }
  response.fields.emplace_back("Cache-Control", "no-store");
  return response;
}

/// Runs a `change` or `remove` of the message.
step submit_to_message(const request& r, std::shared_ptr<operation> command) {
  const auto respond = [&r](const queue::targets_reply& reply, const operation_result& outcome) -> step {
    const errc code = reply.items.empty() ? errc::message_not_found : reply.items[0].problem;
    if (code != errc::ok) return refusal(problem_of_message(code));
    const auto& message = reply.items[0].item;
    return with_durability(message ? message_response(r, *message, reply.now, outcome) : empty_response());
  };
  command->want_bodies = r.shows_bodies();
  step next = perform<queue::targets_reply>(std::move(command), respond);
  next.options.unless = excluded_versions(r.http);
  next.options.mergeable = true;
  return next;
}

/// A POST that has nothing to change.
step leave_message_unchanged(const request& r) {
  const auto respond = [&r](const queue::message_answer& found, const operation_result& outcome) -> step {
    if (!found.item) return refusal(problem_type::message_not_found);
    return with_durability(message_response(r, *found.item, found.now, outcome));
  };
  step next = perform<queue::message_answer>(r.queue, queue::get_message{r.id}, respond);
  next.operation->want_bodies = r.shows_bodies();
  next.options.unless = excluded_versions(r.http);
  return next;
}

} // namespace

std::optional<problem> read_message_guard(const request& r, queue::condition& guard) {
  const auto sealed = r.query.receipt ? std::string_view{*r.query.receipt} : r.http.field("burrow-receipt");
  if (!sealed.empty()) {
    const auto opened = r.with.seals.open_receipt(r.queue, sealed);
    if (!opened) return refusal(problem_type::receipt_stale, "The receipt was not issued by this queue.");
    opened->add_to(guard);
  }
  const named_tags match(r.http, "if-match");
  guard.if_match_any = match.any;
  if (match.given && !match.any) guard.if_match = versions_of(match);
  guard.if_none_match = named_tags(r.http, "if-none-match").any;
  return std::nullopt;
}

step show_message(request& r) {
  const auto respond = [&r](const queue::message_answer& found, const operation_result& outcome) -> step {
    if (!found.item) return refusal(problem_type::message_not_found);
    const auto etag = etag_of(found.item->version());
    if (auto other = instead_of(r.http, etag)) return *other;
    auto response = message_response(r, *found.item, found.now, outcome);
    response.fields.emplace(response.fields.begin(), "ETag", etag);
    return response;
  };
  step next = perform<queue::message_answer>(r.queue, queue::get_message{r.id}, respond);
  next.operation->want_bodies = r.shows_bodies();
  return next;
}

step change_message(request& r) {
  queue::target target{r.id, {}};
  if (auto invalid = read_message_guard(r, target.guard)) return *invalid;
  if (r.query.run_now && r.query.hide != 0) return bad_parameter("run_now", "requires hide=0.");
  // With a receipt, `hide` is the length of a claim, which may outlast the message.
  if (!target.guard.receipt && expires_unseen(r.query.hide, r.query.ttl))
    return bad_parameter("hide", hide_within_ttl_rule);
  if (!r.query.ttl && !r.query.hide && !r.query.at && target.guard == queue::condition{})
    return leave_message_unchanged(r);
  queue::change change;
  change.targets.push_back(std::move(target));
  if (r.query.ttl) change.ttl = std::chrono::seconds{*r.query.ttl};
  if (r.query.hide) change.hide = std::chrono::seconds{*r.query.hide};
  change.due = r.query.at;
  change.runs_now = r.query.run_now;
  return submit_to_message(r, make_operation(r.queue, std::move(change)));
}

step delete_message(request& r) {
  queue::remove removal;
  removal.targets.push_back({r.id, {}});
  if (auto invalid = read_message_guard(r, removal.targets[0].guard)) return *invalid;
  return submit_to_message(r, make_operation(r.queue, std::move(removal)));
}

} // namespace burrow::native
