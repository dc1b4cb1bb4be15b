// Finds the queue of each message while a shard's state is read in order. Queue records sort before messages.
#pragma once

#include "cluster/queue/records/loaded_message.hpp"
#include "cluster/queue/types/retention.hpp"

#include <map>

namespace burrow::backup {

class queue_index {
 public:
  struct entry {
    queue_ref name;
    queue::retention_change retention;
  };

  [[nodiscard]] static bool is_queue(std::string_view key) { return key.front() == queue::key::queue_family; }

  /// Call this for a pair that is_queue().
  void add(std::string_view key, std::string_view value) {
    const auto record = queue::decode_queue(value);
    if (record && record->number.value != 0)
      by_number_.emplace(record->number.value, entry{queue::key::queue_of(key), record->retention});
  }

  /// Returns null unless the key is that of a message in an added queue. Messages of a purged queue have none.
  [[nodiscard]] const entry* owner_of(std::string_view key) const {
    if (!queue::key::is_message(key)) return nullptr;
    const auto found = by_number_.find(byte_reader(key.substr(1)).u64());
    return found == by_number_.end() ? nullptr : &found->second;
  }

 private:
  std::map<std::uint64_t, entry> by_number_;
};

/// Decodes a message, with the expiry that a running change of retention gives it.
[[nodiscard]] inline std::optional<queue::stored_message> message_in(const queue::retention_change& retention,
                                                                     std::string_view key, std::string_view value) {
  auto stored = queue::decode_message({queue::key::last_number(key)}, value);
  if (stored && retention.is_running()) queue::apply_retention(retention, *stored);
  if (stored) queue::forget_parts(stored->item);
  if (stored) queue::forget_attempts(stored->item); // no claim is restored
  return stored;
}

} // namespace burrow::backup
