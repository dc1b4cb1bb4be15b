#include "actors/gateway/native/message_json.hpp"

#include "actors/gateway/native/export/topic_json.hpp"
#include "actors/gateway/api/job_json.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/trace_context.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>

namespace burrow {
namespace {

void write_body_members(json_writer& json, std::string_view body) {
  if (utf8_is_valid(body))
    json.member("body", body);
  else
    json.key("body").base64(body).member("body_encoding", "base64");
}

void write_trace(json_writer& json, const queue::message_attributes& attributes) {
  const auto trace = message_trace(attributes);
  if (trace.parent.empty()) {
    json.null();
    return;
  }
  json.begin_object();
  json.member("traceparent", trace.parent);
  if (!trace.state.empty()) json.member("tracestate", trace.state);
  json.end_object();
}

void write_dead_letter(json_writer& json, const queue::message& message) {
  if (!message.dead_letter) {
    json.null();
    return;
  }
  const auto& origin = *message.dead_letter;
  json.begin_object();
  json.member("queue", origin.queue);
  json.member("id", origin.id);
  json.member("reason", origin.reason);
  json.member("claims", origin.claims);
  json.member("at", origin.at);
  json.end_object();
}

/// Each is left out unless it applies.
void write_retry_members(json_writer& json, const queue::message& message, instant now) {
  if (!message.claimed && message.hidden_until > now && !message.waits_for_parts())
    json.member("due", message.hidden_until);
  if (message.rerun_at != no_instant) json.member("replacement_hide", seconds_left(message.rerun_at, now));
  if (message.notes.expired_claims > 0) json.member("expired_claims", message.notes.expired_claims);
  if (message.notes.runs_now) json.member("run_now", true);
  if (message.last_error) write_job_error(json.key("last_error"), message.last_error);
  if (!message.notes.progress.empty()) json.key("progress").raw(message.notes.progress);
  if (message.parent && message.parent->is_shown()) write_parent_link(json.key("parts"), *message.parent);
  if (message.part && message.is_live_part()) json.member("part", message.part->number);
}

/// The whole length of its ttl; 0 = never.
std::int64_t ttl_length_s(const queue::message& message) {
  if (message.expires == no_instant) return 0;
  return std::clamp<std::int64_t>(seconds_left(message.ttl_end(), message.ttl_start()), 1, limits::ttl_s_max);
}

void write_full_members(json_writer& json, const message_view& view, const queue::message& message) {
  const auto& attributes = message.attributes;
  json.member("content_type", content_type_of(message));
  json.member("created", message.created);
  json.member("expires", message.expires);
  json.member("claims", message.claims);
  json.member("claims_total", message.claims_total);
  if (view.with_receipts && message.claim.value != 0) {
    const auto shard = view.position ? view.position->first : shard_id{};
    json.member("receipt", view.seals->seal(*view.queue, receipt{message.claim, message.claims, message.place, shard}));
  }
  json.member("cursor", view.seals->seal(*view.queue, view.cursor_after(message)));
  json.member("priority", attributes.priority);
  json.member("group", null_if_empty(attributes.group));
  json.member("persistent", attributes.persistent);
  json.key("meta").object_of(attributes.meta);
  json.member("sender", null_if_empty(attributes.sender));
  json.member("producer", null_if_empty(attributes.producer));
  write_trace(json.key("trace"), attributes);
  json.member("etag", etag_of(message.version()));
  write_dead_letter(json.key("dead_letter"), message);
  write_retry_members(json, message, view.now);
  if (queue::follows_retention(message.ttl_from)) json.member("default_ttl", ttl_length_s(message));
  if (attributes.topic) write_topic_origin(json.key("topic"), *attributes.topic);
}

} // namespace

place_cursor cursor_at(place at, bool lifo, bool by_priority, std::uint8_t priority) {
  return {at, lifo, by_priority ? std::optional{priority} : std::nullopt};
}

void message_view::advance(shard_id shard, place at) {
  if (shard == shard_id{}) return position.reset();
  if (!position) position.emplace();
  position->first = shard;
  auto& places = position->places;
  if (const auto found = std::ranges::find(places, shard, &partition_place::shard); found != places.end())
    found->after = at;
  else
    places.push_back({shard, at});
}

place_cursor message_view::cursor_after(const queue::message& what) const {
  if (position) return {.place = {}, .lifo = lifo, .partitions = position};
  return cursor_at(what.place, lifo, by_priority, what.attributes.priority);
}

std::int64_t age_s(instant since, instant now) {
  return since == no_instant || since > now ? 0 : (now - since).count() / 1000;
}

std::string etag_of(std::uint64_t version) {
  std::string etag = "\"";
  append_number(etag, version);
  etag += '"';
  return etag;
}

std::string_view content_type_of(const queue::message& what) {
  const auto& type = what.attributes.content_type;
  return type.empty() ? std::string_view{"application/octet-stream"} : std::string_view{type};
}

void write_message(json_writer& json, const message_view& view, detail_level detail, const queue::message& message,
                   std::string_view stored) {
  if (detail == detail_level::id) {
    json.value(message.shown_id());
    return;
  }
  const auto body = message.client_body(stored);
  if (detail == detail_level::body && utf8_is_valid(body)) {
    json.value(body);
    return;
  }
  json.begin_object();
  if (detail != detail_level::body) {
    json.member("id", message.shown_id());
    json.member("ttl", message.expires == no_instant ? 0 : seconds_left(message.expires, view.now));
    json.member("hide", seconds_left(message.hidden_until, view.now));
  }
  if (detail != detail_level::attributes) write_body_members(json, body);
  if (detail == detail_level::full) {
    write_full_members(json, view, message);
    if (stored.size() > body.size()) json.key("dialect_data").base64(stored.substr(body.size()));
  }
  json.end_object();
}

} // namespace burrow
