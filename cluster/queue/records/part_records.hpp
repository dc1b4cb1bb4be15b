// The stored form of jobs with parts (commands/parts/README.md).
//
//   0x40 tenant 0x00 queue 0x00 key:16   a tally
//   0x30 number:8 0x0C part:4            one of its parts. `number` is tally_record::number
//   0x41 key:16                          where the parent with this key has moved (parent_trails.hpp)
#pragma once

#include "cluster/queue/records/records.hpp"
#include "cluster/queue/types/jobs/parts.hpp"

namespace burrow::queue {

struct tally_record {
  queue_number number{};
  /// Of the queue that holds the live parts. The queue has another one after a purge.
  queue_number held_under{};
  parent_address parent{};
  std::uint32_t round = 0;
  bool is_sealed = false;                       ///< then exactly the parts below `end` exist
  std::uint32_t end = 0;                        ///< one more than the highest part
  std::uint32_t live = 0, done = 0, failed = 0; ///< they add up to the number of its records
  std::uint64_t bytes = 0;                      ///< what it counts towards its account, with its parts
  log_index revision{};
  bool operator==(const tally_record&) const = default;

  [[nodiscard]] std::uint32_t parts() const { return live + done + failed; }
  [[nodiscard]] part_counts counts() const { return {is_sealed ? std::optional(end) : std::nullopt, done, failed}; }
};

/// A live part has only the id in `job`. Its message knows the rest, and can thus tell what the record contains.
struct part_record {
  job_status job{};
  queue_number held_under{}; ///< of a live part, as in the tally
};

struct parent_trail {
  parent_address moved_to{};
  instant expires{};
};

namespace key {
inline constexpr char tally_family = 0x40, trail_family = 0x41;

[[nodiscard]] std::string tally(const queue_ref& queue, const parts_key& name);
[[nodiscard]] tally_ref tally_of(std::string_view key);
[[nodiscard]] std::string part(queue_number tally, std::uint32_t number);
[[nodiscard]] std::uint32_t part_of(std::string_view key);
[[nodiscard]] std::string trail(const parts_key& name);
} // namespace key

[[nodiscard]] std::string encode(const tally_record& tally);
[[nodiscard]] std::string encode(const part_record& part);
[[nodiscard]] std::string encode(const parent_trail& trail);
/// These return nothing if the bytes are malformed.
[[nodiscard]] std::optional<tally_record> decode_tally(std::string_view bytes);
[[nodiscard]] std::optional<part_record> decode_part(std::string_view bytes);
[[nodiscard]] std::optional<parent_trail> decode_trail(std::string_view bytes);

// For the record of a message. A reader leaves a malformed link to the caller's check of `in`.
void write_link(byte_writer& out, const parent_link& link);
void write_link(byte_writer& out, const part_link& link);
void read_link(byte_reader& in, parent_link& link);
void read_link(byte_reader& in, part_link& link);

} // namespace burrow::queue
