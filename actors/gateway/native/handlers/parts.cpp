// ~parts (proto/api/parts.md). A POST has up to three steps, and each may be repeated: the parent begins its round, the
// parts are inserted, and the tally is sealed.
#include "actors/gateway/api/job_json.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/api/unread_input.hpp"
#include "actors/gateway/native/handlers/batch.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/text/json_members.hpp"
#include "actors/text/trace_context.hpp"

#include <algorithm>
#include <expected>

namespace burrow::native {
namespace {

struct parts_request {
  queue_ref parent_queue;
  queue::target parent; ///< with its receipt and plan
  queue::parts_plan plan;
  std::vector<entry_result> results;
  std::shared_ptr<operation> insert; ///< null if no entry is valid
};

std::expected<void, problem> read_parent_field(const request& r, std::string_view json, parts_request& out) {
  std::string sealed;
  json_scan scan{json};
  const bool is_object = json_object(scan, [&](std::string_view name, std::string_view value) {
    if (!value.starts_with('"')) return false;
    if (name == "queue") out.parent_queue = {r.queue.tenant, json_unquoted(value)};
    if (name == "id") out.parent.id = json_unquoted(value);
    if (name == "receipt") sealed = json_unquoted(value);
    return name == "queue" || name == "id" || name == "receipt";
  });
  if (!is_object || out.parent_queue.queue.empty() || out.parent.id.empty() || sealed.empty())
    return std::unexpected(
        refused_part(request_part::field, "parent", "is required, with exactly the strings queue, id and receipt."));
  for (const std::string* const name : {&out.parent_queue.queue, &out.parent.id})
    if (const auto why = name_problem(*name); !why.empty())
      return std::unexpected(refusal(problem_type::invalid_name, std::string{why}));
  const auto opened = r.with.seals.open_receipt(out.parent_queue, sealed);
  if (!opened)
    return std::unexpected(refusal(problem_type::receipt_stale, "This is no receipt of the parent's queue."));
  opened->add_to(out.parent.guard);
  return {};
}

std::expected<queue::parts_plan, problem> read_parts_plan(const request& r, const message_batch& batch) {
  queue::parts_plan plan{r.queue.queue};
  if (batch.group.starts_with('"')) plan.group = json_unquoted(batch.group);
  if (!batch.group.empty() && !name_problem(plan.group).empty())
    return std::unexpected(refused_part(request_part::field, "group", "must be a valid name."));
  if (batch.total.empty()) {
    if (batch.entries.empty()) return std::unexpected(invalid_request("Send messages, total or both."));
    return plan;
  }
  const auto total = json_natural(batch.total);
  if (!total || *total > queue::parts_max)
    return std::unexpected(refused_part(request_part::field, "total",
                                        "must be an integer from 0 to 100000. For more, let parts have parts."));
  plan.total = static_cast<std::uint32_t>(*total);
  return plan;
}

/// Marks the entry as refused unless it can be a part.
std::uint32_t read_part_number(batch_message& entry) {
  const auto number = entry.part.empty() ? std::nullopt : json_natural(entry.part);
  if (entry.refused) return 0;
  if (!number || *number >= queue::parts_max)
    entry.why = "Field part is required, and must be an integer from 0 to 99999. For more, let parts have parts.";
  else if (!entry.id.empty() || !entry.attributes.group.empty() || entry.sequence != 0)
    entry.why = "A part has no id, group or producer: its number identifies it, and the request names the group.";
  else
    return static_cast<std::uint32_t>(*number);
  entry.refused = problem_type::invalid_parameter;
  return 0;
}

void read_part_entries(const request& r, message_batch& batch, parts_request& out) {
  auto command = make_operation(r.queue, queue::insert{});
  auto& insert = std::get<queue::insert>(command->what);
  insert.fallback = r.with.options.defaults;
  for (batch_message& entry : batch.entries) {
    const std::uint32_t number = read_part_number(entry);
    out.results.emplace_back().failure = add_batch_item(r, entry, *command);
    insert.items.back().part = number;
    remove_duplicate_trace(insert.items.back().attributes);
  }
  if (!command->bodies.empty()) out.insert = std::move(command);
}

std::expected<parts_request, problem> read_parts_request(const request& r) {
  if (!r.has_json_type()) return std::unexpected(refusal(problem_type::unsupported_media_type));
  auto parsed = read_message_batch(r.http.body, batch_kind::parts);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return std::unexpected(*invalid);
  auto& batch = std::get<message_batch>(parsed);
  if (auto invalid = check_batch_headers(r.http, batch)) return std::unexpected(*invalid);
  parts_request out;
  if (auto read = read_parent_field(r, batch.parent, out); !read) return std::unexpected(read.error());
  auto plan = read_parts_plan(r, batch);
  if (!plan) return std::unexpected(plan.error());
  out.parent.parts = out.plan = *std::move(plan);
  read_part_entries(r, batch, out);
  return out;
}

problem parts_refusal(errc code) {
  if (code == errc::receipt_stale)
    return refusal(problem_type::receipt_stale, "The parent was claimed again or replaced, or its claim has ended.");
  if (code == errc::message_not_found || code == errc::queue_not_found)
    return refusal(problem_type::message_not_found, "The parent is no longer in its queue.");
  if (code == errc::queue_paused) return refusal(problem_type::queue_paused, "The queue of the parts is paused.");
  return refusal(problem_of(code), insert_refusal_detail(code));
}

http_response parts_response(const std::vector<entry_result>& results, const queue::parts_key* sealed) {
  json_writer json = begin_batch_json(results);
  if (sealed != nullptr) json.member("key", parts_key_text(*sealed));
  return with_durability(json_response(200, json.end_object().take()));
}

step seal_tally(const request& r, const parts_request& sent, const queue::parts_sender& sender) {
  const bool has_failed = std::ranges::any_of(sent.results, [](const auto& one) { return one.failure.has_value(); });
  if (!sent.plan.total || has_failed) return parts_response(sent.results, nullptr);
  const auto respond = [results = sent.results, key = sender.key](const queue::done_reply& reply) -> step {
    if (reply.problem == errc::ok) return parts_response(results, &key);
    if (reply.problem != errc::parts_mismatch) return parts_refusal(reply.problem);
    return refusal(
        problem_type::parts_mismatch,
        "A part below the total is missing, or this or an earlier attempt has sent a higher one. To start afresh with "
        "fewer parts, replace the job or name another group.");
  };
  return perform<queue::done_reply>(r.queue, queue::seal_parts{sender, *sent.plan.total, r.with.options.defaults},
                                    respond);
}

step insert_parts(const request& r, const std::shared_ptr<parts_request>& sent, const queue::message& parent) {
  // The reply to a retry shows the message as it is by then.
  if (!parent.parent || parent.claim != sent->parent.guard.receipt) return parts_refusal(errc::receipt_stale);
  const queue::parent_link& link = *parent.parent;
  const queue::parts_sender sender{
      link.key, link.round, {sent->parent_queue.queue, link.shard, parent.id, parent.revision}};
  const std::string group = sent->plan.group_for(parent);
  if (link.key.group_hash != hash_of(group).low)
    return invalid_request("Another request of this claim has sent parts with another group.");
  if (!sent->insert) return seal_tally(r, *sent, sender);
  auto& insert = std::get<queue::insert>(sent->insert->what);
  insert.sender = sender;
  for (queue::insert_item& item : insert.items) item.attributes.group = group;
  return perform<queue::insert_reply>(sent->insert, [&r, sent, sender](const queue::insert_reply& reply) -> step {
    if (reply.problem != errc::ok) return parts_refusal(reply.problem);
    add_insert_results(r, reply, sent->results);
    return seal_tally(r, *sent, sender);
  });
}

http_response part_page_response(const request& r, const queue::parts_answer& page) {
  const std::string cursor = page.next ? std::to_string(*page.next) : std::string{};
  json_writer json;
  write_part_counts(json.begin_object(), page.counts);
  json.member("live", page.live);
  json.member("next", null_if_empty(cursor));
  json.begin_array("parts");
  for (const queue::listed_part& part : page.items) write_part(json, part, true);
  auto response = uncached_json(200, json.end_array().end_object().take());
  if (!cursor.empty()) add_next_link(response, r.http, cursor);
  return response;
}

} // namespace

step post_parts(request& r) {
  if (r.with.version < queue::version_0_10) return queue::upgrade_required(queue::version_0_10);
  auto parsed = read_parts_request(r);
  if (!parsed) return parsed.error();
  const auto sent = std::make_shared<parts_request>(*std::move(parsed));
  const auto send = [&r, sent](const queue::targets_reply& reply) -> step {
    if (reply.items.size() != 1) return error{errc::corrupt};
    const queue::target_result& found = reply.items.front();
    if (found.problem == errc::parts_mismatch)
      return refusal(problem_type::parts_mismatch,
                     "The parts of this job have ended, so it can only send the failed ones again, while it has "
                     "attempts and ttl left. "
                     "Check its `parts` before you send any. For a further stage, let a part or a new job send those.");
    if (found.problem != errc::ok) return parts_refusal(found.problem);
    return found.item ? insert_parts(r, sent, *found.item) : parts_refusal(errc::message_not_found);
  };
  return perform<queue::targets_reply>(sent->parent_queue, queue::change{{sent->parent}, {}, {}}, send);
}

step list_parts(request& r) {
  const problem unknown = refusal(problem_type::parts_not_found,
                                  "The queue has no parts with this key. They are erased when their parent has ended.");
  const auto key = parse_parts_key(r.id);
  if (!key || r.with.version < queue::version_0_10) return unknown;
  queue::list_parts query{*key};
  if (r.query.state) {
    const auto& names = queue::part_state_names;
    const auto* const found = std::ranges::find(names, *r.query.state);
    if (found == names.end()) return bad_parameter("state", "must be live, done or failed.");
    query.state = static_cast<queue::part_state>(found - names.begin());
  }
  if (r.query.cursor) {
    const auto from = json_natural(*r.query.cursor);
    if (!from || *from >= queue::parts_max) return refusal(problem_type::invalid_cursor);
    query.from = static_cast<std::uint32_t>(*from);
  }
  return perform<queue::parts_answer>(r.queue, query, [&r, unknown](const queue::parts_answer& page) -> step {
    if (!page.is_found) return unknown;
    return part_page_response(r, page);
  });
}

} // namespace burrow::native
