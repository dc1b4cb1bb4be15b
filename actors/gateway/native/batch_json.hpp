// The envelopes of ~messages, ~ack and ~extend (native.md section 9). Bodies are found by range, so the text is scanned
// once. Duplicate members: the last one wins, as in the query. Unknown ones are refused as in the query, too: an entry
// whose `receipt` is misspelt would finish somebody else's message.
#pragma once

#include "actors/gateway/api/problem.hpp"
#include "actors/gateway/native/settle_json.hpp"
#include "cluster/base/bytes.hpp"
#include "cluster/queue/types/message.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace burrow {

struct batch_message {
  std::string id; ///< empty = none
  std::string body;
  std::optional<std::int64_t> ttl, hide; ///< seconds, within their ranges
  std::optional<instant> at;             ///< the caller checks that it is not too far ahead
  queue::message_attributes attributes;
  bool has_priority = false, has_body = false;
  std::uint64_t sequence = 0; ///< of the producer; 0 = none
  std::string_view dead_letter;                   ///< that field's JSON text, within the request; empty if it is absent
  std::string_view last_error, topic;             ///< likewise
  std::string_view default_ttl, deduplication_id; ///< likewise
  std::string_view part;                          ///< likewise
  std::optional<problem_type> refused; ///< this entry alone is bad
  std::string why;                     ///< what is to be said of it beyond the problem's title
};
struct message_batch {
  std::vector<batch_message> entries;
  bool atomic = false;
  std::string_view parent, group, total; ///< of ~parts: their JSON text; empty if absent or null
};
/// The batch of ~parts has other fields beside `messages`, and may have no entries.
enum class batch_kind : std::uint8_t { messages, parts };
/// Errors of the envelope as a whole: invalid_json, batch_too_large.
[[nodiscard]] std::variant<message_batch, problem> read_message_batch(std::string_view text,
                                                                      batch_kind kind = batch_kind::messages);

struct receipt_entry {
  std::string id;
  std::optional<std::string> receipt;
  std::string unknown;         ///< what is said of a member that is neither; the entry is refused
  outcome_fields report{};     ///< views of the request
  std::string_view progress{}; ///< likewise; empty if it is absent or null
};
struct receipt_batch {
  std::vector<receipt_entry> entries;
  std::optional<std::int64_t> hide;
};
[[nodiscard]] std::variant<receipt_batch, problem> read_receipt_batch(std::string_view text, bool may_be_empty = false);

/// Whether a content type may be stored and given back in a header field.
[[nodiscard]] bool is_content_type(std::string_view text);
/// Adds to the meta of a message. False: a bound or rule of native.md section 5.4 is broken.
[[nodiscard]] bool add_meta(queue::message_attributes& to, std::string_view name, std::string value);

} // namespace burrow
