// What a request of either protocol says, read into one shape (proto/api/sqs.md sections 1.1, 1.2 and 4). Knows the
// forms of requests, not what their values may be.
#pragma once

#include "actors/text/typed_attributes.hpp"
#include "actors/gateway/aws/common/fault.hpp"
#include "cluster/identity/credential.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace burrow::sqs {

enum class action : std::uint8_t {
  add_permission,
  cancel_message_move_task,
  change_message_visibility,
  change_message_visibility_batch,
  create_queue,
  delete_message,
  delete_message_batch,
  delete_queue,
  get_queue_attributes,
  get_queue_url,
  list_dead_letter_source_queues,
  list_message_move_tasks,
  list_queue_tags,
  list_queues,
  purge_queue,
  receive_message,
  remove_permission,
  send_message,
  send_message_batch,
  set_queue_attributes,
  start_message_move_task,
  tag_queue,
  untag_queue,
};

struct action_facts {
  std::string_view name;
  std::string_view metric; ///< the route that metrics count it as
  identity::required_right need;
  bool is_batch = false;
};
[[nodiscard]] const action_facts& facts_of(action what);
[[nodiscard]] std::optional<action> action_named(std::string_view name);

using aws::typed_value;

/// One entry of a batch, or what stands in its place in the action for one.
struct entry {
  std::string id, body, handle, group, deduplication;
  std::optional<std::int64_t> delay, visibility;
  std::vector<typed_value> attributes, system;
  bool has_group = false, has_deduplication = false; ///< the request has the parameter, even if it is empty
};

using pairs = std::vector<std::pair<std::string, std::string>>;

struct input {
  action what = action::list_queues;
  bool xml = false; ///< the Query protocol asked, and is answered
  std::string queue_url, queue_name, owner, prefix, next_token, source_arn, destination_arn, task_handle, attempt;
  std::optional<std::int64_t> results_max, messages_max, wait, per_second_max;
  pairs attributes, tags;
  std::vector<std::string> attribute_names, message_attribute_names, tag_keys;
  std::string label;                             ///< of a permission
  std::vector<std::string> account_ids, actions; ///< of a permission
  std::vector<entry> entries;                    ///< one if the action is no batch
};

/// `target` is what X-Amz-Target says.
[[nodiscard]] std::variant<input, refusal> read_json(std::string_view target, std::string_view body);
/// The decoded parameters of the query string and the form body, in order.
[[nodiscard]] std::variant<pairs, refusal> decode_form(std::string_view query, std::string_view body);
[[nodiscard]] std::variant<input, refusal> read_form(pairs parameters);
/// Both steps.
[[nodiscard]] std::variant<input, refusal> read_form(std::string_view query, std::string_view body);

// For both readers: where a member's value goes; null: there is no such member.
[[nodiscard]] std::string* text_member(input& of, std::string_view name);
[[nodiscard]] std::string* text_member(entry& of, std::string_view name);
[[nodiscard]] std::optional<std::int64_t>* number_member(input& of, std::string_view name);
[[nodiscard]] std::optional<std::int64_t>* number_member(entry& of, std::string_view name);
/// Records that the request has this parameter.
void note_member(entry& of, std::string_view name);

} // namespace burrow::sqs
