// Sending and receiving (proto/api/sqs.md sections 5.1, 5.2 and 5.4).
//
// Both start with this node's cached settings, and the command carries their revision (api/guarded_request.hpp). If
// the log has not confirmed that revision, the settings are read from the leader, and the request starts again.
#include "actors/gateway/aws/common/envelope.hpp"
#include "actors/gateway/api/guarded_request.hpp"
#include "actors/gateway/aws/common/trace_attributes.hpp"
#include "actors/gateway/aws/sqs/actions/actions.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/text/base64.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/version.hpp"

#include <algorithm>
#include <utility>

namespace burrow::sqs {
namespace {

constexpr std::int64_t wait_max = 20, visibility_max = 43'200, messages_max = 10;
constexpr std::size_t request_bytes_max = limits::mib;
constexpr duration poll_pause_at_limit{1000}; ///< the shortest long poll

refusal bad_range(std::string_view name, std::int64_t value, std::int64_t low, std::int64_t high) {
  return {fault::invalid_parameter, "Value " + std::to_string(value) + " for parameter " + std::string{name} +
                                        " is invalid. Reason: Must be between " + std::to_string(low) + " and " +
                                        std::to_string(high) + ", if provided."};
}

std::optional<refusal> check_range(std::string_view name, std::optional<std::int64_t> value, std::int64_t low,
                                   std::int64_t high) {
  if (!value || (*value >= low && *value <= high)) return std::nullopt;
  return bad_range(name, *value, low, high);
}

// ---- SendMessage and SendMessageBatch -----------------------------------------------------------------------------

struct sent_entry {
  entry* source = nullptr; ///< its body has been moved to `stored`
  std::string digest;
  shared_bytes stored; ///< the body and its trailer
  std::size_t body_size = 0;
};

struct send_entries {
  std::vector<sent_entry> sent; ///< one for each item of the insert
  std::vector<failed_entry> failed;
};

/// Returns what is wrong with the system attributes, or an empty string. Unlike at Amazon, they can name the source of
/// a dead letter, so that one that was moved here can be redriven. may_use_import_options() says who may do that.
std::string read_system_attributes(const request& r, entry& from, queue::insert_item& item) {
  std::ranges::sort(from.system, {}, &typed_value::name);
  if (from.system.empty() || from.system.back().name != "DeadLetterQueueSourceArn") return check_system(from.system);
  const typed_value& arn = from.system.back();
  const auto source = arn.type == "String" && arn.has_text ? r.by.names.queue_in(arn.value) : std::nullopt;
  if (!source || *source == r.name || is_fifo(*source) != is_fifo(r.name))
    return "DeadLetterQueueSourceArn must be the ARN of another queue of the same account and type.";
  queue::dead_letter_origin origin;
  origin.queue = *source;
  origin.id = "unknown";
  origin.reason = "max_claims";
  origin.at = r.by.now;
  origin.hops = 1;
  item.origin = std::move(origin);
  return check_system(std::vector<typed_value>(from.system.begin(), from.system.end() - 1));
}

std::variant<queue::insert_item, refusal> item_of(const request& r, const queue::settings& settings, entry& from) {
  const auto bad = [](std::string why) { return refusal{fault::invalid_parameter, std::move(why)}; };
  if (from.body.empty()) return parameter_missing("MessageBody");
  if (!is_text(from.body))
    return refusal{fault::invalid_contents, "Invalid binary character was found in the message body, the set of "
                                            "allowed characters is #x9 | #xA | #xD | #x20 to #xD7FF | #xE000 to "
                                            "#xFFFD | #x10000 to #x10FFFF"};
  if (auto why = put_in_order(from.attributes); !why.empty()) return bad(std::move(why));
  queue::insert_item out;
  if (auto why = read_system_attributes(r, from, out); !why.empty()) return bad(std::move(why));
  const std::size_t most = settings.rules.max_body.value_or(r.by.names.body_bytes_max);
  if (from.body.size() + size_of(from.attributes) > most)
    return bad("One or more parameters are invalid. Reason: Message must be shorter than " + std::to_string(most) +
               " bytes.");
  if (auto why = check_range("DelaySeconds", from.delay, 0, r.with.max_delay_s)) {
    if (from.delay > 0) why->text += " The limit is the server's setting sqs.max_delay.";
    return *why;
  }
  if (from.has_group && !is_fifo_id(from.group))
    return bad("MessageGroupId must be 1 to 128 letters, digits or ASCII punctuation characters.");
  if (from.has_deduplication && from.deduplication.empty())
    return bad("MessageDeduplicationId must be 1 to 128 letters, digits or ASCII punctuation characters.");
  if (!from.deduplication.empty() && !is_fifo(r.name))
    return bad("The request includes a parameter that is not valid for this queue type: MessageDeduplicationId.");
  out.attributes.content_type = "text/plain; charset=utf-8";
  out.attributes.group = from.group;
  out.attributes.sender = r.by.sender;
  if (from.delay) out.hide = std::chrono::seconds(*from.delay);
  if (is_fifo(r.name))
    if (auto why = set_group_and_id(from, settings, out)) return *why;
  return out;
}

std::optional<refusal> check_send(request& r, const queue::settings& settings) {
  if (auto why = check_batch(r.in)) return why;
  std::size_t bytes = 0;
  for (const auto& one : r.in.entries) bytes += one.body.size() + size_of(one.attributes);
  if (r.is_batch() && bytes > request_bytes_max)
    return refusal{fault::batch_too_long, "Batch requests cannot be longer than 1048576 bytes. You have sent " +
                                              std::to_string(bytes) + " bytes."};
  return is_fifo(r.name) ? check_fifo(r.in, settings) : std::nullopt;
}

/// Moves the valid entries into the insert of `op`.
send_entries fill_insert(request& r, const queue::settings& settings, operation& op) {
  send_entries entries;
  const auto trace = trace_header_of(r.http);
  for (auto& one : r.in.entries) {
    auto checked = item_of(r, settings, one);
    if (auto* why = std::get_if<refusal>(&checked)) {
      entries.failed.push_back({one.id, std::move(*why)});
      continue;
    }
    auto& item = std::get<queue::insert_item>(checked);
    item.body = static_cast<std::uint32_t>(op.bodies.size());
    auto digest = r.with.digests.of(one.body);
    const auto body_size = one.body.size();
    one.body += keep(one, item.attributes, trace ? &*trace : nullptr);
    item.body_size = static_cast<std::uint32_t>(one.body.size());
    item.body_hash = hash_of(one.body);
    entries.sent.push_back({&one, std::move(digest), op.bodies.emplace_back(std::move(one.body)), body_size});
    std::get<queue::insert>(op.what).items.push_back(std::move(item));
    if (settings.rules.is_topic()) op.filter_attributes.push_back(aws::for_filters(one.attributes));
  }
  return entries;
}

void write_sent(const request& r, reply& to, const sent_entry& sent, const queue::insert_result& stored) {
  const entry& from = *sent.source;
  to.text("MessageId", message_uuid(stored.id));
  to.text("MD5OfMessageBody", sent.digest);
  if (!from.attributes.empty()) to.text("MD5OfMessageAttributes", r.with.digests.of(from.attributes));
  if (!from.system.empty()) to.text("MD5OfMessageSystemAttributes", r.with.digests.of(from.system));
  if (is_fifo(r.name)) to.text("SequenceNumber", aws::sequence_number(stored.place));
}

step send_response(const request& r, const send_entries& entries, const std::vector<queue::insert_result>& results) {
  reply out{r.in};
  if (!r.is_batch()) {
    if (!entries.failed.empty()) return entries.failed.front().why;
    if (results.at(0).problem != errc::ok) return error{results[0].problem};
    write_sent(r, out, entries.sent[0], results[0]);
    return out.done(r.http.request_id);
  }
  auto failed = entries.failed;
  out.begin_list("Successful");
  for (std::size_t i = 0; i < results.size(); ++i) {
    const auto& id = entries.sent[i].source->id;
    if (results[i].problem != errc::ok) {
      failed.push_back({id, refusal_of(error{results[i].problem})});
      continue;
    }
    out.begin_item("SendMessageBatchResultEntry");
    out.text("Id", id);
    write_sent(r, out, entries.sent[i], results[i]);
    out.end_item("SendMessageBatchResultEntry");
  }
  out.end_list();
  answer_failed(out, failed);
  return out.done(r.http.request_id);
}

class sending final : public guarded_request {
 public:
  explicit sending(request& r)
      : guarded_request(r.ref())
      , r_(r) {}

 private:
  step build(const queue::settings& settings, std::uint64_t revision) override {
    if (revision == 0) return queue_missing();
    if (auto why = check_send(r_, settings)) return std::move(*why);
    auto command = std::make_shared<operation>();
    command->queue = r_.ref();
    auto& insert = command->what.emplace<queue::insert>();
    insert.fallback = r_.with.defaults;
    insert.request_hash = guard(revision);
    if (is_fifo(r_.name)) insert.bounds.window = remembered_for;
    entries_ = fill_insert(r_, settings, *command);
    if (entries_.sent.empty()) return send_response(r_, entries_, {});
    return perform<queue::insert_reply>(
        std::move(command),
        [this, self = shared_from_this()](const queue::insert_reply& stored) { return respond(stored); });
  }

  step respond(const queue::insert_reply& stored) {
    if (stored.problem == errc::ok) return send_response(r_, entries_, stored.items);
    if (stored.problem != errc::queue_not_found) return error{stored.problem};
    if (!may_be_cached()) return queue_missing();
    for (const auto& one : entries_.sent) one.source->body = one.stored.view().substr(0, one.body_size);
    return read_settings();
  }

  request& r_;
  send_entries entries_;
};

// ---- ReceiveMessage -----------------------------------------------------------------------------------------------

/// Writes the body that a copy from an SNS topic has in a queue. An envelope takes over the attributes. False: the
/// body is the stored one.
bool render_copy(const request& r, const queue::topic_origin& origin, std::string_view body,
                 std::vector<typed_value>& attributes, std::string& out) {
  auto chosen = origin.has(queue::topic_flag::structured) ? aws::structured_text(body, "sqs") : std::nullopt;
  // An import can give any body the record of a topic.
  if (origin.has(queue::topic_flag::enveloped) && utf8_is_valid(body)) {
    const auto fields = aws::notification_of(origin, chosen ? std::string_view{*chosen} : body,
                                             {r.by.names.region, r.by.names.account}, r.by.base_url);
    out = aws::render_envelope(fields, std::exchange(attributes, {}));
    return true;
  }
  if (chosen) out = std::move(*chosen);
  return chosen.has_value();
}

void answer_attribute(reply& to, const typed_value& x) {
  if (to.is_xml()) {
    to.begin_item("MessageAttribute");
    to.text("Name", x.name);
  }
  to.begin_object(to.is_xml() ? "Value" : std::string_view{x.name});
  std::string coded;
  if (x.has_bytes) base64_append(coded, x.value);
  to.text(x.has_bytes ? "BinaryValue" : "StringValue", x.has_bytes ? coded : x.value);
  to.text("DataType", x.type);
  to.end_object("Value");
  if (to.is_xml()) to.end_item("MessageAttribute");
}

pairs system_attributes(const request& r, const queue::message& m, const std::string& trace, instant now) {
  pairs out;
  const auto add = [&](std::string_view name, std::string value) {
    const bool asked = std::ranges::any_of(r.in.attribute_names, [&](const std::string& wanted) {
      return wanted == name || equal_ignoring_case(wanted, "all");
    });
    if (asked && !value.empty()) out.emplace_back(std::string{name}, std::move(value));
  };
  if (r.in.attribute_names.empty()) return out;
  add("SenderId", m.attributes.sender.empty() ? r.by.names.account : m.attributes.sender);
  add("SentTimestamp", std::to_string(std::max(m.created, m.redriven.at).ms));
  // A dead letter goes on counting where its queue left off.
  // The dead letter of a topic's subscription has never been in another SQS queue.
  const bool has_source =
      m.dead_letter && !(m.attributes.topic && queue::looks_like_delivery_queue(m.dead_letter->queue));
  add("ApproximateReceiveCount", std::to_string(has_source ? m.claims_total : m.claims));
  add("ApproximateFirstReceiveTimestamp", std::to_string((m.first_claimed == no_instant ? now : m.first_claimed).ms));
  add("AWSTraceHeader", trace);
  const bool is_from_fifo_topic = m.attributes.topic && m.attributes.topic->has(queue::topic_flag::sequenced);
  if (is_fifo(r.name) || !is_from_fifo_topic) add("MessageGroupId", m.attributes.group);
  if (is_fifo(r.name)) {
    add("MessageDeduplicationId", m.attributes.producer);
    add("SequenceNumber", aws::sequence_number(m.place));
  }
  if (has_source) add("DeadLetterQueueSourceArn", r.by.names.arn_of(m.dead_letter->queue));
  return out;
}

void write_message(const request& r, reply& to, const queue::message& m, shard_id shard, std::string_view stored,
                   instant now) {
  auto kept = attributes_of(m.attributes, stored);
  auto body = m.client_body(stored);
  std::string published, coded;
  if (const auto& origin = m.attributes.topic; origin && render_copy(r, *origin, body, kept.sent, published))
    body = published;
  if (!is_text(body)) { // sent natively, or published with raw delivery
    base64_append(coded, body);
    body = coded;
    if (std::ranges::find(kept.sent, "body-encoding", &typed_value::name) == kept.sent.end()) {
      kept.sent.push_back({"body-encoding", "String", "base64", true});
      std::ranges::sort(kept.sent, {}, &typed_value::name);
    }
  }
  to.text("MessageId", message_uuid(m.id, m.redriven.count));
  const receipt held{m.claim, m.claims, m.place, shard};
  to.text("ReceiptHandle", receipt_handle(r, held, now));
  to.text("MD5OfBody", r.with.digests.of(body));
  to.text("Body", body);
  to.map("Attributes", "Attribute", "Name", system_attributes(r, m, kept.trace_header, now));
  aws::add_trace_attributes(m.attributes, r.in.message_attribute_names, kept.sent);
  keep_wanted(kept.sent, r.in.message_attribute_names);
  if (kept.sent.empty()) return;
  to.text("MD5OfMessageAttributes", r.with.digests.of(kept.sent));
  if (!to.is_xml()) to.begin_object("MessageAttributes");
  for (const auto& x : kept.sent) answer_attribute(to, x);
  if (!to.is_xml()) to.end_object("MessageAttributes");
}

http_response receive_response(const request& r, const queue::take_reply& taken, const operation_result& outcome) {
  reply out{r.in};
  out.begin_list("Messages");
  for (std::size_t i = 0; i < taken.items.size(); ++i) {
    out.begin_item("Message");
    const auto stored = i < outcome.bodies.size() ? outcome.bodies[i].view() : std::string_view{};
    write_message(r, out, taken.items[i], outcome.shard_of(i), stored, taken.now);
    out.end_item("Message");
  }
  out.end_list();
  return out.done(r.http.request_id);
}

class receiving final : public guarded_request {
 public:
  /// `wait_s` overrides the queue's attribute.
  receiving(const request& r, std::optional<std::int64_t> wait_s)
      : guarded_request(r.ref())
      , r_(r)
      , wait_s_(wait_s) {}

 private:
  step build(const queue::settings& settings, std::uint64_t revision) override {
    if (revision == 0) return queue_missing();
    // A long poll waits only on a queue that is known to exist.
    if (!may_be_cached())
      wait_ = std::chrono::seconds(wait_s_ ? *wait_s_ : seconds_in(settings, "ReceiveMessageWaitTimeSeconds"));
    if (was_empty_ && wait_ == duration{0}) return r_.no_result();
    const auto visibility = r_.in.entries.front().visibility;
    if (auto why = check_range("MaxNumberOfMessages", r_.in.messages_max, 1, messages_max)) return std::move(*why);
    if (auto why = check_range("WaitTimeSeconds", r_.in.wait, 0, wait_max)) return std::move(*why);
    if (auto why = check_range("VisibilityTimeout", visibility, 0, visibility_max)) return std::move(*why);
    const auto hide = visibility ? *visibility : seconds_in(settings, "VisibilityTimeout");
    queue::take take;
    take.limit = static_cast<std::uint32_t>(r_.in.messages_max.value_or(1));
    take.bytes_max = limits::list_bytes_max;
    take.hide = hide == 0 ? duration{1} : duration{std::chrono::seconds(hide)}; // with 0 it would not count as received
    take.fallback = r_.with.defaults;
    if (settings.rules.grouping() == queue::group_mode::fifo) take.batching = queue::group_batching::by_group;
    take.request_hash = guard(revision);
    if (!r_.in.attempt.empty() && is_fifo(r_.name)) {
      if (!is_fifo_id(r_.in.attempt))
        return refusal{fault::invalid_parameter,
                       "ReceiveRequestAttemptId can only include alphanumeric and punctuation "
                       "characters. 1 to 128 in length."};
      set_attempt(r_.in.attempt, take);
    }
    step claim = perform<queue::take_reply>(
        r_.ref(), std::move(take),
        [this, self = shared_from_this()](const queue::take_reply& taken, message_bodies bodies) {
          return respond(taken, bodies.outcome);
        });
    claim.operation->wait = wait_;
    return claim;
  }

  step respond(const queue::take_reply& taken, const operation_result& outcome) {
    if (taken.problem == errc::queue_not_found) {
      if (may_be_cached()) return read_settings();
      // A poll whose queue is deleted while it waits ends empty. An error would stop workers of a queue created since.
      return wait_ > duration{0} ? step{r_.no_result()} : step{queue_missing()};
    }
    if (taken.problem != errc::ok) return error{taken.problem};
    if (!taken.items.empty()) return receive_response(r_, taken, outcome);
    if (!may_be_cached()) return r_.no_result();
    // A take that finds nothing is not logged, so its guard was not checked. It has succeeded even if this read fails.
    was_empty_ = true;
    return on_failure(read_settings(), [this](const error&) { return r_.no_result(); });
  }

  const request& r_;
  const std::optional<std::int64_t> wait_s_;
  duration wait_{0};
  bool was_empty_ = false; ///< the take with the cached settings found nothing
};

/// A poll that meets a limit of its account, in this step or a later one, pauses and is repeated once without waiting.
/// Workers log an error as an outage, and would repeat an immediate empty response in a tight loop.
step with_pause_at_limit(const request& r, step current) {
  if (!current.operation) return current;
  current.then = [&r, next = std::move(current.then)](const operation_result& outcome) {
    const error* const failure = outcome.failed();
    if (failure == nullptr || (failure->code != errc::too_many_waiters && failure->code != errc::busy))
      return with_pause_at_limit(r, next(outcome));
    step short_poll = std::make_shared<receiving>(r, 0)->read_settings();
    short_poll.delay = poll_pause_at_limit;
    return short_poll;
  };
  return current;
}

} // namespace

step send_messages(request& r) { return std::make_shared<sending>(r)->read_settings(); }

step receive_messages(request& r) {
  step first = std::make_shared<receiving>(r, r.in.wait)->read_settings();
  if (r.in.wait == 0) return first;
  return with_pause_at_limit(r, std::move(first));
}

} // namespace burrow::sqs
