// ~schedules (native.md section 12.2). A PUT or PATCH reads the schedule afterwards, for its response.
#include "actors/gateway/native/etags.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/idempotency.hpp"
#include "actors/gateway/native/message_json.hpp"
#include "actors/gateway/native/schedule_json.hpp"
#include "actors/text/json_write.hpp"
#include "actors/text/percent.hpp"
#include "cluster/queue/types/jobs/schedule_guard.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/queue/types/version_needed.hpp"
#include "cluster/schedule/runs.hpp"

namespace burrow::native {
namespace {

/// A question mark suggests an expression from Quartz.
bool may_count_sunday_as_one(std::string_view cron) {
  cron = cron.substr(0, cron.find_last_not_of(" \t\r\n") + 1);
  return cron.find('?') != cron.npos && cron.substr(cron.find_last_of(" \t") + 1).find_first_of("1234567") == 0;
}

problem schedule_refusal(errc code) {
  switch (code) {
  case errc::partitioned:
    return {problem_type::invalid_parameter, "A schedule of a partitioned queue cannot have a `group`.", {}};
  case errc::is_topic:
    return {problem_type::invalid_parameter, "A topic keeps no previous message, so `overlap` must be allow.", {}};
  case errc::group_required:
    return {problem_type::invalid_parameter, "This is a FIFO queue, so the message needs a `group`.", {}};
  case errc::invalid_parameter:
    return {problem_type::invalid_parameter, "A delivery queue cannot have schedules. Use its source queue.", {}};
  case errc::body_too_large:
    return {problem_type::body_too_large, "The message's body is larger than the queue's max_body.", {}};
  case errc::ttl_too_long: return {problem_type::ttl_too_long, "The message's `ttl` exceeds the queue's max_ttl.", {}};
  case errc::durability_unavailable:
    return {problem_type::durability_unavailable,
            "The queue has the durability memory, so the message cannot be `persistent`.",
            {}};
  case errc::quota_exceeded:
    return {problem_type::quota_exceeded,
            "The account has reached its limit of schedules, queues or stored bytes (see ~limits), or the queue has "
            "1000 schedules.",
            {}};
  case errc::etag_mismatch:
    return {problem_type::etag_mismatch, "The schedule has changed since you read it. Read it again and retry.", {}};
  default: return problem_from(code);
  }
}

/// A leader of the previous release would ignore the condition or the idempotency key.
bool has_schedule_guards(const request& r) { return r.with.version >= queue::version_0_10; }

http_response schedule_response(const request& r, int status, const queue::schedule& item, bool body_as_text) {
  auto response = uncached_json(status, schedule_json(item, body_as_text));
  if (has_schedule_guards(r)) response.fields.emplace_back("ETag", etag_of(item.revision));
  return response;
}

std::uint32_t schedules_limit(const request& r) {
  constexpr std::uint64_t page_max = queue::schedules_page_max;
  return static_cast<std::uint32_t>(std::min(r.query.limit.value_or(page_max), page_max));
}

/// Reads the schedule that the path names, or else a page of the list.
template <class Then>
step read_schedules(const request& r, Then then) {
  const detail_level detail = r.detail();
  if (detail != detail_level::all && detail != detail_level::attributes && detail != detail_level::full)
    return invalid_request("`detail` must be `attributes`, `all` or `full`.");
  const auto marker = r.query.marker.value_or("");
  if (marker.size() > limits::name_bytes_max) return invalid_request("`marker` must be the name of a schedule.");
  const queue::list_schedules query{r.id, marker, schedules_limit(r), detail != detail_level::attributes};
  return perform<queue::schedules_answer>(r.queue, query, then);
}

/// The schedule is already stored, so a failure to read the settings only omits the warning.
step check_schedule_priority(const queue_ref& queue, std::uint8_t priority, const http_response& response) {
  if (priority == 0) return response;
  const auto respond = [priority, response](const queue::settings_answer& settings) {
    http_response out = response;
    const queue::queue_rules& rules = settings.value.rules;
    if (priority > rules.priority_max() && !rules.is_topic() && !rules.accepts_any_priority())
      add_warning(out, warning_code::priority_lowered,
                  "The priority will be lowered to the highest that the queue has; raise its setting priorities.");
    return out;
  };
  return on_failure(perform<queue::settings_answer>(queue, queue::get_settings{}, respond),
                    [response](const error&) { return response; });
}

step read_schedule_back(const request& r, const queue::change_schedule& command, bool is_new) {
  error unreadable{errc::unknown_outcome, "The change was stored, but could not be read back. Repeat the request."};
  const auto respond = [=, &r](const queue::schedules_answer& page) -> step {
    if (page.items.empty()) return unreadable;
    const bool is_put = command.action == queue::schedule_action::put;
    queue::schedule item = page.items.front();
    if (is_put) item.message = command.message;
    auto response = schedule_response(r, is_new ? 201 : 200, item, false);
    if (is_put && item.is_held && !command.paused)
      add_warning(response, warning_code::still_paused,
                  "An operator has paused the schedule. To resume it, set paused to false.");
    if (is_put && may_count_sunday_as_one(item.timing.cron))
      add_warning(response, warning_code::weekday_number,
                  "Monday is 1 here, but 2 in Quartz and EventBridge. Write the day of the week as a name.");
    if (is_new) response.fields.emplace_back("Location", r.http.public_path());
    response = with_durability(std::move(response));
    return is_put ? check_schedule_priority(r.queue, command.message.attributes.priority, response) : response;
  };
  return on_failure(perform<queue::schedules_answer>(r.queue, queue::list_schedules{.name = r.id}, respond),
                    [unreadable](const error&) { return unreadable; });
}

step apply_schedule_change(const request& r, const queue::change_schedule& command) {
  return perform<queue::done_reply>(r.queue, command, [&r, command](const queue::done_reply& reply) -> step {
    if (reply.problem == errc::etag_mismatch && named_tags(r.http, "if-match").tags.empty())
      return error{errc::busy, "The schedule has just changed, so this change was not made. Retry."};
    if (reply.problem != errc::ok) return schedule_refusal(reply.problem);
    if (command.action == queue::schedule_action::erase) return with_durability(empty_response());
    return read_schedule_back(r, command, reply.changed);
  });
}

/// `current` has the schedule, if it exists.
std::optional<problem> check_schedule_conditions(const request& r, const queue::schedules_answer& current) {
  const named_tags wanted(r.http, "if-match");
  if (current.items.empty()) {
    if (!wanted.given) return std::nullopt;
    return refusal(problem_type::etag_mismatch, "The schedule does not exist. It may have been deleted.");
  }
  const auto etag = etag_of(current.items.front().revision);
  if (wanted.given && !wanted.match(etag)) return schedule_refusal(errc::etag_mismatch);
  if (!named_tags(r.http, "if-none-match").name(etag)) return std::nullopt;
  return refusal(problem_type::already_exists, "The schedule exists, and matches If-None-Match.");
}

/// The command is guarded with the revision for which the request's conditions hold.
step submit_schedule_change(const request& r, queue::change_schedule command) {
  if (!named_tags(r.http, "if-match").given && !named_tags(r.http, "if-none-match").given)
    return apply_schedule_change(r, command);
  if (!has_schedule_guards(r)) return queue::upgrade_required(queue::version_0_10);
  const auto apply = [&r, unguarded = std::move(command)](const queue::schedules_answer& current) -> step {
    if (auto failed = check_schedule_conditions(r, current)) return *failed;
    auto guarded = unguarded;
    guarded.run.revision = current.items.empty() ? queue::absent_schedule_revision : current.items.front().revision;
    return apply_schedule_change(r, guarded);
  };
  return perform<queue::schedules_answer>(r.queue, queue::list_schedules{.name = r.id}, apply);
}

step store_schedule(const request& r, bool is_patch) {
  if (!r.has_json_type()) return refusal(problem_type::unsupported_media_type);
  auto parsed = read_schedule_change(r.http.body, r.id, is_patch, r.http.received);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return *invalid;
  auto& command = std::get<queue::change_schedule>(parsed);
  if (command.paused) command.sets_hold = r.prefers("hold-pause");
  command.is_bulk_hold = command.sets_hold && r.prefers("hold-pause=bulk");
  command.fallback = r.with.options.defaults;
  command.schedules_max = r.with.options.schedules_max;
  return submit_schedule_change(r, std::move(command));
}

step respond_to_run(const queue::insert_reply& reply) {
  const errc code = reply.problem != errc::ok ? reply.problem : reply.items.at(0).problem;
  if (code == errc::etag_mismatch)
    return error{errc::busy, "The schedule has just changed, so nothing was sent. Retry."};
  if (code == errc::already_exists)
    return error{code, "The schedule has overlap = skip, and its previous message is still in the queue."};
  if (code == errc::quota_exceeded) return error{code};
  if (code != errc::ok) return schedule_refusal(code);
  auto response = json_response(201, json_object_with("id", reply.items.at(0).id.text26()));
  if (reply.replayed) add_replayed(response);
  return with_durability(std::move(response));
}

} // namespace

step list_schedules(request& r) {
  return read_schedules(r, [&r](const queue::schedules_answer& page) {
    json_writer json;
    json.begin_array();
    for (const auto& item : page.items) json.raw(schedule_json(item, r.detail() == detail_level::full));
    auto response = uncached_json(200, json.end_array().take());
    if (!page.more) return response;
    std::string next = r.http.public_path() + "?limit=" + std::to_string(schedules_limit(r));
    if (r.detail() == detail_level::full) next += "&detail=full";
    if (r.detail() == detail_level::attributes) next += "&detail=attributes";
    percent_append(next.append("&marker="), page.items.back().name);
    response.fields.emplace_back("Link", '<' + next + ">; rel=\"next\"");
    return response;
  });
}

step show_schedule(request& r) {
  return read_schedules(r, [&r](const queue::schedules_answer& found) -> step {
    if (found.items.empty()) return refusal(problem_type::schedule_not_found);
    return schedule_response(r, 200, found.items.front(), r.detail() == detail_level::full);
  });
}

step put_schedule(request& r) { return store_schedule(r, false); }

step patch_schedule(request& r) { return store_schedule(r, true); }

step delete_schedule(request& r) {
  return submit_schedule_change(r, {.action = queue::schedule_action::erase, .run = {.name = r.id}});
}

step run_schedule(request& r) {
  const auto send = [&r](const queue::schedules_answer& found) -> step {
    if (found.items.empty()) return refusal(problem_type::schedule_not_found);
    auto run = std::make_shared<operation>(schedules::plan_manual_run(found.items.front(), found.now));
    auto& insert = std::get<queue::insert>(run->what);
    insert.fallback = r.with.options.defaults;
    if (has_schedule_guards(r)) {
      if (auto invalid = read_key(r.http, hash_of(r.http.body), insert)) return *invalid;
    }
    if (!insert.idempotency_key.empty()) insert.bounds = r.with.options.dedupe;
    return perform<queue::insert_reply>(std::move(run), respond_to_run);
  };
  step read =
      perform<queue::schedules_answer>(r.queue, queue::list_schedules{.name = r.id, .with_messages = true}, send);
  read.withholds_bodies = true;
  return read;
}

} // namespace burrow::native
