#include "actors/gateway/aws/common/input.hpp"

#include <algorithm>
#include <array>

namespace burrow::sqs {
namespace {

using identity::right;

/// In the order of `action`. Clients such as kombu and Spring list queues and read their attributes before they send,
/// so every role may do that.
constexpr std::array<action_facts, static_cast<std::size_t>(action::untag_queue) + 1> all_actions = {{
    {"AddPermission", "sqs", right::manage},
    {"CancelMessageMoveTask", "sqs", right::manage},
    {"ChangeMessageVisibility", "sqs_change", right::take},
    {"ChangeMessageVisibilityBatch", "sqs_change", right::take, true},
    {"CreateQueue", "sqs", right::manage},
    {"DeleteMessage", "sqs_delete", right::take},
    {"DeleteMessageBatch", "sqs_delete", right::take, true},
    {"DeleteQueue", "sqs", right::manage},
    {"GetQueueAttributes", "sqs", right::known},
    {"GetQueueUrl", "sqs", right::known},
    {"ListDeadLetterSourceQueues", "sqs", right::read},
    {"ListMessageMoveTasks", "sqs", right::read},
    {"ListQueueTags", "sqs", right::read},
    {"ListQueues", "sqs", right::known},
    {"PurgeQueue", "sqs", right::manage},
    {"ReceiveMessage", "sqs_receive", right::take},
    {"RemovePermission", "sqs", right::manage},
    {"SendMessage", "sqs_send", right::insert},
    {"SendMessageBatch", "sqs_send", right::insert, true},
    {"SetQueueAttributes", "sqs", right::manage},
    {"StartMessageMoveTask", "sqs", right::manage},
    {"TagQueue", "sqs", right::manage},
    {"UntagQueue", "sqs", right::manage},
}};

template <class Of, class Value>
struct member_row {
  std::string_view name;
  Value Of::*at;
};

constexpr std::array input_texts = {
    member_row<input, std::string>{"QueueUrl", &input::queue_url},
    member_row<input, std::string>{"QueueName", &input::queue_name},
    member_row<input, std::string>{"QueueOwnerAWSAccountId", &input::owner},
    member_row<input, std::string>{"QueueNamePrefix", &input::prefix},
    member_row<input, std::string>{"NextToken", &input::next_token},
    member_row<input, std::string>{"SourceArn", &input::source_arn},
    member_row<input, std::string>{"DestinationArn", &input::destination_arn},
    member_row<input, std::string>{"TaskHandle", &input::task_handle},
    member_row<input, std::string>{"ReceiveRequestAttemptId", &input::attempt},
    member_row<input, std::string>{"Label", &input::label},
};
using integer = std::optional<std::int64_t>;
constexpr std::array input_numbers = {
    member_row<input, integer>{"MaxResults", &input::results_max},
    member_row<input, integer>{"MaxNumberOfMessages", &input::messages_max},
    member_row<input, integer>{"WaitTimeSeconds", &input::wait},
    member_row<input, integer>{"MaxNumberOfMessagesPerSecond", &input::per_second_max},
};
constexpr std::array entry_texts = {
    member_row<entry, std::string>{"Id", &entry::id},
    member_row<entry, std::string>{"MessageBody", &entry::body},
    member_row<entry, std::string>{"ReceiptHandle", &entry::handle},
    member_row<entry, std::string>{"MessageGroupId", &entry::group},
    member_row<entry, std::string>{"MessageDeduplicationId", &entry::deduplication},
};
constexpr std::array entry_numbers = {
    member_row<entry, integer>{"DelaySeconds", &entry::delay},
    member_row<entry, integer>{"VisibilityTimeout", &entry::visibility},
};

template <class Of, class Rows>
auto* member_in(Of& of, const Rows& rows, std::string_view name) {
  const auto row = std::ranges::find(rows, name, [](const auto& r) { return r.name; });
  return row == rows.end() ? nullptr : &(of.*(row->at));
}

} // namespace

const action_facts& facts_of(action what) { return all_actions[static_cast<std::size_t>(what)]; }

std::optional<action> action_named(std::string_view name) {
  const auto row = std::ranges::find(all_actions, name, &action_facts::name);
  if (row == all_actions.end()) return std::nullopt;
  return static_cast<action>(row - all_actions.begin());
}

std::string* text_member(input& of, std::string_view name) { return member_in(of, input_texts, name); }
std::string* text_member(entry& of, std::string_view name) { return member_in(of, entry_texts, name); }
integer* number_member(input& of, std::string_view name) { return member_in(of, input_numbers, name); }
integer* number_member(entry& of, std::string_view name) { return member_in(of, entry_numbers, name); }

void note_member(entry& of, std::string_view name) {
  of.has_group = of.has_group || name == "MessageGroupId";
  of.has_deduplication = of.has_deduplication || name == "MessageDeduplicationId";
}

} // namespace burrow::sqs
