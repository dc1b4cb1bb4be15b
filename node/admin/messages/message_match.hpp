// Decides whether a message is one that the user looks for. Lists, previews and lookups share these pure rules.
#pragma once

#include "cluster/queue/types/message.hpp"
#include "node/admin/messages/kind_table.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// visible, delayed or claimed.
[[nodiscard]] std::string_view message_state(const queue::message& message, instant now);
/// Such a job is `delayed`, but not due when that delay ends: reports of its parts renew it.
[[nodiscard]] bool is_waiting_parent(const queue::message& message, instant now);
/// Whether an attempt in this queue has failed, and no other is running. A hidden job must be republished, or one that
/// ~retry frees, so it does not count while it is rescheduled or released. A republished job that is due is waiting.
[[nodiscard]] bool waits_to_retry(const queue::message& message, instant now);
/// Never `dead`, which depends on the queue that holds it.
[[nodiscard]] job_phase phase_of(const queue::message& message, instant now);
/// The three of message_state(); three phases, of which `deferred` is the phase `delayed`; and `backoff`, the jobs
/// that ~retry frees.
inline constexpr std::string_view selectable_states[] = {"visible",  "delayed",  "claimed", "waiting",
                                                         "deferred", "retrying", "backoff"};
[[nodiscard]] bool is_in_state(const queue::message& message, instant now, std::string_view state);

/// Null unless it is claimed by a worker with a name.
[[nodiscard]] const queue::claim_holder* current_holder(const queue::message& message, instant now);
/// `worker` is a whole name, or HOST:*. There is no other wildcard, so that web1 cannot cover web10.
[[nodiscard]] bool is_held_by(const queue::message& message, instant now, std::string_view worker);

/// The id that dead letters with the same source, reason and error pattern share. It is the same on every node.
[[nodiscard]] std::string dead_letter_group_id(const queue::message& message);
/// The id that jobs with the same error pattern share while they wait to retry.
[[nodiscard]] std::string retry_group_id(const queue::message& message);
/// The id that released jobs with the same pattern of their reason share.
[[nodiscard]] std::string release_group_id(const queue::message& message);

/// An id in any of the forms that clients see.
struct sought_id {
  explicit sought_id(std::string_view id);

  std::string text;
  std::optional<message_id> generated; ///< what the text stands for, if it is a native id, or a MessageId

  /// By the id of the message or of its publish, which is unique in the cluster.
  [[nodiscard]] bool identifies(const queue::message& message) const;
  /// By the id that it has or had in a queue. Other queues may have used the same one.
  [[nodiscard]] bool names(const queue::message& message) const;
  /// By Celery's id of its task. Only lookups use this; a deletion by id does not.
  [[nodiscard]] bool names_task_of(const queue::message& message) const;
};

/// Searches bodies, metadata and errors, also decoded, and ignores the case of ASCII letters. A whole id matches too.
class text_search {
 public:
  static constexpr std::size_t text_bytes_max = 256;

  explicit text_search(std::string_view text);
  [[nodiscard]] const std::string& text() const { return id_.text; }
  [[nodiscard]] bool matches(const queue::message& message, std::string_view stored_body) const;

 private:
  [[nodiscard]] bool occurs_in(std::string_view content) const;

  sought_id id_;
  std::string lower_text_;
};

/// NAME=VALUE, where the name is that of metadata, or a path in the job's document (job_arguments.hpp).
struct named_value {
  std::string name, value;

  /// Nothing if either part is empty, as it is after an unset variable of a shell.
  [[nodiscard]] static std::optional<named_value> parse(std::string_view text);
};

enum class match_result : std::uint8_t {
  no,
  yes,
  unreadable, ///< it meets the other criteria, but a value that one of them needs could not be read
};

/// A message must meet all criteria that are not empty.
struct message_criteria {
  std::string state{}, group{};
  std::string id_prefix{};      ///< or a whole MessageId
  std::string from{}, reason{}; ///< as in queue::task_filter
  std::string error_group{};
  std::optional<text_search> text{};
  std::vector<std::string> kinds{};
  std::vector<named_value> meta{}, arguments{};
  std::string worker{}; ///< as in is_held_by()

  [[nodiscard]] bool needs_body() const { return text || !arguments.empty(); }
  [[nodiscard]] bool needs_content() const {
    return needs_body() || !kinds.empty() || !meta.empty() || !worker.empty();
  }
  [[nodiscard]] match_result examine(const queue::message& message, instant now, std::string_view stored_body) const;
  [[nodiscard]] bool matches(const queue::message& message, instant now, std::string_view stored_body) const {
    return examine(message, now, stored_body) == match_result::yes;
  }
};

} // namespace burrow
