#include "cluster/queue/commands/retries/forgotten_producers.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/times.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

std::string producer_marker_key(const memory_record& memory) {
  return key::remembered(memory.number, remembered_kind::producer, {});
}

} // namespace

forgotten_producers::forgotten_producers(work& w, queue_state& q)
    : w_(w)
    , q_(q) {
  const memory_record& memory = w.memory(q);
  if (memory.producers == 0 || w.version() < version_forgets_producers) return;
  const auto bytes = w.state().get(producer_marker_key(memory));
  if (!bytes) return;
  marker_ = decode_producer(*bytes);
  BURROW_ASSERT(marker_);
}

bool forgotten_producers::includes(const remembered_producer& record) const {
  return marker_ && record.used <= marker_->used;
}

std::uint64_t forgotten_producers::remembered_count() const {
  return w_.memory(q_).producers - (marker_ ? marker_->sequence + 1 : 0);
}

instant forgotten_producers::time_of_use() const {
  return marker_ ? std::max(w_.now(), marker_->used + duration{1}) : w_.now();
}

void forgotten_producers::note_removed(const remembered_producer& record) {
  if (marker_ && includes(record)) store({marker_->sequence - 1, marker_->used});
}

void forgotten_producers::add_all() {
  if (!w_.ok() || remembered_count() == 0 || w_.version() < version_forgets_producers) return;
  memory_record& memory = w_.memory(q_);
  if (!marker_) {
    ++memory.producers;
    const instant due = removed_at(w_.now() + limits::producer_silence_max);
    w_.state().put(key::memory_due(due, w_.number()), encode(remembered_name{q_.ref, remembered_kind::producer, {}}),
                   std::nullopt);
    w_.note_due(due);
  }
  store({memory.producers - 1, time_of_use()});
}

void forgotten_producers::store(remembered_producer marker) {
  const std::string before = marker_ ? encode(*marker_) : std::string();
  w_.state().put(producer_marker_key(w_.memory(q_)), encode(marker),
                 marker_ ? std::optional<std::string_view>(before) : std::nullopt);
  marker_ = marker;
}

} // namespace burrow::queue
