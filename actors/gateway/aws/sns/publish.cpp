// Publish and PublishBatch (proto/api/sns.md sections 4 and 6). Both are one insert into the topic; the dispatcher
// chooses its recipients (cluster/routing/topics).
#include "actors/gateway/api/guarded_request.hpp"
#include "actors/gateway/aws/sqs/fifo.hpp"
#include "actors/gateway/aws/sns/handlers.hpp"
#include "actors/gateway/aws/sns/message.hpp"
#include "actors/gateway/aws/sns/topic_attributes.hpp"
#include "actors/gateway/aws/sqs/message_attributes.hpp"

#include <algorithm>
#include <set>

namespace burrow::sns {
namespace {

constexpr std::size_t publish_entries_max = 10, entry_id_bytes_max = 80, quoted_id_bytes_max = 1024;

class publication final : public guarded_request {
 public:
  publication(const request& r, std::string topic, std::vector<published_message> messages, bool is_batch)
      : guarded_request(r.queue_of(topic))
      , r_(r)
      , topic_(std::move(topic))
      , messages_(std::move(messages))
      , is_batch_(is_batch)
      , is_fifo_(sqs::is_fifo(topic_)) {}

 private:
  step build(const queue::settings& settings, std::uint64_t revision) override {
    if (!settings.rules.is_topic()) return topic_not_found();
    const topic_view topic{r_, topic_, settings};
    if (auto why = check_against(topic)) return std::move(*why);
    queue::insert command;
    command.fallback = r_.with.defaults;
    command.request_hash = guard(revision);
    if (is_fifo_) command.bounds.window = sqs::remembered_for;
    std::vector<shared_bytes> bodies;
    std::vector<std::vector<filter_attribute>> attributes;
    for (const auto& message : messages_) {
      if (message.failure) continue;
      command.items.push_back(item_of(message, topic, bodies));
      attributes.push_back(aws::for_filters(message.attributes));
    }
    if (command.items.empty()) return batch_response({});
    auto next = run<queue::insert_reply>(std::move(command),
                                         [this](const queue::insert_reply& reply) { return respond(reply); });
    next.operation->bodies = std::move(bodies);
    next.operation->filter_attributes = std::move(attributes);
    next.then = [this, then = std::move(next.then)](const operation_result& outcome) {
      auto last = then(outcome);
      if (last.failure && *last.failure == errc::invalid_parameter) replace_id_with_arn(last.failure->context);
      return last;
    };
    return next;
  }

  /// The dispatcher names the subscription whose filter needed too much work by its native id.
  void replace_id_with_arn(std::string& text) const {
    constexpr std::string_view label = "subscription ";
    const auto found = text.find(label);
    if (found == std::string::npos) return;
    const auto start = found + label.size();
    if (const auto id = message_id::parse26(std::string_view{text}.substr(start, queue::subscription_id_bytes)))
      text.replace(start, queue::subscription_id_bytes, r_.scope().subscription_arn(topic_, *id));
  }

  [[nodiscard]] std::optional<refusal> check_against(const topic_view& topic) const {
    std::size_t bytes = 0;
    for (const auto& message : messages_) {
      bytes += message.size();
      if (is_fifo_ && message.deduplication.empty() && topic.value_of("ContentBasedDeduplication") != "true")
        return invalid_parameter("The topic should either have ContentBasedDeduplication enabled or "
                                 "MessageDeduplicationId provided explicitly");
    }
    if (bytes <= topic.message_bytes_max()) return std::nullopt;
    if (!is_batch_) return invalid_parameter("Message too long");
    return refusal{"BatchRequestTooLong", 400, "The length of all the messages put together is more than the limit."};
  }

  /// Appends the item's body to `bodies`.
  [[nodiscard]] queue::insert_item item_of(const published_message& message, const topic_view& topic,
                                           std::vector<shared_bytes>& bodies) const {
    queue::insert_item item;
    item.attributes.content_type = "text/plain; charset=utf-8";
    item.attributes.group = message.group;
    item.attributes.sender = r_.by.sender;
    queue::topic_origin origin{.subject = std::string{message.subject}};
    origin.set(queue::topic_flag::enveloped);
    origin.set(queue::topic_flag::structured, message.is_structured);
    origin.set(queue::topic_flag::sequenced, is_fifo_);
    origin.set(queue::topic_flag::sha256, topic.value_of("SignatureVersion") == "2");
    item.attributes.topic = std::move(origin);
    if (is_fifo_) {
      item.attributes.producer =
          message.deduplication.empty() ? sqs::content_id(message.text) : std::string{message.deduplication};
      const bool is_by_group = topic.value_of("FifoThroughputScope") == "MessageGroup";
      item.once = is_by_group ? queue::once_in::group : queue::once_in::queue;
    }
    const auto trace = sqs::trace_header_of(r_.http);
    std::string stored{message.text};
    stored += aws::store_attributes(message.attributes, trace ? &*trace : nullptr, item.attributes);
    item.body = static_cast<std::uint32_t>(bodies.size());
    item.body_size = static_cast<std::uint32_t>(stored.size());
    item.body_hash = hash_of(stored);
    bodies.emplace_back(std::move(stored));
    return item;
  }

  step respond(const queue::insert_reply& reply) {
    const auto is_gone = [](const queue::insert_result& item) { return item.problem == errc::not_a_topic; };
    if (reply.problem == errc::queue_not_found) return read_settings();
    if (reply.problem != errc::ok) return error{reply.problem};
    if (std::ranges::all_of(reply.items, is_gone)) return topic_not_found();
    if (is_batch_) return batch_response(reply.items);
    if (reply.items.front().problem != errc::ok) return error{reply.items.front().problem};
    auto out = r_.result();
    write_ids(out, reply.items.front());
    return out.done(r_.http.request_id);
  }

  void write_ids(sqs::reply& out, const queue::insert_result& item) const {
    out.text("MessageId", message_uuid(item.id));
    if (is_fifo_) out.text("SequenceNumber", aws::sequence_number(place{item.id.number()}));
  }

  /// `results` has an item for each message that was sent.
  [[nodiscard]] http_response batch_response(const std::vector<queue::insert_result>& results) const {
    std::vector<std::pair<std::string_view, refusal>> failed;
    auto out = r_.result();
    out.begin_object("Successful");
    std::size_t sent = 0;
    for (const auto& message : messages_) {
      if (message.failure) {
        failed.emplace_back(message.id, *message.failure);
      } else if (const auto& item = results.at(sent++); item.problem != errc::ok) {
        failed.emplace_back(message.id, refusal_of(error{item.problem}));
      } else {
        out.begin_item("member");
        out.text("Id", message.id);
        write_ids(out, item);
        out.end_item("member");
      }
    }
    out.end_object("Successful");
    out.begin_object("Failed");
    for (const auto& [id, why] : failed) {
      out.begin_item("member");
      out.text("Id", id);
      out.text("Code", why.code);
      out.text("Message", why.message);
      out.flag("SenderFault", why.status < 500);
      out.end_item("member");
    }
    out.end_object("Failed");
    return out.done(r_.http.request_id);
  }

  const request& r_;
  const std::string topic_;
  const std::vector<published_message> messages_;
  const bool is_batch_, is_fifo_;
};

refusal invalid_entry_id(std::string_view id) {
  std::string text = "The Id of a batch entry in the batch request ";
  if (id.empty())
    text += "is empty.";
  else
    text += id.size() > entry_id_bytes_max ? "is too long: " : "contains an impermissible character: ";
  return {"InvalidBatchEntryId", 400, text.append(id.substr(0, quoted_id_bytes_max))};
}

std::optional<refusal> check_publish_entries(const std::vector<parameters>& entries) {
  if (entries.empty()) return refusal{"EmptyBatchRequest", 400, "The batch request doesn't contain any entries."};
  if (entries.size() > publish_entries_max)
    return refusal{"TooManyEntriesInBatchRequest", 400, "The batch request contains more entries than permissible."};
  std::set<std::string_view> ids;
  for (const auto& entry : entries) {
    if (!sqs::is_plain_name(entry.text("Id"))) return invalid_entry_id(entry.text("Id"));
    if (!ids.insert(entry.text("Id")).second)
      return refusal{"BatchEntryIdsNotDistinct", 400, "Two or more batch entries in the request have the same Id."};
  }
  return std::nullopt;
}

step publish_entries(const request& r, std::string_view parameter, const std::vector<parameters>& entries,
                     bool is_batch) {
  auto topic = topic_in(r, parameter);
  if (auto* const why = std::get_if<refusal>(&topic)) return std::move(*why);
  auto& name = std::get<std::string>(topic);
  std::vector<published_message> messages;
  messages.reserve(entries.size());
  for (const auto& entry : entries) {
    auto read = read_published(entry, sqs::is_fifo(name), is_batch ? messages.size() + 1 : 0);
    if (auto* const why = std::get_if<refusal>(&read)) return std::move(*why);
    auto& message = std::get<published_message>(read);
    if (message.failure && !is_batch) return std::move(*message.failure);
    messages.push_back(std::move(message));
  }
  return std::make_shared<publication>(r, std::move(name), std::move(messages), is_batch)->read_settings();
}

} // namespace

step publish(const request& r) {
  if (!r.form.text("PhoneNumber").empty()) return not_offered("PhoneNumber", "SMS");
  const bool has_topic = !r.form.text("TopicArn").empty();
  const bool has_target = !r.form.text("TargetArn").empty();
  if (has_topic && has_target && r.form.text("TopicArn") != r.form.text("TargetArn"))
    return invalid_parameter("TopicArn or TargetArn", "Only one of them can be given");
  if (!has_target && !r.form.find("TopicArn")) return missing_parameter("TopicArn or TargetArn");
  return publish_entries(r, has_target && !has_topic ? "TargetArn" : "TopicArn", {r.form}, false);
}

step publish_batch(const request& r) {
  const auto entries = r.form.members("PublishBatchRequestEntries.member");
  if (auto why = check_publish_entries(entries)) return std::move(*why);
  return publish_entries(r, "TopicArn", entries, true);
}

} // namespace burrow::sns
