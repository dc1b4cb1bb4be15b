#include "cluster/replica/snapshot_transfer/sender.hpp"

#include "cluster/storage/keys.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// How long a copy or the catch-up after it may make no progress: if the follower is silent, and if it still responds
/// to heartbeats, as it does while its store stalls writes for a compaction.
constexpr duration copy_silence_max = 3 * limits::install_silence_max, copy_stall_max = std::chrono::minutes(10);
/// In cut intervals: how far a follower may fall behind, beyond twice its lag at the end of the copy.
constexpr std::uint64_t catch_up_lag_margin = 100;

} // namespace

std::vector<snapshot_sender::session>::iterator snapshot_sender::find(raft::session_id id) {
  return std::find_if(sessions_.begin(), sessions_.end(), [&](const session& s) { return s.id == id; });
}

void snapshot_sender::open(node_id to) {
  std::erase_if(catch_ups_, [&](const catch_up& one) { return one.to == to; });
  // A follower that is down would hold one of the node's few pins, which other shards need for their copies.
  if (const auto progress = follower(to); progress && !progress->active) return;
  // The core asks again with every heartbeat until it has something to offer.
  const auto known = std::find_if(sessions_.begin(), sessions_.end(), [&](const session& s) { return s.to == to; });
  if (known != sessions_.end()) {
    if (known->at.value == 0) return;
    close(known->id); // what it held is of no use any more
  }
  if (sessions_.size() >= limits::install_sessions_max) {
    // Its last word may have been lost; whoever still pulls asks at least once a second.
    const auto idle = std::find_if(sessions_.begin(), sessions_.end(), [&](const session& s) {
      return in_.now.steady - s.used >= limits::install_silence_max / 2;
    });
    if (idle == sessions_.end()) return;
    close(idle->id);
  }
  // Unique among all lives of this replica; other leaders' are told apart by who they are.
  const raft::session_id id{in_.record.start.value << 24 | ++last_};
  // It may lead and not be able to commit anything, its own first entry included, before this follower has the state:
  // so it must hand over before it serves.
  sessions_.push_back({id, to, {}, !in_.serves, in_.now.steady});
  ++in_.counted.sessions_opened;
  in_.effects.push_back(pin_effect{id});
  auto key = keys::queue(in_.options.shard, in_.record.generation, keys::applied_relative);
  in_.loads.start({{family::queue, std::move(key)}}, session_load{id, std::nullopt}, id);
}

void snapshot_sender::close(raft::session_id id) {
  std::erase_if(sessions_, [&](const session& s) { return s.id == id; });
  in_.effects.push_back(unpin_effect{id});
}

void snapshot_sender::close_all() {
  while (!sessions_.empty()) close(sessions_.back().id);
  catch_ups_.clear();
}

std::optional<raft::follower_progress> snapshot_sender::follower(node_id node) const {
  std::optional<raft::follower_progress> out;
  // A damaged replica and its successor are on the same node for a while. Only the successor responds.
  for (const auto& one : in_.core.followers())
    if (one.who.node == node && (!out || one.active)) out = one;
  return out;
}

bool snapshot_sender::is_stalled(node_id node, duration since) const {
  const auto idle = in_.now.steady - since;
  if (idle < copy_silence_max) return false;
  const auto progress = follower(node);
  return !progress || !progress->active || idle >= copy_stall_max;
}

void snapshot_sender::finish(const session& done) {
  if (follower(done.to)) {
    const auto lag = in_.applied.index.value - std::min(in_.applied.index, done.at).value;
    const auto lag_max = 2 * lag + catch_up_lag_margin * in_.options.bounds.cut_interval;
    catch_ups_.push_back({done.to, done.at, lag_max, in_.now.steady});
  }
  close(done.id);
}

bool snapshot_sender::advance(catch_up& one) {
  const auto progress = follower(one.to);
  if (!progress) return false;
  if (progress->match > one.reached) {
    one.reached = progress->match;
    one.advanced = in_.now.steady;
  }
  const bool caught_up = progress->from_memory && progress->match >= one.reached &&
                         progress->match.value + in_.options.bounds.log_entries_kept >= in_.applied.index.value;
  return !caught_up && in_.applied.index.value <= one.reached.value + one.lag_max && !is_stalled(one.to, one.advanced);
}

void snapshot_sender::close_late() {
  if (!in_.leads) return close_all();
  for (auto i = sessions_.size(); i-- > 0;) {
    const auto& one = sessions_[i];
    const auto progress = follower(one.to);
    const bool installed = one.at.value > 0 && progress && progress->match >= one.at; // its `done` was lost
    if (installed)
      finish(one);
    else if (!progress || is_stalled(one.to, one.used)) // other shards may be waiting for the pin
      close(one.id);
  }
  for (auto at = catch_ups_.begin(); at != catch_ups_.end();) at = advance(*at) ? at + 1 : catch_ups_.erase(at);
}

std::optional<log_index> snapshot_sender::lowest() const {
  std::optional<log_index> out;
  for (const auto& s : sessions_) {
    if (s.at.value > 0) out = out ? std::min(*out, s.at) : s.at;
  }
  for (const auto& one : catch_ups_) out = std::min(out.value_or(one.reached), one.reached);
  return out;
}

void snapshot_sender::send(const raft::member& to, pull_chunk chunk) {
  in_.effects.push_back(send_effect{bulk_message{in_.self(), to, std::move(chunk)}});
}

void snapshot_sender::send_lost(const raft::member& to, const pull_request& asked) {
  send(to, {asked.session, asked.where, asked.from, {}, false, true, false});
}

void snapshot_sender::received(const raft::member& from, const pull_request& m) {
  const auto at = find(m.session);
  if (at == sessions_.end() || at->to != from.node || at->at.value == 0) {
    if (!m.done) send_lost(from, m);
    return;
  }
  if (m.done) return finish(session(*at));
  at->used = in_.now.steady;
  at->window.requested(m);
  read_next(*at, from);
}

std::uint64_t snapshot_sender::copied_bytes(node_id node) const {
  const auto copy = std::ranges::find(sessions_, node, &session::to);
  return copy == sessions_.end() ? 0 : copy->window.acknowledged_bytes();
}

void snapshot_sender::read_next(session& copy, const raft::member& to) {
  const auto next = copy.window.begin_read();
  if (!next) return;
  const auto& m = *next;
  const auto shard = in_.options.shard;
  const auto g = in_.record.generation;
  scan_request request;
  request.from = keys::queue(shard, g, m.from);
  // Bodies of later entries lie there already; their messages do not.
  request.to = m.where == family::body ? keys::body(shard, g, {copy.at.value + 1}, 0)
                                       : keys::after_prefix(keys::prefix(shard, g));
  request.items_max = ~std::size_t{0};
  request.bytes_max = in_.options.bounds.chunk_bytes;
  session_load load{m.session, bulk_message{to, in_.self(), m}};
  in_.loads.start({{m.where, std::move(request)}}, std::move(load), m.session);
}

/// The `applied` record in the pin says which state it is.
result<void> snapshot_sender::offer(session& s, const store::lookup& found) {
  if (!found.found) {
    close(s.id); // nothing is written yet
    return {};
  }
  const auto state = codec::decode_applied(in_.options.shard, found.value);
  if (!state) return state.error();
  s.at = state->index;
  in_.core.install_ready(s.to, {{state->index, state->term, {}, state->machine_version, state->state_hash}}, s.id);
  return {};
}

result<void> snapshot_sender::loaded(const session_load& load, std::vector<loaded_item> values) {
  const auto at = find(load.session);
  auto& value = values.at(0).value;
  if (at == sessions_.end()) return {};
  if (!value) {
    close(load.session);
    if (value.code() == errc::corrupt) return value.error();
    if (load.ask) send_lost(load.ask->from, std::get<pull_request>(load.ask->what));
    return {};
  }
  if (!load.ask) return offer(*at, std::get<store::lookup>(*value));
  const auto& m = std::get<pull_request>(load.ask->what);
  pull_chunk chunk{m.session, m.where, m.from, {}, false, false, at->gaps};
  auto& page = std::get<scan_page>(*value);
  chunk.complete = page.complete;
  chunk.items = std::move(page.items);
  for (auto& item : chunk.items) item.first.erase(0, keys::prefix_bytes);
  if (at->window.finish_read(chunk)) send(load.ask->from, std::move(chunk));
  read_next(*at, load.ask->from);
  return {};
}

} // namespace burrow
