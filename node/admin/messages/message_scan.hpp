// The bounded scan behind every view of messages. One request examines at most limits.scan_messages of them. If it
// concerns several queues, each gets a share, so that a deep queue cannot hide the others.
#pragma once

#include "node/admin/messages/message_reader.hpp"

#include <functional>
#include <span>

namespace burrow {

/// Divides `limit` evenly among queues with these numbers of messages. What a short queue does not need goes to the
/// longer ones. Every share is at least 1, even if that exceeds the limit.
[[nodiscard]] std::vector<std::size_t> scan_shares(std::span<const std::uint64_t> sizes, std::size_t limit);

/// What a caller may learn about the messages of a queue that it can read.
struct message_access {
  std::vector<std::string> patterns{}; ///< of its key; none = all queues
  bool shows_content = true;           ///< bodies, metadata, errors, reasons, progress, results and workers

  /// Removes what the caller may not see, so that neither a response nor a filter can reveal it.
  void redact(queue::message& message) const;
  void redact(queue::job_status& job) const;
};

struct scan_result {
  std::size_t examined = 0;
  std::uint64_t bytes_read = 0;
  read_position last{};
  bool more = false; ///< messages may follow `last`
};

struct message_counts {
  std::uint64_t total = 0, claimed = 0;
};

/// Its functions block their caller, and return nothing if a shard did not respond.
struct message_scanner {
  const shard_client& shards;
  std::size_t limit; ///< limits.scan_messages

  /// Returns false to stop before this message.
  using visitor = std::function<bool(const message_reader::item&)>;

  [[nodiscard]] std::optional<queue_partitions> partitions_of(const queue_ref& name) const;
  [[nodiscard]] std::optional<message_counts> counts(const queue_partitions& partitions) const;
  [[nodiscard]] std::optional<std::uint64_t> count(const queue_partitions& partitions) const;
  /// Visits redacted messages until the queue ends, or a limit of `options` is reached.
  [[nodiscard]] std::optional<scan_result> scan(const queue_partitions& partitions, const read_options& options,
                                                const message_access& access, const visitor& visit) const;
};

} // namespace burrow
