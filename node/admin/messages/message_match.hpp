// Decides whether a message is one that the user looks for. Lists, previews and lookups share these pure rules.
#pragma once

#include "cluster/queue/types/message.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace burrow {

/// visible, delayed or claimed.
[[nodiscard]] std::string_view message_state(const queue::message& message, instant now);
/// Whether an attempt in this queue has failed, and no other is running.
[[nodiscard]] bool waits_to_retry(const queue::message& message, instant now);

/// The id that dead letters with the same source, reason and error pattern share. It is the same on every node.
[[nodiscard]] std::string dead_letter_group_id(const queue::message& message);
/// The id that jobs with the same error pattern share while they wait to retry.
[[nodiscard]] std::string retry_group_id(const queue::message& message);

/// An id in any of the forms that clients see.
struct sought_id {
  explicit sought_id(std::string_view id);

  std::string text;
  std::optional<message_id> generated; ///< what the text stands for, if it is a native id, or a MessageId

  /// By the id of the message or of its publish, which is unique in the cluster.
  [[nodiscard]] bool identifies(const queue::message& message) const;
  /// By the id that it has or had in a queue. Other queues may have used the same one.
  [[nodiscard]] bool names(const queue::message& message) const;
};

/// Searches bodies, metadata and errors, also decoded, and ignores the case of ASCII letters. A whole id matches too.
class text_search {
 public:
  static constexpr std::size_t text_bytes_max = 256;

  explicit text_search(std::string_view text);
  [[nodiscard]] bool matches(const queue::message& message, std::string_view stored_body) const;

 private:
  [[nodiscard]] bool occurs_in(std::string_view content) const;

  sought_id id_;
  std::string lower_text_;
};

/// A message must meet all criteria that are not empty.
struct message_criteria {
  std::string state{}, group{};
  std::string id_prefix{};      ///< or a whole MessageId
  std::string from{}, reason{}; ///< as in queue::task_filter
  std::string error_group{};
  std::optional<text_search> text{};

  /// The body is needed only with `text`.
  [[nodiscard]] bool matches(const queue::message& message, instant now, std::string_view stored_body) const;
};

} // namespace burrow
