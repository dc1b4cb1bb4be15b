// Sends the messages of `burrow queue import` in order, with one batch per partition in memory at a time.
//
// The import is a producer whose sequence follows the line number (native.md section 10), so the queue itself drops the
// messages that it already has. That makes a retry and a second run safe without a state file. Batches are atomic,
// because a later message that was stored would make the queue drop an earlier one that failed. Each partition
// remembers its own sequence, and an atomic batch cannot span partitions.
//
// A request that is resent after a lost response finds its own messages, and the queue reports them like those of an
// earlier run. They count as imported, unless a later line of their partition shows that an earlier run got further.
// An idempotency key would tell the two apart, but a queue can refuse keys, or have no `dedupe_window`.
#pragma once

#include "cluster/queue/types/layout.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "node/cli/client/client.hpp"
#include "node/cli/commands/queue/import_entry.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace burrow {

struct import_totals {
  std::uint64_t imported = 0, skipped = 0;
  std::uint64_t replaced = 0;     ///< of the imported messages
  std::uint64_t unconfirmed = 0;  ///< of the imported messages: those whose first response was lost
  std::uint64_t lost_origins = 0; ///< dead letters that were imported as ordinary messages
  std::uint64_t lost_errors = 0;  ///< messages that were imported without their last error
  std::uint64_t lost_topics = 0;  ///< copies that were imported without the record of their publish
  std::string origin_obstacle;    ///< why; empty while origins and errors are kept
  /// By `drop_oldest`. An import with the same id would skip these messages.
  std::uint64_t dropped = 0;
};

class message_importer {
 public:
  message_importer(cli_client& client, std::string path, const std::string& id, queue::layout layout,
                   bool skips_copies);

  void add(import_entry entry, std::int64_t line);
  void flush();
  [[nodiscard]] const import_totals& totals() const { return totals_; }

 private:
  /// Which fields of a message need keep_origin or from_export.
  struct history {
    bool has_origin = false, has_error = false, has_topic = false;
    bool has_default_ttl = false, has_deduplication_id = false;

    static history of(const import_entry& entry) {
      return {entry.has("dead_letter"), entry.has("last_error"), entry.has("topic"), entry.has("default_ttl"),
              entry.has("original_deduplication_id")};
    }
    [[nodiscard]] bool needs_keep_origin() const { return has_origin || has_error || has_topic; }
    [[nodiscard]] bool needs_from_export() const { return has_default_ttl || has_deduplication_id; }
  };
  struct pending_entry {
    std::string json;
    std::int64_t line = 0;
    history past;
  };
  struct pending_batch {
    std::vector<pending_entry> entries;
    std::size_t bytes = 0;
  };

  void send_all(std::size_t partition);
  void count_results(const http_reply& reply, std::span<const pending_entry> entries, std::size_t partition);
  [[nodiscard]] static std::string describe_batch(std::span<const pending_entry> entries);
  void send_raw(const import_entry& entry, std::int64_t line, std::size_t partition);
  /// With `may_shrink`, a response of 413 is returned instead of being an error.
  [[nodiscard]] http_reply send(const raw_insert& request, bool has_history, bool may_shrink);
  void count_skipped(std::size_t partition);
  void count_unconfirmed(std::size_t partition, history past);
  void count_imported(bool has_replaced, history past);
  void count_dropped(const http_reply& reply);

  cli_client& client_;
  const std::string path_, producer_;
  const queue::layout layout_;
  const bool skips_copies_;
  std::vector<pending_batch> batches_;     ///< by partition
  std::vector<std::uint64_t> unconfirmed_; ///< by partition
  std::size_t batch_entries_max_ = limits::batch_entries_max;
  std::uint64_t sequence_ = 0;
  bool needs_from_export_ = false;
  import_totals totals_;
};

} // namespace burrow
