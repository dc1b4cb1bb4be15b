// The deltas that are applied but not yet surely readable from the store, as one ordered map over it, and as the list
// in which they are written (cluster/README.md rule 4). A delta leaves when it is written and no read that began before
// that is in use any more: a value read too early must never win over it.
#pragma once

#include "cluster/base/key_order.hpp"
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/queue/types/view.hpp"
#include "cluster/replica/effect.hpp"
#include "cluster/replica/replica_limits.hpp"
#include "cluster/replica/state/empty_ranges.hpp"
#include "cluster/replica/state/recent_values.hpp"
#include "cluster/replica/state/scan_cache.hpp"

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>

namespace burrow {

/// Names a body: entry and number in it.
using body_key = std::pair<log_index, std::uint32_t>;

class overlay {
public:
  struct slot {
    const queue::delta::change* latest; ///< value absent = removed
    std::uint64_t number;               ///< of the delta it comes from
    bool is_stored;                     ///< the key may be in the store, or in what is on its way there
  };
  /// Keys are relative, and moved here from the deltas.
  using slots = std::map<std::string, slot, key_order>;

  overlay() = default;
  overlay(std::size_t recent_bytes_max, std::size_t scan_bytes_max)
      : recent_(recent_bytes_max)
      , scans_(scan_bytes_max) {}

  void add(const codec::applied_record& state, queue::delta changes);

  [[nodiscard]] const slots& map() const { return slots_; }

  /// What the store had under a key. That, and what leaves with a delta, is remembered for a while.
  void keep(std::string_view key, const store::lookup& stored) const;
  /// The value now, or that there is none, of a key that map() lacks; nothing if it is not remembered.
  [[nodiscard]] std::optional<recent_values::value> kept(std::string_view key) const { return recent_.find(key); }
  [[nodiscard]] scan_cache& scans() const { return scans_; }
  /// An idle shard remembers nothing.
  void forget_recent() {
    recent_.clear();
    scans_.clear();
  }
  [[nodiscard]] std::size_t recent_bytes() const { return recent_.bytes() + scans_.bytes(); }

  [[nodiscard]] empty_ranges& gaps() const { return gaps_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t unsent_bytes() const { return unsent_bytes_; }
  [[nodiscard]] bool has_unsent() const { return sent_ < last_; }
  [[nodiscard]] bool empty() const { return deltas_.empty(); }

  struct target {
    shard_id shard;
    burrow::generation generation;
  };
  /// Puts unsent deltas into the batch, in order, up to the first that erases a pinned body; then the `applied` record
  /// of the last. Of a key that several of them set, the last value only. The number of the last, 0 if there was none.
  std::uint64_t write_to(write_batch& batch, const target& where, const std::set<body_key>& pinned);

  /// All up to `number` are readable from the store; `last_load` is the last read asked for so far.
  void written(std::uint64_t number, load_id last_load);
  /// State after the last written delta, if any was.
  [[nodiscard]] const std::optional<codec::applied_record>& written_state() const { return written_state_; }
  /// Lets go of written deltas that no read still in use may miss. `oldest_load`: the oldest such read.
  void retire(std::optional<load_id> oldest_load);
  /// Bodies erased by the deltas that written() covered since the last call.
  [[nodiscard]] std::vector<body_key> take_erased_bodies() { return std::exchange(erased_, {}); }

private:
  struct applied_delta {
    codec::applied_record state;
    queue::delta changes;
    std::size_t bytes = 0;
    load_id written_before; ///< set when written: reads up to this one may not have seen it
    std::vector<slots::iterator> slot_of; ///< each change: a slot lives as long as the last delta with its key
  };
  [[nodiscard]] applied_delta& numbered(std::uint64_t number) { return deltas_[number - first_]; }
  /// `near`: where its slot probably belongs.
  slots::iterator put(queue::delta::change& change, slots::iterator near);
  void remember(std::string_view key, recent_values::value value) const;

  std::deque<applied_delta> deltas_; ///< numbers first_..last_
  slots slots_;
  // Caches: they change no answer.
  mutable recent_values recent_{limits::recent_values_bytes_max};
  mutable scan_cache scans_{limits::scan_cache_bytes_max};
  mutable empty_ranges gaps_; ///< kept while the shard is idle: a purge goes on then
  std::uint64_t first_ = 1, last_ = 0, sent_ = 0, written_ = 0;
  std::size_t bytes_ = 0, unsent_bytes_ = 0;
  std::optional<codec::applied_record> written_state_;
  std::vector<body_key> erased_;
};

} // namespace burrow
