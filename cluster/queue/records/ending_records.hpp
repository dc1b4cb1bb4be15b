// The stored form of endings (endings.hpp). `number` is queue_endings::number.
//
//   0x30 number:8 0x0A id          the ending of the job with that shown id
//   0x30 number:8 0x0B time:8 id   the index by time; value: ending_index_entry
#pragma once

#include "cluster/queue/records/records.hpp"
#include "cluster/queue/types/jobs/status.hpp"

namespace burrow::queue {

/// All that the sweep needs to erase an ending, so that it never reads a result.
struct ending_index_entry {
  std::uint64_t bytes = 0; ///< ending_bytes()
  hash128 hash;            ///< of the ending's key and value
  bool operator==(const ending_index_entry&) const = default;
};

namespace key {
[[nodiscard]] std::string ending(queue_number number, std::string_view id);
[[nodiscard]] std::string ending_time(queue_number number, instant ended, std::string_view id);
/// The time and the id in such a key.
[[nodiscard]] std::pair<instant, std::string_view> split_ending_time(std::string_view key);
} // namespace key

/// What an ending counts towards keep_finished_bytes and its account: about the size of its two pairs.
[[nodiscard]] std::uint64_t ending_bytes(std::string_view id, const job_status& ending);

[[nodiscard]] std::string encode(const job_status& ending);
[[nodiscard]] std::string encode(const ending_index_entry& entry);
/// These return nothing if the bytes are malformed.
[[nodiscard]] std::optional<job_status> decode_ending(std::string_view bytes);
[[nodiscard]] std::optional<ending_index_entry> decode_ending_index(std::string_view bytes);

} // namespace burrow::queue
