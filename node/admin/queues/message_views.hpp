// Messages as an operator looks at them: state, size and the begin of the body, and dead letters in groups. It reads at
// the leader, changes nothing, looks at a bounded number and says at how many.
#pragma once

#include "cluster/base/limits.hpp"
#include "cluster/placement/route.hpp"
#include "node/admin/queues/message_reader.hpp"
#include "node/admin/queues/queue_survey.hpp"

#include <nlohmann/json.hpp>

#include <set>
#include <string>

namespace burrow {

struct message_choice {
  queue_ref queue;
  std::string state; ///< visible, delayed or claimed; empty: all
  std::string id;    ///< the begin of a shown id
  std::size_t limit = 50;
  read_position after; ///< only those behind it
  bool newest_first = false, previews = true;
  std::vector<std::string> patterns{}; ///< of the viewer's key: origins outside them are not shown
};

struct message_question {
  queue_ref queue;
  std::string id;
  std::uint64_t claimed_max = 0; ///< of queues that do not say; 0 = no bound
  bool shows_errors = true;      ///< an error is as private as a body
};

struct dead_letter_choice {
  std::string account, queue; ///< where they lie; empty: everywhere
  std::string from, reason;   ///< of one group; empty: all
  bool with_ids = false;      ///< the first limits::redrive_ids_max of a group, to redrive them
  bool previews = true;
  std::vector<std::string> patterns{}; ///< as in message_choice
};

class message_views {
 public:
  static constexpr std::size_t looked_at_max = 10'000, preview_bytes = 256, claims_shown_max = 100;
  /// Bodies are read whole, so larger ones have no preview, nor do those behind so many bytes in one answer.
  static constexpr std::size_t previewed_body_max = 256 * limits::kib, previewed_bytes_max = 4096 * limits::kib;

  message_views(caf::actor_system& system, const shard_reach& shards, placement::routing routing)
      : system_(system)
      , shards_(shards)
      , routing_(routing) {}

  /// Errors: queue_not_found; not_leader, if its shard did not answer.
  [[nodiscard]] result<nlohmann::ordered_json> messages(const message_choice& what) const;
  /// Why no worker gets a message now: reasons, what hides it first; none: it is the next one.
  /// Errors: queue_not_found or message_not_found, which say what the queue has discarded; not_leader, if its shard
  /// did not answer.
  [[nodiscard]] result<nlohmann::ordered_json> why(const message_question& what) const;
  /// What workers hold, by the number of the claim and its shard (`claim`, `shard`, `is_home`).
  /// Errors: as messages().
  [[nodiscard]] result<nlohmann::ordered_json> claims(const queue_ref& queue) const;
  /// Those in the dead-letter queues that the survey knows.
  [[nodiscard]] nlohmann::ordered_json dead(const survey& all, const dead_letter_choice& what) const;

 private:
  using messages_seen = std::function<bool(const queue::message&, instant now, shard_id)>;
  /// Shows messages in order until `see` says no, at most looked_at_max of them. Nothing: the shard did not answer.
  struct walked {
    std::size_t looked_at = 0;
    read_position last;
    bool more = false, exists = false;
  };
  [[nodiscard]] std::optional<walked> walk(const queue_partitions& partitions, const read_position& after,
                                           const messages_seen& see, bool newest_first = false,
                                           const std::vector<std::string>& patterns = {}) const;
  /// What stands between a visible message and the next worker.
  struct line_before {
    std::uint64_t count = 0;             ///< visible ones that are taken sooner
    bool exact = false;                  ///< false: at least so many
    std::set<std::string> turns;         ///< other groups that take turns with its own
    std::optional<queue::message> holds; ///< hidden, and of its group, which gives nothing before that is over
  };
  [[nodiscard]] std::optional<line_before> look_before(const queue_partitions& partition, const queue::message& which,
                                                       const queue::queue_rules& rules) const;
  /// A message, and the state of the partition that has it.
  struct located_message {
    queue::message message;
    instant now;
    shard_id shard;
    std::uint64_t claimed = 0; ///< in the whole queue
    queue::activity minute;    ///< of the whole queue
    queue::queue_summary whole_queue;
    std::vector<std::string> subscription_notes;
    instant rate_allows_at; ///< when the rate of its partition allows the next take; no_instant = now
  };
  /// One sentence for each subscription of the queue that has discarded copies. Errors: not_leader.
  [[nodiscard]] result<std::vector<std::string>> subscription_discards(const queue_partitions& source) const;
  /// Errors: as why().
  [[nodiscard]] result<located_message> locate(const queue_partitions& partitions, const std::string& id) const;
  struct previewed {
    queue_ref queue;
    shard_id shard;
    nlohmann::ordered_json* message;
  };
  /// Adds `preview` to each message of `list`; without `shown` it is null.
  void add_previews(const std::vector<previewed>& list, bool shown) const;

  caf::actor_system& system_;
  const shard_reach& shards_;
  placement::routing routing_;
};

/// The begin of a body: as text if it is some, else as Base64 with `preview_encoding`.
void put_preview(nlohmann::ordered_json& into, std::string_view body);

} // namespace burrow
