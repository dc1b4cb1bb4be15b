// PUT of a message, ~raw and ~messages. Pipelined inserts may be merged, so no response reads its operation.
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/api/trace_headers.hpp"
#include "actors/gateway/api/unread_input.hpp"
#include "actors/gateway/native/etags.hpp"
#include "actors/gateway/native/export/import_options.hpp"
#include "actors/gateway/native/export/topic_json.hpp"
#include "actors/gateway/native/handlers/batch.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/idempotency.hpp"
#include "actors/gateway/native/message_json.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_syntax.hpp"
#include "actors/text/trace_context.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>

namespace burrow::native {
namespace {

/// With `publish=true`, an insert fails unless its queue is a topic, and SNS subscriptions get their envelopes.
void mark_as_publish(operation& command) {
  for (auto& item : std::get<queue::insert>(command.what).items) {
    if (item.refused != errc::ok || item.attributes.topic) continue;
    auto& origin = item.attributes.topic.emplace();
    origin.set(queue::topic_flag::enveloped, utf8_is_valid(command.bodies.at(item.body).view()));
    origin.set(queue::topic_flag::sequenced, command.queue.queue.ends_with(".fifo:topic"));
  }
}

/// Completes an insert that has its items and its idempotency key.
template <class Then>
step submit_insert(request& r, std::shared_ptr<operation> command, Then then) {
  auto& insert = std::get<queue::insert>(command->what);
  insert.skips_copies = !r.query.copies;
  insert.waits_for_claim = r.query.waits_if_claimed;
  const bool is_from_claimant = insert.items.front().guard.receipt.has_value();
  insert.waits_for_receipt = !r.query.waits_if_claimed && !r.query.replaces_if_claimed && !is_from_claimant;
  insert.fallback = r.with.options.defaults;
  const auto has_sequence = [](const queue::insert_item& item) { return item.sequence > 0; };
  if (!insert.idempotency_key.empty() || std::ranges::any_of(insert.items, has_sequence))
    insert.bounds = r.with.options.dedupe;
  for (auto& item : insert.items) remove_duplicate_trace(item.attributes);
  if (r.query.publish) mark_as_publish(*command);
  step next = perform<queue::insert_reply>(std::move(command), std::move(then));
  next.options.mergeable = !r.query.publish;
  return next;
}

/// A retry usually comes from a new span. Only the body of a batch, and metadata, bring a trace into the request's
/// hash.
void exclude_trace_from_key(const request& r, bool is_batch, queue::insert& insert) {
  const auto has_trace = [is_batch](const queue::insert_item& item) {
    return (is_batch && !item.attributes.traceparent.empty()) || item.attributes.meta.contains("traceparent");
  };
  if (insert.idempotency_key.empty() || std::ranges::none_of(insert.items, has_trace)) return;
  insert.untraced_hash =
      untraced_request_hash(r.http, is_batch ? hash_of(without_traces(r.http.body)) : insert.items.front().body_hash);
}

problem item_refusal(const request& r, errc code) {
  if (code == errc::invalid_parameter && r.query.waits_if_claimed)
    return invalid_request("With if_claimed=wait, a claimed message must keep its group.");
  return refusal(problem_of(code), insert_refusal_detail(code));
}

/// The ttl of a message for a topic counts from the end of its delay.
bool would_expire_unseen(const request& r, std::optional<std::int64_t> hide, std::optional<std::int64_t> ttl) {
  return !r.is_for_topic.value_or(r.query.publish) && expires_unseen(hide, ttl);
}

/// Runs the handler again, once it is known whether the queue is a topic.
step check_for_topic(request& r, step (*handler)(request&)) {
  return perform<queue::settings_answer>(r.queue, queue::get_settings{},
                                         [&r, handler](const queue::settings_answer& stored) {
                                           r.is_for_topic = stored.value.rules.is_topic();
                                           return handler(r);
                                         });
}

bool needs_topic_check(const request& r, std::optional<std::int64_t> hide, std::optional<std::int64_t> ttl) {
  return !r.is_for_topic && would_expire_unseen(r, hide, ttl);
}

void add_insert_headers(http_response& response, const queue::insert_reply& reply) {
  if (reply.replayed) add_replayed(response);
  if (reply.dropped > 0) response.fields.emplace_back("Burrow-Dropped", std::to_string(reply.dropped));
}

// ---- one message ----------------------------------------------------------------------------------------------------

std::optional<problem> read_attribute_headers(const http_request& http, queue::message_attributes& attributes) {
  attributes.content_type = http.field("content-type");
  if (!is_content_type(attributes.content_type))
    return invalid_request("Content-Type must be at most 255 ASCII characters.");
  for (const auto& [name, value] : http.fields) {
    if (!equal_ignoring_case(name.substr(0, 12), "burrow-meta-")) continue;
    std::string lower{name.substr(12)};
    for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 32) : c;
    if (!add_meta(attributes, lower, std::string{value}))
      return invalid_request(
          "At most 16 Burrow-Meta-{name} headers are allowed, with names matching [a-z0-9-]{1,64} and 4096 "
          "bytes in total.");
  }
  if (const auto group = http.field("burrow-group"); !group.empty()) {
    if (!name_problem(group).empty()) return invalid_request("Burrow-Group must be a valid name.");
    attributes.group = group;
  }
  if (!http.field("traceparent").empty()) keep_trace(attributes, http);
  return std::nullopt;
}

/// The body is stored as it is, so its readers need to know the encoding. The client's own metadata comes first.
std::optional<problem> keep_content_encoding(const http_request& http, queue::message_attributes& attributes) {
  constexpr const char* name = "content-encoding";
  const auto encoding = http.field(name);
  if (encoding.empty() || equal_ignoring_case(encoding, "identity") || attributes.meta.contains(name))
    return std::nullopt;
  if (add_meta(attributes, name, std::string{encoding})) return std::nullopt;
  return refused_part(request_part::header, "Content-Encoding",
                      "is stored as metadata, and does not fit into its 16 entries and 4096 bytes of text; send less "
                      "metadata.");
}

std::optional<problem> read_single_item(const request& r, queue::insert_item& item) {
  if (would_expire_unseen(r, r.query.hide, r.query.ttl)) return bad_parameter("hide", hide_within_ttl_rule);
  item.name = r.id;
  item.body_size = static_cast<std::uint32_t>(r.http.body.size());
  item.body_hash = hash_of(r.http.body);
  if (r.query.ttl) item.ttl = std::chrono::seconds{*r.query.ttl};
  if (r.query.hide) item.hide = std::chrono::seconds{*r.query.hide};
  item.due = r.query.at;
  item.attributes.priority = r.query.priority;
  item.attributes.persistent = r.query.persistent;
  if (auto invalid = read_attribute_headers(r.http, item.attributes)) return invalid;
  if (auto invalid = keep_content_encoding(r.http, item.attributes)) return invalid;
  if (auto invalid = read_message_guard(r, item.guard)) return invalid;
  if (auto invalid = read_producer(r.http, item)) return invalid;
  if (r.query.from_export) {
    if (auto invalid = read_default_ttl(r.http.field("burrow-default-ttl"), item)) return invalid;
    if (auto invalid = read_deduplication_id(r.http.field("burrow-original-deduplication-id"), item)) return invalid;
  }
  if (!r.query.keep_origin) return std::nullopt;
  if (auto invalid = read_dead_letter_origin(r.http.field("burrow-dead-letter"), r.queue.queue, item)) return invalid;
  if (auto invalid = read_last_error(r.http.field("burrow-last-error"), item)) return invalid;
  return read_topic_origin(r.http.field("burrow-topic"), item.attributes);
}

step respond_to_insert(const request& r, const queue::insert_reply& reply) {
  if (reply.problem != errc::ok) return item_refusal(r, reply.problem);
  if (reply.items.empty()) return error{errc::unknown_outcome};
  const auto& item = reply.items[0];
  if (item.problem != errc::ok) return item_refusal(r, item.problem);
  auto response = empty_response();
  add_insert_headers(response, reply);
  if (item.status == queue::insert_status::duplicate) {
    response.fields.emplace_back("Burrow-Duplicate", "true");
    return with_durability(std::move(response));
  }
  if (r.id.empty()) {
    const std::string id = item.name.empty() ? item.id.text26() : item.name;
    std::string location = r.http.public_path();
    location.erase(location.rfind('/') + 1).append(id);
    response.status = 201;
    response.fields.emplace_back("Content-Type", "application/json");
    response.fields.emplace_back("Location", std::move(location));
    response.body = json_object_with("id", id);
  } else if (item.status == queue::insert_status::created) {
    response.status = 201;
    response.fields.emplace_back("Location", r.http.public_path());
  }
  response.fields.emplace_back("ETag", etag_of(queue::version_of(item.place, item.revision)));
  response.fields.emplace_back("Burrow-Ttl", std::to_string(std::chrono::ceil<std::chrono::seconds>(item.ttl).count()));
  return with_durability(std::move(response));
}

// ---- batches --------------------------------------------------------------------------------------------------------

errc code_of(problem_type type) {
  if (type == problem_type::invalid_name) return errc::invalid_name;
  if (type == problem_type::body_too_large) return errc::body_too_large;
  return errc::invalid_parameter;
}

std::optional<problem> read_import_fields(const request& r, batch_message& entry, queue::insert_item& item) {
  if (r.query.from_export) {
    if (auto invalid = read_default_ttl(entry.default_ttl, item)) return invalid;
    if (auto invalid = read_deduplication_id(entry.deduplication_id, item)) return invalid;
  }
  if (!r.query.keep_origin) return std::nullopt;
  if (auto invalid = read_dead_letter_origin(entry.dead_letter, r.queue.queue, item)) return invalid;
  if (auto invalid = read_last_error(entry.last_error, item)) return invalid;
  return read_topic_origin(entry.topic, entry.attributes);
}

/// An entry's own `at` or `hide` replaces both parameters of the query.
std::optional<std::int64_t> hide_of(const request& r, const batch_message& entry) {
  return entry.at || entry.hide ? entry.hide : r.query.hide;
}

std::optional<std::int64_t> ttl_of(const request& r, const batch_message& entry) {
  return entry.ttl ? entry.ttl : r.query.ttl;
}

std::optional<problem> read_entry_delay(const request& r, const batch_message& entry, queue::insert_item& item) {
  if (entry.at && queue::is_too_far_ahead(*entry.at, r.http.received))
    return refused_part(request_part::field, "at", due_time_rule);
  const bool has_own = entry.at || entry.hide;
  const auto hide = hide_of(r, entry);
  if (would_expire_unseen(r, hide, ttl_of(r, entry)))
    return refused_part(has_own ? request_part::field : request_part::parameter, "hide", hide_within_ttl_rule);
  item.due = has_own ? entry.at : r.query.at;
  if (hide) item.hide = std::chrono::seconds(*hide);
  return std::nullopt;
}

/// For a header that describes one message: whether this entry has the same value in its own field. No value for any
/// other header.
std::optional<bool> repeats_header(const batch_message& entry, std::string_view name, std::string_view value) {
  constexpr std::string_view meta_prefix = "burrow-meta-";
  if (equal_ignoring_case(name, "burrow-group")) return entry.attributes.group == value;
  if (equal_ignoring_case(name, "burrow-producer")) return entry.attributes.producer == value;
  if (equal_ignoring_case(name, "burrow-sequence")) return sequence_of(value) == entry.sequence;
  if (!begins_ignoring_case(name, meta_prefix)) return std::nullopt;
  const auto key = name.substr(meta_prefix.size());
  if (equal_ignoring_case(key, "traceparent") || equal_ignoring_case(key, "tracestate")) return std::nullopt;
  return std::ranges::any_of(entry.attributes.meta, [&](const auto& meta) {
    return equal_ignoring_case(key, meta.first) && meta.second == value;
  });
}

/// Whether a body is a batch beyond doubt, as when `curl -d` sends one as a form.
bool is_unmistakable_batch(std::string_view body) {
  if (body.starts_with(utf8_bom)) body.remove_prefix(utf8_bom.size());
  json_scan scan{body};
  scan.space();
  if (!scan.take('{')) return false;
  // Other documents are not parsed, because this runs for every message.
  const auto first = body.substr(static_cast<std::size_t>(scan.at() - body.data()));
  if (!first.starts_with(R"("messages")") && !first.starts_with(R"("atomic")")) return false;
  const auto parsed = read_message_batch(body);
  const auto* const batch = std::get_if<message_batch>(&parsed);
  return batch != nullptr &&
         std::ranges::all_of(batch->entries, [](const batch_message& one) { return one.has_body && !one.refused; });
}

/// An atomic batch can be retried if each of its failures can.
problem atomic_batch_refusal(const std::vector<entry_result>& results) {
  std::vector<field_error> errors;
  bool are_retryable = true;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto& failure = results[i].failure;
    if (!failure || failure->type == problem_type::batch_rejected) continue;
    const problem_facts& facts = facts_of(failure->type);
    errors.push_back(
        {"/messages/" + std::to_string(i), failure->detail.empty() ? std::string{facts.title} : failure->detail});
    are_retryable = are_retryable && facts.retryable;
  }
  return {problem_type::batch_rejected, {}, errors_member(errors), are_retryable && !errors.empty()};
}

/// `results` has the failures that were found before the operation.
step respond_to_batch(const request& r, std::vector<entry_result> results, const queue::insert_reply& reply) {
  add_insert_results(r, reply, results);
  if (reply.problem == errc::batch_rejected) return atomic_batch_refusal(results);
  if (reply.problem == errc::too_many_copies) return too_many_copies_problem();
  if (reply.problem != errc::ok) return refusal(problem_of(reply.problem), insert_refusal_detail(reply.problem));
  auto response = with_durability(json_response(200, begin_batch_json(results).end_object().take()));
  add_insert_headers(response, reply);
  return response;
}

} // namespace

std::optional<problem> add_batch_item(const request& r, batch_message& entry, operation& command) {
  auto& item = std::get<queue::insert>(command.what).items.emplace_back();
  auto invalid = entry.refused ? refusal(*entry.refused, std::move(entry.why)) : read_entry_delay(r, entry, item);
  if (!invalid) invalid = read_import_fields(r, entry, item);
  if (invalid) {
    item.refused = code_of(invalid->type);
    return invalid;
  }
  item.name = std::move(entry.id);
  item.body = static_cast<std::uint32_t>(command.bodies.size());
  item.body_size = static_cast<std::uint32_t>(entry.body.size());
  item.body_hash = hash_of(entry.body);
  if (const auto ttl = ttl_of(r, entry)) item.ttl = std::chrono::seconds{*ttl};
  item.attributes = std::move(entry.attributes);
  item.sequence = entry.sequence;
  if (!item.attributes.persistent) item.attributes.persistent = r.query.persistent;
  if (!entry.has_priority) item.attributes.priority = r.query.priority;
  command.bodies.emplace_back(std::move(entry.body));
  return std::nullopt;
}

std::optional<problem> check_batch_headers(const http_request& http, const message_batch& batch) {
  for (const auto& [name, value] : http.fields) {
    if (equal_ignoring_case(name, "if-none-match") || equal_ignoring_case(name, "burrow-receipt"))
      return refused_part(request_part::header, name,
                          "does not apply to a batch; PUT each message with its condition.");
    for (const auto& entry : batch.entries) {
      if (entry.refused) continue;
      const auto is_repeated = repeats_header(entry, name, value);
      if (!is_repeated) break;
      if (!*is_repeated)
        return refused_part(
            request_part::header, name,
            "does not apply to a batch; use the fields group, meta, producer and sequence of each entry.");
    }
  }
  return std::nullopt;
}

void add_insert_results(const request& r, const queue::insert_reply& reply, std::vector<entry_result>& results) {
  constexpr int statuses[] = {201, 204, 208}; // by queue::insert_status
  for (std::size_t i = 0; i < std::min(results.size(), reply.items.size()); ++i) {
    const auto& item = reply.items[i];
    entry_result& entry = results[i];
    if (entry.failure) continue;
    if (item.problem != errc::ok) {
      entry.failure = item_refusal(r, item.problem);
    } else if (item.status == queue::insert_status::failed) {
      entry.failure = refusal(problem_of(reply.problem));
    } else {
      entry.status = statuses[static_cast<std::size_t>(item.status)];
      // The generated id of a message that was stored earlier is not known.
      entry.id = item.name.empty() && item.status != queue::insert_status::duplicate ? item.id.text26() : item.name;
    }
  }
}

step post_message(request& r) {
  if (needs_topic_check(r, r.query.hide, r.query.ttl)) return check_for_topic(r, post_message);
  auto command = make_operation(r.queue, queue::insert{});
  auto& insert = std::get<queue::insert>(command->what);
  auto& item = insert.items.emplace_back();
  if (auto invalid = read_single_item(r, item)) return *invalid;
  if (auto invalid = read_key(r.http, item.body_hash, insert)) return *invalid;
  exclude_trace_from_key(r, false, insert);
  command->bodies.emplace_back(std::move(r.http.body));
  return submit_insert(r, std::move(command),
                       [&r](const queue::insert_reply& reply) { return respond_to_insert(r, reply); });
}

step put_message(request& r) {
  if (needs_topic_check(r, r.query.hide, r.query.ttl)) return check_for_topic(r, put_message);
  step next = post_message(r);
  next.options.unless = excluded_versions(r.http);
  return next;
}

step post_messages(request& r) {
  if (!is_json(r.http.field("content-type"))) {
    if (!is_unmistakable_batch(r.http.body)) return post_message(r);
    return refused_part(request_part::header, "Content-Type",
                        "must be application/json for a batch. To store this document as one message, use ~raw.");
  }
  auto parsed = read_message_batch(r.http.body);
  if (const auto* const invalid = std::get_if<problem>(&parsed)) return *invalid;
  auto& batch = std::get<message_batch>(parsed);
  if (auto invalid = check_batch_headers(r.http, batch)) return *invalid;
  for (const auto& entry : batch.entries)
    if (needs_topic_check(r, hide_of(r, entry), ttl_of(r, entry))) return check_for_topic(r, post_messages);
  auto command = make_operation(r.queue, queue::insert{});
  auto& insert = std::get<queue::insert>(command->what);
  if (auto invalid = read_key(r.http, hash_of(r.http.body), insert)) return *invalid;
  insert.atomic = batch.atomic;
  insert.items.reserve(batch.entries.size());
  command->bodies.reserve(batch.entries.size());
  std::vector<entry_result> results(batch.entries.size());
  for (std::size_t i = 0; i < results.size(); ++i) results[i].failure = add_batch_item(r, batch.entries[i], *command);
  const std::size_t valid_entries = command->bodies.size();
  if (batch.atomic && valid_entries < results.size()) return atomic_batch_refusal(results);
  if (valid_entries == 0) return respond_to_batch(r, std::move(results), {});
  exclude_trace_from_key(r, true, insert);
  return submit_insert(r, std::move(command), [&r, checked = std::move(results)](const queue::insert_reply& reply) {
    return respond_to_batch(r, checked, reply);
  });
}

} // namespace burrow::native
