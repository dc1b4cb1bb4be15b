// GET, POST and DELETE on a queue: lists and takes of its messages.
#include "actors/gateway/native/etags.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/idempotency.hpp"
#include "actors/gateway/native/message_json.hpp"
#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/queue/types/settings_table.hpp"

#include <span>

namespace burrow::native {
namespace {

constexpr const char* order_of_groups_detail =
    "A queue with groups is taken from the front. It does not support order=lifo for a claim, `marker` or `cursor` "
    "for a DELETE, or, if its groups are fifo, match_hidden for a claim.";

/// What the results of a list and of a take have in common.
struct message_page {
  std::span<const queue::message> items;
  std::uint64_t count = 0;
  place last;
  bool more = false, lifo = false, queue_exists = false;
  instant now;
  std::optional<partition_cursor> partitions; ///< of a partitioned queue: where the next page begins
  bool by_priority = false;
  std::uint8_t last_priority = 0;
  bool has_receipts = false;

  /// Leaves the items beyond the first `shown` to the next page.
  void end_after(std::size_t shown, const operation_result& outcome) {
    count = shown;
    more = true;
    last = items[shown - 1].place;
    message_view view;
    view.position = outcome.cursor_before;
    for (std::size_t i = 0; i < shown; ++i) view.advance(outcome.shard_of(i), items[i].place);
    partitions = std::move(view.position);
    // Partitions still take turns, or a backlog in one would hide the others.
    if (partitions && outcome.cursor) partitions->first = outcome.cursor->first;
  }
  [[nodiscard]] place_cursor cursor() const {
    if (partitions) return {.place = {}, .lifo = lifo, .partitions = partitions};
    if (last.value != 0) return cursor_at(last, lifo, by_priority, last_priority);
    return cursor_at(items.back().place, lifo, by_priority, items.back().attributes.priority);
  }
};

/// As JSON a body may be six times as long, so a GET ends its page early. What a take has changed must be shown.
std::string page_json(const request& r, message_page& page, const operation_result& outcome) {
  message_view view{&r.queue,         &r.with.seals,        page.now, page.has_receipts, page.lifo,
                    page.by_priority, outcome.cursor_before};
  std::size_t expected_size = page.items.size() * 640;
  for (const auto& body : outcome.bodies) expected_size += body.size() + body.size() / 8;
  json_writer json;
  json.reserve(expected_size);
  json.begin_array();
  for (std::size_t i = 0; i < page.items.size(); ++i) {
    const auto size_before = json.size();
    view.advance(outcome.shard_of(i), page.items[i].place);
    write_message(json, view, r.detail(), page.items[i], body_at(outcome, i));
    if (is_safe(r.http.method) && i > 0 && json.size() > limits::list_bytes_max) {
      json.truncate(size_before);
      page.end_after(i, outcome);
      break;
    }
  }
  return json.end_array().take();
}

http_response messages_response(const request& r, message_page page, const operation_result& outcome) {
  using enum problem_type;
  http_response response;
  if (page.count == 0 && !r.query.empty_is_ok)
    response = problem_response(r.http, refusal(page.queue_exists ? message_not_found : queue_not_found));
  else if (r.detail() == detail_level::none)
    response = empty_response();
  else
    response = uncached_json(200, page_json(r, page, outcome));

  const bool shows_items = page.count > 0 && r.detail() != detail_level::none;
  // A change that neither shows nor searches its messages continues until all are done.
  const bool is_paged = shows_items || is_safe(r.http.method) || !r.query.match_meta.empty();
  const bool has_next = is_paged && page.more && (page.last.value != 0 || page.partitions);
  if (has_next || shows_items) {
    const auto cursor = r.with.seals.seal(r.queue, page.cursor());
    response.fields.emplace_back("Burrow-Cursor", cursor);
    if (has_next && !r.query.take) add_next_link(response, r.http, cursor); // not back to ~ack
  } else if (page.count == 0 && r.query.cursor) {
    response.fields.emplace_back("Burrow-Cursor", *r.query.cursor);
  }
  response.fields.emplace_back("Burrow-Count", std::to_string(page.count));
  return response;
}

http_response list_response(const request& r, const queue::messages_answer& found, const operation_result& outcome) {
  const message_page page{.items = found.items,
                          .count = found.items.size(),
                          .last = found.last,
                          .more = found.more,
                          .lifo = r.query.lifo.value_or(false),
                          .queue_exists = found.queue_exists,
                          .now = found.now,
                          .partitions = outcome.cursor};
  const bool is_conditional = is_safe(r.http.method) && (page.count > 0 || r.query.empty_is_ok);
  if (!is_conditional || (!found.revision && !page.partitions)) return messages_response(r, page, outcome);
  // A partitioned queue has no ETag, so only `*` matches.
  const auto etag = page.partitions ? std::string{} : "W/" + etag_of(*found.revision);
  if (auto other = instead_of(r.http, etag)) {
    if (etag.empty() && other->status == 304) other->fields.clear();
    return *other;
  }
  auto response = messages_response(r, page, outcome);
  if (!etag.empty()) response.fields.emplace(response.fields.begin(), "ETag", etag);
  return response;
}

/// A name never fails a claim, because its jobs matter more than a view of them.
void report_worker(const request& r, const queue::take& claim, http_response& response) {
  if (!claim.worker.empty()) {
    response.fields.emplace_back("Burrow-Worker", claim.worker);
    return;
  }
  const auto name = r.http.field("burrow-worker");
  if (name.empty()) return;
  std::string reason = "the key is an operator's";
  if (!queue::is_worker_name(name)) reason = "it must have 1 to 64 printable ASCII characters";
  add_warning(response, warning_code::worker_ignored, "The worker's name was not stored because " + reason + ".");
}

step respond_to_take(const request& r, const queue::take& asked, const queue::take_reply& taken,
                     const operation_result& outcome) {
  const bool is_claim = asked.action == queue::take_action::claim;
  if (taken.problem == errc::invalid_parameter) return invalid_request(order_of_groups_detail);
  if (taken.problem != errc::ok) return error{taken.problem};
  message_page page{.items = taken.items,
                    .count = taken.count,
                    .last = taken.last,
                    .more = taken.more,
                    .lifo = taken.lifo,
                    .queue_exists = taken.queue_exists,
                    .now = taken.now,
                    .partitions = outcome.cursor,
                    .by_priority = taken.by_priority,
                    .last_priority = taken.last_priority,
                    .has_receipts = is_claim};
  auto response = messages_response(r, std::move(page), outcome);
  if (taken.replayed) add_replayed(response);
  if (is_claim) report_worker(r, asked, response);
  if (is_claim && !taken.items.empty()) {
    constexpr auto modes = queue::setting_rows[queue::row_index(queue::setting::groups)].choices;
    response.fields.emplace_back("Burrow-Groups", modes.at(static_cast<std::size_t>(taken.groups)));
    if (taken.max_claims) response.fields.emplace_back("Burrow-Max-Claims", std::to_string(*taken.max_claims));
    add_keep_finished(response, taken.keep_finished_s);
    // Workers send results only after this header.
    if (taken.keep_finished_s == 0 && std::ranges::any_of(taken.items, &queue::message::is_live_part))
      response.fields.emplace_back("Burrow-Keep-Finished", "0");
  }
  return with_durability(std::move(response));
}

/// Reads `marker` and `cursor`. False if the cursor is invalid, or is not for the order `lifo`. Without that, the
/// queue compares it with its own order.
bool read_start(const request& r, std::optional<bool> lifo, queue::position& from,
                std::optional<partition_cursor>& partitions) {
  if (r.query.marker) from.marker = *r.query.marker;
  if (!r.query.cursor) return true;
  auto cursor = r.with.seals.open_cursor(r.queue, *r.query.cursor);
  if (!cursor || (lifo && cursor->lifo != *lifo)) return false;
  partitions = std::move(cursor->partitions);
  if (!partitions) from.after = cursor->place;
  from.lifo = cursor->lifo;
  from.priority = cursor->priority;
  return true;
}

/// Reads If-None-Match of a change to a queue.
void exclude_revisions(const request& r, operation_options& options) {
  const named_tags excluded(r.http, "if-none-match");
  options.unless_there = excluded.any;
  if (excluded.tags.empty()) return;
  options.unless = excluded_versions(r.http);
  // A tag that is not ours matches nothing. It still causes the read, which is where a partitioned queue refuses it.
  constexpr std::uint64_t no_revision = ~std::uint64_t{0};
  if (options.unless.empty()) options.unless.push_back(no_revision);
}

step read_page(const request& r) {
  auto read = list_operation(r, limits::list_items_max, limits::list_bytes_max);
  if (const auto* const invalid = std::get_if<problem>(&read)) return *invalid;
  const auto respond = [&r](const queue::messages_answer& found, const operation_result& outcome) {
    return list_response(r, found, outcome);
  };
  step next = perform<queue::messages_answer>(std::get<std::shared_ptr<operation>>(std::move(read)), respond);
  next.operation->wait = r.query.wait;
  if (!is_safe(r.http.method))
    exclude_revisions(r, next.options);
  else if (r.query.empty_is_ok && r.query.wait.count() > 0) // a list that the client already has gets 304 at once
    next.operation->known_revisions = excluded_versions(r.http);
  return next;
}

step take_page(const request& r, queue::take_action action) {
  const parameters& query = r.query;
  const bool is_claim = action == queue::take_action::claim, shows_items = r.detail() != detail_level::none;
  const auto limit = query.limit.value_or(shows_items ? limits::list_items_max : 0); // 0 = all
  auto command = make_operation(r.queue, queue::take{});
  command->want_bodies = r.shows_bodies();
  command->wait = query.wait;
  command->in_steps = !shows_items;
  command->steps_limit = shows_items ? 0 : limit;

  auto& take = std::get<queue::take>(command->what);
  if (!read_start(r, query.lifo, take.from, command->cursor)) return refusal(problem_type::invalid_cursor);
  take.action = action;
  constexpr std::uint64_t per_entry = limits::entry_messages_max;
  take.limit = static_cast<std::uint32_t>(limit == 0 ? per_entry : std::min(limit, per_entry));
  if (query.ttl) take.ttl = std::chrono::seconds{*query.ttl};
  if (query.hide) take.hide = std::chrono::seconds{*query.hide};
  if (query.lifo) take.order = *query.lifo ? queue::take_order::lifo : queue::take_order::fifo;
  if (r.shows_bodies()) take.bytes_max = limits::list_bytes_max;
  take.match_hidden = query.match_hidden;
  take.returns_nothing = action == queue::take_action::remove && !shows_items;
  take.fallback = r.with.options.defaults;
  if (is_claim) {
    if (auto invalid = read_key(r.http, hash_of(r.http.body), take)) return *invalid;
    if (!take.idempotency_key.empty()) take.bounds = r.with.options.dedupe;
    if (r.prefers("one-per-group")) take.batching = queue::group_batching::one_per_group;
    take.outlives_ttl = r.prefers("outlive-ttl");
    take.omits_receipts = r.detail() != detail_level::full;
    if (const auto name = r.http.field("burrow-worker"); queue::is_worker_name(name)) take.worker = name;
  }

  // The authorization may still drop the name.
  const auto respond = [&r, command](const queue::take_reply& taken, const operation_result& outcome) {
    return respond_to_take(r, std::get<queue::take>(command->what), taken, outcome);
  };
  step next = perform<queue::take_reply>(std::move(command), respond);
  next.options.match_meta = query.match_meta;
  exclude_revisions(r, next.options);
  return next;
}

step delete_all_messages(const request& r) {
  step next = perform<queue::purge_reply>(r.queue, queue::purge{}, [&r](const queue::purge_reply& purged) {
    auto response = purged.count > 0 || r.query.empty_is_ok
                        ? with_durability(empty_response())
                        : problem_response(r.http, refusal(problem_type::queue_not_found));
    response.fields.emplace_back("Burrow-Count", std::to_string(purged.count));
    return response;
  });
  exclude_revisions(r, next.options);
  return next;
}

} // namespace

std::variant<std::shared_ptr<operation>, problem> list_operation(const request& r, std::uint64_t items_max,
                                                                 std::uint64_t bytes_max) {
  auto read = make_operation(r.queue, queue::list_messages{});
  read->want_bodies = r.shows_bodies();
  read->client = std::make_shared<client_presence>();
  auto& list = std::get<queue::list_messages>(read->what);
  list.lifo = r.query.lifo.value_or(false);
  // Only a take goes by priority.
  if (!read_start(r, list.lifo, list.from, read->cursor) || list.from.priority)
    return refusal(problem_type::invalid_cursor);
  list.limit = static_cast<std::uint32_t>(std::min(r.query.limit.value_or(items_max), items_max));
  if (r.shows_bodies()) list.bytes_max = bytes_max;
  list.match_hidden = r.query.match_hidden;
  list.match_meta = r.query.match_meta;
  list.examine_max = limits::meta_scan_messages_max;
  return read;
}

step list_messages(request& r) {
  const bool accepts_events = r.http.field("accept").find("text/event-stream") != std::string_view::npos;
  return r.http.method == http_method::get && accepts_events ? stream_messages(r) : read_page(r);
}

step take_messages(request& r) {
  if (!r.query.ttl && !r.query.hide) return read_page(r);
  return take_page(r, r.query.hide.value_or(0) > 0 ? queue::take_action::claim : queue::take_action::change);
}

step delete_messages(request& r) {
  const parameters& query = r.query;
  const bool selects_all =
      query.match_hidden && !query.limit && !query.marker && !query.cursor && query.match_meta.empty();
  if (selects_all && r.detail() == detail_level::none && query.wait.count() == 0) return delete_all_messages(r);
  return take_page(r, queue::take_action::remove);
}

} // namespace burrow::native
