// How the native API shows a message (native.md sections 4.2 and 4.3).
#pragma once

#include "actors/gateway/api/seal.hpp"
#include "actors/gateway/native/parameters.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/queue/types/message.hpp"

namespace burrow {

/// What all messages of one answer share.
struct message_view {
  const queue_ref* queue = nullptr;
  const sealer* seals = nullptr;
  instant now;
  bool with_receipts = false;
  bool lifo = false;
  bool by_priority = false;
  /// Of a partitioned queue: the position after the current message, whose partition is `first`. It starts as
  /// operation_result::cursor_before.
  std::optional<partition_cursor> position{};

  /// Makes a message the current one. Call it for each in order, with operation_result::shard_of().
  void advance(shard_id shard, place at);
  /// The cursor after the current message.
  [[nodiscard]] place_cursor cursor_after(const queue::message& what) const;
};

/// `stored` is the body with its trailer; empty if `detail` does not show it.
void write_message(json_writer& json, const message_view& view, detail_level detail, const queue::message& message,
                   std::string_view stored);
/// A cursor behind a message. It holds a priority only in the order of a take that goes by it.
[[nodiscard]] place_cursor cursor_at(place at, bool lifo, bool by_priority, std::uint8_t priority);
/// Whole seconds; 0 if `since` is no_instant or in the future.
[[nodiscard]] std::int64_t age_s(instant since, instant now);
[[nodiscard]] std::string etag_of(std::uint64_t version);
/// As it was stored, or what stands for nothing.
[[nodiscard]] std::string_view content_type_of(const queue::message& what);

} // namespace burrow
