#include "cluster/replica/snapshot_transfer/receiver.hpp"

#include "cluster/queue/records/records.hpp"
#include "cluster/replica/snapshot_transfer/send_window.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>
#include <numeric>

namespace burrow {
namespace {

using namespace std::chrono_literals;
constexpr duration ask_again_after = 1s;
/// The window is what has arrived within this time. It thus doubles with each round trip, and a slow link never has
/// so much queued that a request times out.
constexpr duration window_period = 400ms;
constexpr std::size_t body_key_bytes = 12; ///< index and number, behind shard and generation

} // namespace

void snapshot_receiver::start(raft::install_offer offer) {
  give_up(); // of another session: within one only may a pull go on
  pull_ = std::make_unique<pull_state>();
  pull_->offer = std::move(offer);
  pull_->into = {in_.record.generation.value + 1};
  pull_->heard = in_.now.steady;
  ask();
}

void snapshot_receiver::ask() {
  pull_->asked = true;
  pull_->asked_at = in_.now.steady;
  const pull_request request{pull_->offer.session, pull_->where, pull_->from, false,
                             static_cast<std::uint32_t>(free_window())};
  in_.effects.push_back(send_effect{bulk_message{in_.self(), pull_->offer.from, request}});
}

void snapshot_receiver::send_done() {
  const pull_request done{pull_->offer.session, pull_->where, {}, true};
  in_.effects.push_back(send_effect{bulk_message{in_.self(), pull_->offer.from, done}});
}

void snapshot_receiver::give_up() {
  if (!pull_) return;
  in_.core.install_failed(pull_->offer.session);
  erase_generation(writes_.batch(), in_.options.shard, pull_->into);
  send_done();
  pull_.reset();
}

void snapshot_receiver::received(const raft::member& from, pull_chunk m) {
  if (!pull_ || pull_->complete || from != pull_->offer.from || m.session != pull_->offer.session) return;
  pull_->heard = in_.now.steady; // on a slow link the next chunk may wait behind duplicates
  if (m.where != pull_->where || m.from != pull_->from) return; // a duplicate, or behind a lost chunk
  const auto bytes = payload_bytes(m);
  if (m.lost || !take_chunk(m)) return give_up();
  pull_->gaps = pull_->gaps || m.gaps;
  pull_->asked = false;
  ++in_.counted.chunks_taken;
  note_arrival(bytes);
  if (!m.items.empty()) pull_->from = m.items.back().first + '\0';
  if (!m.complete) return;
  pull_->from.clear();
  pull_->complete = pull_->where == family::body;
  pull_->where = family::body;
}

void snapshot_receiver::note_arrival(std::size_t bytes) {
  using std::chrono::microseconds;
  const auto now = in_.now.steady;
  pull_->in_batch = pull_->in_batch.value_or(0) + bytes;
  pull_->arrivals.emplace_back(now, bytes);
  while (now - pull_->arrivals.front().first > window_period) pull_->arrivals.pop_front();
  // Chunks come in bursts, so the unused time of one tick is credited.
  const microseconds cost{static_cast<std::int64_t>(bytes * 1'000'000 / in_.options.bounds.install_bytes_per_s)};
  pull_->ask_from = std::max<microseconds>(pull_->ask_from, now - limits::tick) + cost;
}

/// Chunks count until they are written, so a slow disk slows the sender.
std::size_t snapshot_receiver::free_window() const {
  std::size_t recent = 0;
  for (const auto& [time, bytes] : pull_->arrivals)
    if (in_.now.steady - time <= window_period) recent += bytes;
  const auto window = std::min(recent, limits::install_window_bytes);
  const auto unwritten = std::accumulate(pull_->writing.begin(), pull_->writing.end(), pull_->in_batch.value_or(0));
  return window - std::min(window, unwritten);
}

/// Checks a chunk and puts it into the batch of this turn. False: these are not the pairs of what was offered.
bool snapshot_receiver::take_chunk(pull_chunk& m) {
  (void)writes_.batch();
  const std::string* last = nullptr;
  if (m.items.empty() && !m.complete) return false;
  for (auto& [key, value] : m.items) {
    if (key < m.from || (last != nullptr && key <= *last)) return false;
    last = &key;
    if (!(m.where == family::body ? take_body(key, std::move(value)) : take_pair(key, std::move(value)))) return false;
  }
  return true;
}

bool snapshot_receiver::take_body(const std::string& key, std::string&& value) {
  byte_reader in(key);
  const log_index index{in.u64()};
  const auto n = in.u32();
  if (key.size() != body_key_bytes || index > pull_->offer.meta.index) return false;
  pull_->sums.add_body(index, n, value);
  writes_.batch().put(family::body, keys::body(in_.options.shard, pull_->into, index, n), std::move(value));
  return true;
}

bool snapshot_receiver::take_pair(const std::string& key, std::string&& value) {
  const auto shard = in_.options.shard;
  if (key == keys::applied_relative) {
    const auto state = codec::decode_applied(shard, value);
    const auto& meta = pull_->offer.meta;
    if (!state || state->index != meta.index || state->term != meta.term || state->state_hash != meta.state_hash) {
      return false;
    }
    pull_->applied = *state;
    return true;
  }
  if (!pull_->sums.add_pair(key, value)) return false;
  if (key == queue::key::shard()) pull_->life = queue::decode_shard(value).value_or(queue::shard_record{}).life;
  writes_.batch().put(family::queue, keys::queue(shard, pull_->into, key), std::move(value));
  return true;
}

bool snapshot_receiver::go_on() {
  if (!pull_) return false;
  const auto now = in_.now.steady;
  if (!pull_->asked || is_writing()) pull_->heard = now; // time spent writing is not the sender's silence
  if (now - pull_->heard >= limits::install_silence_max) {
    give_up();
    return false;
  }
  if (pull_->complete) return !is_writing();
  if (!has_room()) return false;
  if (!pull_->asked ? now >= pull_->ask_from : now - pull_->asked_at >= ask_again_after) ask();
  return false;
}

bool snapshot_receiver::is_whole() const {
  // What comes of a state with gaps is checked body by body when it is read.
  return pull_->applied && pull_->sums.state() == pull_->offer.meta.state_hash &&
         (pull_->gaps || pull_->sums.bodies_match());
}

snapshot_receiver::received_state snapshot_receiver::finish() {
  send_done();
  const received_state out{pull_->into, *pull_->applied, pull_->life};
  pull_.reset();
  return out;
}

bool snapshot_receiver::end_batch() {
  if (!pull_) return false;
  const auto bytes = std::exchange(pull_->in_batch, std::nullopt);
  if (bytes) pull_->writing.push_back(*bytes);
  return bytes.has_value();
}

void snapshot_receiver::written() {
  if (pull_ && !pull_->writing.empty()) pull_->writing.pop_front();
}

std::optional<duration> snapshot_receiver::wake() const {
  // A pull looks after itself at ticks, which a replica that is not asleep has.
  if (!pull_ || pull_->asked || (pull_->complete ? is_writing() : !has_room())) return std::nullopt;
  return std::chrono::ceil<duration>(pull_->ask_from);
}

} // namespace burrow
