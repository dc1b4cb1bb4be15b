// Streams (native.md section 6.1): a list that continues. Each event is a message, with the cursor after it as its id.
#include "actors/gateway/native/etags.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/message_json.hpp"

namespace burrow::native {
namespace {

/// A stream reads this much at a time, which is what a slow client makes the node keep.
constexpr std::uint64_t page_items = 100;
constexpr std::uint64_t page_bytes = limits::mib;

std::string events_text(const request& r, const queue::messages_answer& found, const operation_result& outcome) {
  message_view view{.queue = &r.queue, .seals = &r.with.seals, .now = found.now, .position = outcome.cursor_before};
  std::string text;
  for (std::size_t i = 0; i < found.items.size(); ++i) {
    const auto& message = found.items[i];
    view.advance(outcome.shard_of(i), message.place);
    json_writer json; // it writes no line breaks
    write_message(json, view, r.detail(), message, body_at(outcome, i));
    text.append("id: ").append(r.with.seals.seal(r.queue, view.cursor_after(message)));
    text.append("\ndata: ").append(json.take()).append("\n\n");
  }
  return text;
}

struct message_events {
  const request& r;
  std::uint64_t events_left;

  event_page operator()(std::shared_ptr<operation>& read, const operation_result& outcome) {
    const auto* const found = std::get_if<queue::messages_answer>(&outcome.what);
    // The client reconnects with Last-Event-ID, and gets the error then.
    if (found == nullptr || found->problem != errc::ok) return {.text = {}, .last = true};
    events_left -= std::min<std::uint64_t>(events_left, found->items.size());
    read = std::make_shared<operation>(*read);
    read->wait = duration{0};
    auto& list = std::get<queue::list_messages>(read->what);
    list.limit = static_cast<std::uint32_t>(std::min(events_left, page_items));
    if (read->want_bodies) list.bytes_max = page_bytes; // the first page may have been shortened
    if (outcome.cursor || found->last.value != 0) {
      read->cursor = outcome.cursor;
      list.from = {};
      if (!outcome.cursor) list.from.after = found->last;
      list.from.lifo = false;
    }
    return {events_text(r, *found, outcome), found->items.size(), events_left == 0};
  }
};

} // namespace

step stream_messages(request& r) {
  if (r.query.lifo.value_or(false)) return invalid_request("Streams do not support order=lifo.");
  if (r.detail() == detail_level::none) return invalid_request("Streams do not support detail=none.");
  if (const named_tags wanted(r.http, "if-match"); wanted.given && !wanted.any)
    return refusal(problem_type::etag_mismatch, "If-Match cannot be used with a stream, because it has no ETag.");
  // A client that reconnects sends the URL of its first request, and the id of its last event.
  if (const auto last = r.http.field("last-event-id"); !last.empty()) {
    r.query.cursor = std::string{last};
    r.query.marker.reset();
  }
  const auto built = list_operation(r, page_items, page_bytes);
  if (const auto* const invalid = std::get_if<problem>(&built)) return *invalid;
  const auto& read = std::get<std::shared_ptr<operation>>(built);
  read->waiter_slot = std::make_shared<budget_share>();
  r.next_events = message_events{r, r.query.limit.value_or(UINT64_MAX)};
  return perform<queue::messages_answer>(read, [](const queue::messages_answer&) {
    return http_response{200, {{"Content-Type", "text/event-stream"}, {"Cache-Control", "no-store"}}, {}};
  });
}

} // namespace burrow::native
