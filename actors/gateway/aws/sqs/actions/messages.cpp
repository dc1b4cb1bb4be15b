// Sending and receiving (proto/api/sqs.md sections 5.1, 5.2 and 5.4).
#include "actors/gateway/aws/common/envelope.hpp"
#include "actors/gateway/api/guarded_request.hpp"
#include "actors/gateway/aws/sqs/request.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/text/base64.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <utility>

namespace burrow::sqs {
namespace {

constexpr std::int64_t wait_max = 20, visibility_max = 43'200, messages_max = 10;
constexpr std::size_t request_bytes_max = limits::mib;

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

/// A request that starts with this node's cached settings (recent_settings.hpp). The queue may have been changed or
/// deleted through another node since. Unless the log confirms them, they are read from the leader and it starts again.
class message_conversation : public queue_conversation {
 protected:
  using queue_conversation::queue_conversation;

  /// Builds the command from `known`. Null: the response follows without one.
  virtual operation_ptr build() = 0;

  operation_ptr begin() final {
    auto out = build();
    return out || is_current_ ? out : read_current();
  }
  operation_ptr read_current() {
    refused.reset();
    is_current_ = true;
    return read_again();
  }
  /// The log has refused the command for its guard().
  operation_ptr settings_differ() { return is_current_ ? refuse_missing_queue() : read_current(); }

  [[nodiscard]] hash128 guard() const { return guard_for_settings(known.revision, !is_current_); }
  [[nodiscard]] bool is_current() const { return is_current_; }

 private:
  bool is_current_ = false;
};

/// SendMessage and SendMessageBatch.
class send_messages final : public message_conversation {
 public:
  send_messages(const tools& with, const caller& by, input& given)
      : message_conversation(with, by, std::move(given))
      , batch_(facts_of(in_.what).is_batch) {}

  operation_ptr build() override {
    for (const auto& earlier : std::exchange(sent_, {}))
      in_.entries[earlier.entry].body = earlier.stored.view().substr(0, earlier.body_size);
    failed_.clear();
    if (auto why = check_batch(in_)) return refuse(std::move(*why));
    std::size_t bytes = 0;
    for (const auto& one : in_.entries) bytes += one.body.size() + size_of(one.attributes);
    if (batch_ && bytes > request_bytes_max)
      return refuse(fault::batch_too_long, "Batch requests cannot be longer than 1048576 bytes. You have sent " +
                                               std::to_string(bytes) + " bytes.");
    const bool in_order = is_fifo(queue_);
    if (auto why = in_order ? check_fifo(in_, known.value) : std::nullopt) return refuse(std::move(*why));
    queue::insert insert;
    insert.fallback = with_.defaults;
    insert.request_hash = guard();
    if (in_order) insert.bounds.window = remembered_for;
    auto out = on_queue(queue::insert{});
    for (std::size_t i = 0; i < in_.entries.size(); ++i) {
      auto& one = in_.entries[i];
      auto item = item_of(one);
      if (const auto* why = std::get_if<refusal>(&item)) {
        if (!batch_) return refuse(*why);
        failed_.push_back({one.id, *why});
        continue;
      }
      auto& made = std::get<queue::insert_item>(item);
      made.body = static_cast<std::uint32_t>(out->bodies.size());
      auto digest = with_.digests.of(one.body);
      const auto body_size = one.body.size();
      one.body += keep(one, made.attributes);
      made.body_size = static_cast<std::uint32_t>(one.body.size());
      made.body_hash = hash_of(one.body);
      sent_.push_back({i, std::move(digest), out->bodies.emplace_back(std::move(one.body)), body_size});
      insert.items.push_back(std::move(made));
      if (known.value.rules.is_topic()) out->filter_attributes.push_back(aws::for_filters(one.attributes));
    }
    if (insert.items.empty()) return nullptr;
    out->what = std::move(insert);
    return out;
  }

  operation_ptr go_on(operation_result& last) override {
    auto& result = std::get<queue::insert_reply>(last.what);
    if (result.problem == errc::queue_not_found) return settings_differ();
    came_ = std::move(result);
    if (came_.problem != errc::ok) return refuse(refusal_of(error{came_.problem}));
    if (!batch_ && came_.items[0].problem != errc::ok) return refuse(refusal_of(error{came_.items[0].problem}));
    return nullptr;
  }

  void answer(reply& to, operation_result*) override {
    if (!batch_) return answer_one(to, 0);
    to.begin_list("Successful");
    for (std::size_t n = 0; n < came_.items.size(); ++n) {
      const auto& id = in_.entries[sent_[n].entry].id;
      if (came_.items[n].problem != errc::ok) {
        failed_.push_back({id, refusal_of(error{came_.items[n].problem})});
        continue;
      }
      to.begin_item("SendMessageBatchResultEntry");
      to.text("Id", id);
      answer_one(to, n);
      to.end_item("SendMessageBatchResultEntry");
    }
    to.end_list();
    answer_failed(to, failed_);
  }

 private:
  struct sent_entry {
    std::size_t entry;
    std::string digest;
    shared_bytes stored; ///< the body and its trailer
    std::size_t body_size;
  };

  [[nodiscard]] std::variant<queue::insert_item, refusal> item_of(entry& from) const {
    const auto bad = [](std::string why) { return refusal{fault::invalid_parameter, std::move(why)}; };
    if (from.body.empty())
      return refusal{fault::missing_parameter, "The request must contain the parameter MessageBody."};
    if (!is_text(from.body))
      return refusal{fault::invalid_contents, "Invalid binary character was found in the message body, the set of "
                                              "allowed characters is #x9 | #xA | #xD | #x20 to #xD7FF | #xE000 to "
                                              "#xFFFD | #x10000 to #x10FFFF"};
    if (auto why = put_in_order(from.attributes); !why.empty()) return bad(std::move(why));
    if (auto why = check_system(from.system); !why.empty()) return bad(std::move(why));
    const std::size_t most = known.value.rules.max_body.value_or(by_.names.body_bytes_max);
    if (from.body.size() + size_of(from.attributes) > most)
      return bad("One or more parameters are invalid. Reason: Message must be shorter than " + std::to_string(most) +
                 " bytes.");
    if (auto why = check_range("DelaySeconds", from.delay, 0, with_.max_delay_s)) {
      if (from.delay > 0) why->text += " The limit is the server's setting sqs.max_delay.";
      return *why;
    }
    if (from.has_group && !is_fifo_id(from.group))
      return bad("MessageGroupId must be 1 to 128 letters, digits or ASCII punctuation characters.");
    if (from.has_deduplication && from.deduplication.empty())
      return bad("MessageDeduplicationId must be 1 to 128 letters, digits or ASCII punctuation characters.");
    if (!from.deduplication.empty() && !is_fifo(queue_))
      return bad("The request includes a parameter that is not valid for this queue type: MessageDeduplicationId.");
    queue::insert_item out;
    out.attributes.content_type = "text/plain; charset=utf-8";
    out.attributes.group = from.group;
    out.attributes.sender = by_.sender;
    if (from.delay) out.hide = std::chrono::seconds(*from.delay);
    if (is_fifo(queue_))
      if (auto why = set_group_and_id(from, known.value, out)) return *why;
    return out;
  }

  void answer_one(reply& to, std::size_t n) const {
    const auto& from = in_.entries[sent_[n].entry];
    const auto& id = came_.items[n].id;
    to.text("MessageId", uuid_of(id.high, id.low));
    to.text("MD5OfMessageBody", sent_[n].digest);
    if (!from.attributes.empty()) to.text("MD5OfMessageAttributes", with_.digests.of(from.attributes));
    if (!from.system.empty()) to.text("MD5OfMessageSystemAttributes", with_.digests.of(from.system));
    if (is_fifo(queue_)) to.text("SequenceNumber", aws::sequence_number(came_.items[n].place));
  }

  const bool batch_;
  std::vector<sent_entry> sent_; ///< for each item of the operation
  std::vector<failed_entry> failed_;
  queue::insert_reply came_;
};

class receive_messages final : public message_conversation {
 public:
  receive_messages(const tools& with, const caller& by, input& given)
      : message_conversation(with, by, std::move(given)) {}

  operation_ptr build() override {
    const std::chrono::seconds wait{in_.wait.value_or(seconds_in(known.value, "ReceiveMessageWaitTimeSeconds"))};
    if (found_nothing_ && wait.count() == 0) return nullptr;
    found_nothing_ = false;
    const auto wanted = in_.entries.front().visibility;
    if (auto why = check_range("MaxNumberOfMessages", in_.messages_max, 1, messages_max)) return refuse(*why);
    if (auto why = check_range("WaitTimeSeconds", in_.wait, 0, wait_max)) return refuse(*why);
    if (auto why = check_range("VisibilityTimeout", wanted, 0, visibility_max)) return refuse(*why);
    const auto hide = wanted.value_or(seconds_in(known.value, "VisibilityTimeout"));
    queue::take take;
    take.action = queue::take_action::claim;
    take.limit = static_cast<std::uint32_t>(in_.messages_max.value_or(1));
    take.bytes_max = limits::list_bytes_max;
    // Received and visible again at once: without any hide it would not count as received.
    take.hide = hide == 0 ? duration{1} : duration{std::chrono::seconds(hide)};
    take.fallback = with_.defaults;
    take.request_hash = guard();
    if (!in_.attempt.empty() && is_fifo(queue_)) {
      if (!is_fifo_id(in_.attempt))
        return refuse(fault::invalid_parameter, "ReceiveRequestAttemptId can only include alphanumeric and punctuation "
                                                "characters. 1 to 128 in length.");
      set_attempt(in_.attempt, take);
    }
    auto out = on_queue(std::move(take));
    out->want_bodies = true;
    if (is_current()) out->wait = wait; // a long poll waits only on a queue that is known to exist
    waits_ = out->wait > duration{0};
    out->client = std::make_shared<client_presence>();
    return out;
  }

  operation_ptr go_on(operation_result& last) override {
    const auto& came = std::get<queue::take_reply>(last.what);
    // A poll whose queue is deleted while it waits ends empty. An error would stop workers of a queue created since.
    const bool deleted = came.problem == errc::queue_not_found;
    if (deleted && !waits_) return settings_differ();
    if (!deleted && came.problem != errc::ok) return refuse(refusal_of(error{came.problem}));
    // A poll that finds nothing is not logged, so its guard was not checked.
    found_nothing_ = came.items.empty();
    return found_nothing_ && !is_current() ? read_current() : nullptr;
  }
  [[nodiscard]] bool needs_outcome() const override { return !found_nothing_; }

  void answer(reply& to, operation_result* last) override {
    if (found_nothing_) return;
    const auto& came = std::get<queue::take_reply>(last->what);
    to.begin_list("Messages");
    for (std::size_t i = 0; i < came.items.size(); ++i) {
      to.begin_item("Message");
      const auto stored = i < last->bodies.size() ? last->bodies[i].view() : std::string_view{};
      answer_one(to, came.items[i], last->shard_of(i), stored, came.now);
      to.end_item("Message");
    }
    to.end_list();
  }

 private:
  void answer_one(reply& to, const queue::message& m, shard_id shard, std::string_view stored, instant now) const {
    auto kept = attributes_of(m.attributes, stored);
    auto body = m.client_body(stored);
    std::string published, coded;
    if (const auto& origin = m.attributes.topic; origin && render_copy(*origin, body, kept.sent, published))
      body = published;
    if (!is_text(body)) { // sent natively, or published with raw delivery
      base64_append(coded, body);
      body = coded;
      if (std::ranges::find(kept.sent, "body-encoding", &typed_value::name) == kept.sent.end()) {
        kept.sent.push_back({"body-encoding", "String", "base64", true});
        std::ranges::sort(kept.sent, {}, &typed_value::name);
      }
    }
    to.text("MessageId", uuid_of(m.id.high, m.id.low));
    const receipt held{m.claim, m.claims, m.place, shard};
    to.text("ReceiptHandle", with_.seals.seal(queue_called(queue_), held) + "." + std::to_string(now.ms / 1000));
    to.text("MD5OfBody", with_.digests.of(body));
    to.text("Body", body);
    to.map("Attributes", "Attribute", "Name", system_attributes(m, kept.trace_header, now));
    keep_wanted(kept.sent, in_.message_attribute_names);
    if (kept.sent.empty()) return;
    to.text("MD5OfMessageAttributes", with_.digests.of(kept.sent));
    if (!to.is_xml()) to.begin_object("MessageAttributes");
    for (const auto& x : kept.sent) answer_attribute(to, x);
    if (!to.is_xml()) to.end_object("MessageAttributes");
  }

  /// Writes the body that a copy from an SNS topic has in a queue. An envelope takes over the attributes. False: the
  /// body is the stored one.
  bool render_copy(const queue::topic_origin& origin, std::string_view body, std::vector<typed_value>& attributes,
                   std::string& out) const {
    auto chosen = origin.has(queue::topic_flag::structured) ? aws::structured_text(body, "sqs") : std::nullopt;
    // An import can give any body the record of a topic.
    if (origin.has(queue::topic_flag::enveloped) && utf8_is_valid(body)) {
      const auto fields = aws::notification_of(origin, chosen ? std::string_view{*chosen} : body,
                                               {by_.names.region, by_.names.account}, by_.base_url);
      out = aws::render_envelope(fields, std::exchange(attributes, {}));
      return true;
    }
    if (chosen) out = std::move(*chosen);
    return chosen.has_value();
  }

  static void answer_attribute(reply& to, const typed_value& x) {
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

  [[nodiscard]] pairs system_attributes(const queue::message& m, const std::string& trace, instant now) const {
    pairs out;
    const auto add = [&](std::string_view name, std::string value) {
      const bool asked = std::ranges::any_of(in_.attribute_names, [&](const std::string& wanted) {
        return wanted == name || equal_ignoring_case(wanted, "all");
      });
      if (asked && !value.empty()) out.emplace_back(std::string{name}, std::move(value));
    };
    if (in_.attribute_names.empty()) return out;
    add("SenderId", m.attributes.sender.empty() ? by_.names.account : m.attributes.sender);
    add("SentTimestamp", std::to_string(m.created.ms));
    // A dead letter goes on counting where its queue left off.
    // The dead letter of a topic's subscription has never been in another SQS queue.
    const bool has_source =
        m.dead_letter && !(m.attributes.topic && queue::looks_like_delivery_queue(m.dead_letter->queue));
    add("ApproximateReceiveCount", std::to_string(has_source ? m.claims_total : m.claims));
    add("ApproximateFirstReceiveTimestamp", std::to_string((m.first_claimed == no_instant ? now : m.first_claimed).ms));
    add("AWSTraceHeader", trace);
    const bool is_from_fifo_topic = m.attributes.topic && m.attributes.topic->has(queue::topic_flag::sequenced);
    if (is_fifo(queue_) || !is_from_fifo_topic) add("MessageGroupId", m.attributes.group);
    if (is_fifo(queue_)) {
      add("MessageDeduplicationId", m.attributes.producer);
      add("SequenceNumber", aws::sequence_number(m.place));
    }
    if (has_source) add("DeadLetterQueueSourceArn", by_.names.arn_of(m.dead_letter->queue));
    return out;
  }

  bool found_nothing_ = false, waits_ = false;
};

} // namespace

conversation_ptr talk_of_messages(const tools& with, const caller& by, input& given) {
  switch (given.what) {
  case action::send_message:
  case action::send_message_batch: return std::make_unique<send_messages>(with, by, given);
  case action::receive_message: return std::make_unique<receive_messages>(with, by, given);
  default: return nullptr;
  }
}

} // namespace burrow::sqs
