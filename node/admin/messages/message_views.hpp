// Views of the messages of one queue: lists, searches, and why a message waits. They read at the leader and
// change nothing. An empty queue is not an error.
#pragma once

#include "cluster/base/limits.hpp"
#include "node/admin/messages/message_lookup.hpp"

#include <nlohmann/json.hpp>

#include <set>
#include <string>

namespace burrow {

struct message_choice {
  queue_ref queue;
  message_criteria criteria{};
  message_access access{};
  std::size_t limit = 50;
  read_position after{}; ///< only those behind it
  bool newest_first = false;
  std::uint64_t search_bytes_max = 1;         ///< a search ends its page after this many bytes of bodies
  std::size_t selection_bytes_max = SIZE_MAX; ///< of the ids and stamps of a page
  std::size_t samples = 0;                    ///< how many messages a selection shows
};

struct message_page {
  nlohmann::ordered_json body;
  std::uint64_t searched_bytes = 0;
};

/// Its functions fail with not_leader if a shard did not respond.
class message_views {
 public:
  static constexpr std::size_t preview_bytes = 256, selection_kinds_max = 20;
  /// Bodies are read whole, so larger ones have no preview, nor do those behind so many bytes in one answer.
  static constexpr std::size_t previewed_body_max = 256 * limits::kib, previewed_bytes_max = 4096 * limits::kib;

  explicit message_views(const message_scanner& scanner)
      : scanner_(scanner) {}

  [[nodiscard]] const message_scanner& scanner() const { return scanner_; }
  [[nodiscard]] result<message_page> messages(const message_choice& choice) const;
  /// The ids of the same messages, for a redrive, a retry or a deletion, and what its confirmation shows.
  [[nodiscard]] result<message_page> selection(const message_choice& choice) const;
  /// Where a message is, and why no worker gets it now. `claimed_max` applies to a queue without its own; 0 = no limit.
  /// Error: message_not_found, which says where it was sought and what the queue has discarded.
  [[nodiscard]] result<nlohmann::ordered_json> why(const lookup_request& request, lookup_result lookup,
                                                   std::uint64_t claimed_max) const;

 private:
  using match_handler = std::function<void(const queue::message&, instant now, shard_id)>;
  /// Returns a page that has only the progress of the scan.
  [[nodiscard]] result<message_page> scan_matches(const message_choice& choice, const match_handler& add) const;
  /// What stands between a visible message and the next worker.
  struct line_before {
    std::uint64_t count = 0;             ///< visible ones that are taken sooner
    bool exact = false;                  ///< false: at least so many
    std::set<std::string> turns;         ///< other groups that take turns with its own
    std::optional<queue::message> holds; ///< hidden, and of its group, which gives nothing before that is over
  };
  [[nodiscard]] std::optional<line_before> look_before(const queue_partitions& partition, const queue::message& which,
                                                       const queue::queue_rules& rules) const;
  struct queue_status {
    std::uint64_t claimed = 0; ///< in the whole queue
    queue::activity minute;    ///< of the whole queue
    queue::queue_summary whole_queue;
    std::vector<std::string> subscription_notes;
    std::vector<instant> rate_allows_at; ///< when the rate of each partition allows the next take; no_instant = now
  };
  /// One sentence for each subscription of the queue that has discarded copies. Errors: not_leader.
  [[nodiscard]] result<std::vector<std::string>> subscription_discards(const queue_partitions& source) const;
  [[nodiscard]] result<queue_status> status_of(const queue_partitions& partitions) const;
  [[nodiscard]] error explain_absence(const lookup_request& request, std::vector<std::string> notes) const;
  [[nodiscard]] result<nlohmann::ordered_json> explain_wait(const found_message& found,
                                                            std::uint64_t claimed_max) const;

  message_scanner scanner_;
};

/// The schema MessageSeen, without `preview`.
[[nodiscard]] nlohmann::ordered_json inspected_message_json(const queue::message& m, instant now);

struct previewed_message {
  queue_ref queue;
  shard_id shard;
  nlohmann::ordered_json* message;
};
/// Adds `preview` to each message, and `arguments` if it has any. The queues share previewed_bytes_max.
void add_previews(const message_scanner& scanner, const std::vector<previewed_message>& list,
                  const message_access& access);

/// The begin of a body: as text if it is some, else as Base64 with `preview_encoding`.
void put_preview(nlohmann::ordered_json& into, std::string_view body);

} // namespace burrow
