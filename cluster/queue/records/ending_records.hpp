// The stored form of endings (endings.hpp). `number` is queue_endings::number.
//
//   0x30 number:8 0x0A id                  the ending of the job with that shown id
//   0x30 number:8 0x0B time:8 bytes:4 id   the index by time; value: the hash of the ending's key and value
//
// The index has all that the sweep needs, so it never reads a result. The size is in the key, so that a deletion can
// tell the store how much space it frees.
#pragma once

#include "cluster/queue/records/records.hpp"
#include "cluster/queue/types/jobs/status.hpp"

namespace burrow::queue {

struct ending_index_key {
  instant ended{};
  std::uint32_t bytes = 0; ///< ending_bytes()
  std::string_view id{};
};

namespace key {
[[nodiscard]] std::string ending(queue_number number, std::string_view id);
[[nodiscard]] std::string ending_time(queue_number number, const ending_index_key& parts);
/// The id points into the key.
[[nodiscard]] ending_index_key split_ending_time(std::string_view key);
/// Takes any key of the state. Returns the size of the ending that it indexes, or 0.
[[nodiscard]] std::uint32_t indexed_ending_bytes(std::string_view key);
} // namespace key

/// What an ending counts towards keep_finished_bytes and its account: about the size of its two pairs.
[[nodiscard]] std::uint32_t ending_bytes(std::string_view id, const job_status& ending);

[[nodiscard]] std::string encode(const job_status& ending);
[[nodiscard]] std::string encode_ending_hash(const hash128& hash);
/// Returns nothing if the bytes are malformed.
[[nodiscard]] std::optional<job_status> decode_ending(std::string_view bytes);

} // namespace burrow::queue
