#include "actors/gateway/native/schedule_requests.hpp"

#include "actors/gateway/native/dialect_native_path.hpp"
#include "actors/gateway/native/schedule_json.hpp"

namespace burrow {
namespace {

struct schedule_context final : native_context {
  bool is_new = false, asked_for_pause = false;
  std::optional<queue::schedule_message> message; ///< of a PUT
};

plan schedule_plan(const queue_ref& queue, operation_body body) {
  plan out;
  out.what = std::make_shared<operation>();
  out.what->queue = queue;
  out.what->what = std::move(body);
  out.context = std::make_unique<schedule_context>();
  return out;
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
  default: return problem_from(code);
  }
}

http_response schedule_page(const http_request& request, const queue::list_schedules& query,
                            const queue::schedules_answer& page, bool is_full) {
  http_response out{200, {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}}, "[", false};
  for (const auto& item : page.items) append_schedule(out.body.append(out.body.size() > 1 ? ", " : ""), item, is_full);
  out.body += ']';
  if (!page.more) return out;
  std::string next = request.public_path() + "?limit=" + std::to_string(query.limit);
  if (is_full) next += "&detail=full";
  percent_append(next.append(query.with_messages ? "&marker=" : "&detail=attributes&marker="), page.items.back().name);
  out.fields.emplace_back("Link", '<' + next + ">; rel=\"next\"");
  return out;
}

} // namespace

plan begin_schedule_request(const native_options& options, const http_request& request, const parameters& given,
                            const queue_ref& queue, const std::string& name) {
  if (is_safe(request.method)) {
    const detail_level detail = given.detail.value_or(detail_level::all);
    if (detail != detail_level::all && detail != detail_level::attributes && detail != detail_level::full)
      return at_once(request, {problem_type::invalid_parameter, "`detail` must be `attributes`, `all` or `full`.", {}});
    const auto limit =
        std::min<std::uint64_t>(given.limit.value_or(queue::schedules_page_max), queue::schedules_page_max);
    if (given.marker && given.marker->size() > limits::name_bytes_max)
      return at_once(request, {problem_type::invalid_parameter, "`marker` must be the name of a schedule.", {}});
    plan out =
        schedule_plan(queue, queue::list_schedules{name, given.marker.value_or(""), static_cast<std::uint32_t>(limit),
                                                   detail != detail_level::attributes});
    context_of(out).detail = detail;
    return out;
  }
  if (!request.field("if-match").empty() || !request.field("if-none-match").empty())
    return at_once(request,
                   {problem_type::invalid_parameter, "A schedule has no ETag, so a change cannot be conditional.", {}});
  if (request.method == http_method::delete_)
    return schedule_plan(queue, queue::change_schedule{.action = queue::schedule_action::erase, .run = {.name = name}});
  const bool is_patch = request.method == http_method::patch;
  if (!is_json_or_none(request) && !(is_patch && is_merge_patch(request.field("content-type"))))
    return at_once(request, {problem_type::unsupported_media_type, {}, {}});
  auto read = read_schedule_change(request.body, name, is_patch, request.received);
  if (auto* const invalid = std::get_if<problem>(&read)) return at_once(request, std::move(*invalid));
  auto& command = std::get<queue::change_schedule>(read);
  command.sets_hold = can_hold_pauses(options) && (command.paused ? asks_to_hold_pause(request) : command.sets_hold);
  command.fallback = options.defaults;
  command.schedules_max = options.schedules_max;
  return schedule_plan(queue, std::move(command));
}

bool continue_schedule_request(plan& made, const operation_result& outcome) {
  const auto* const command = std::get_if<queue::change_schedule>(&made.what->what);
  const auto* const reply = std::get_if<queue::done_reply>(&outcome.what);
  if (command == nullptr || reply == nullptr || reply->problem != errc::ok ||
      command->action == queue::schedule_action::erase)
    return false;
  auto& context = static_cast<schedule_context&>(*made.context);
  context.is_new = reply->changed;
  context.asked_for_pause = command->paused;
  if (command->action == queue::schedule_action::put) context.message = command->message;
  made.what = schedule_plan(made.what->queue, queue::list_schedules{.name = command->run.name}).what;
  return true;
}

http_response schedule_response(const http_request& request, const plan& made, operation_result& outcome) {
  const auto& context = static_cast<const schedule_context&>(*made.context);
  const auto* const query = std::get_if<queue::list_schedules>(&made.what->what);
  http_response out;
  if (const auto* const reply = std::get_if<queue::done_reply>(&outcome.what)) {
    if (reply->problem != errc::ok) return problem_response(request, schedule_refusal(reply->problem));
    out.status = 204;
    change_fields(out);
    return out;
  }
  const bool is_change = !is_safe(request.method);
  // A leader that is too old for the query has no schedules.
  if (!is_change && outcome.failed() != nullptr && outcome.failed()->cause == error_cause::upgrade_pending)
    outcome.what = queue::schedules_answer{};
  auto* const page = std::get_if<queue::schedules_answer>(&outcome.what);
  if (is_change && query != nullptr && (page == nullptr || page->items.empty()))
    return problem_response(
        request,
        {problem_type::commit_unknown, "The change was stored, but could not be read back. Repeat the request.", {}});
  if (page == nullptr || query == nullptr)
    return problem_response(request, problem_from(outcome.failed() ? *outcome.failed() : error{errc::corrupt}));
  const bool is_full = context.detail == detail_level::full;
  if (query->name.empty()) return schedule_page(request, *query, *page, is_full);
  if (page->items.empty()) return problem_response(request, {problem_type::schedule_not_found, {}, {}});
  queue::schedule& item = page->items.front();
  if (context.message) item.message = context.message;
  out = {context.is_new ? 201 : 200, {{"Content-Type", "application/json"}, {"Cache-Control", "no-store"}}, {}, false};
  append_schedule(out.body, item, is_full);
  if (context.message && item.is_held && !context.asked_for_pause)
    add_warning(out, warning_code::still_paused,
                "An operator has paused the schedule. To resume it, set paused to false.");
  if (context.is_new) out.fields.emplace_back("Location", request.public_path());
  if (is_change) change_fields(out);
  return out;
}

} // namespace burrow
