#include "cluster/replica/body_fetcher.hpp"

#include <algorithm>

namespace burrow {

bool allows_bodies_by_ref(const queue::take& what) {
  // A shorter claim could lapse, and its message move to a dead-letter queue, before the bodies are read.
  constexpr duration hide_min{1'000};
  return what.action == queue::take_action::claim && what.hide.value_or(duration{0}) >= hide_min;
}

std::vector<queue::body_ref> body_refs_of(std::span<const queue::message> messages) {
  std::vector<queue::body_ref> out;
  out.reserve(messages.size());
  for (const auto& m : messages) out.push_back(m.body);
  return out;
}

bool body_fetcher::is_usable(duration now, node_id replica, shard_id shard) const {
  if (replica.value == 0) return false;
  const auto trouble = troubles_.find({replica, shard});
  return trouble == troubles_.end() || (trouble->second.overdue_reads == 0 && trouble->second.avoided_until <= now);
}

void body_fetcher::start(duration now, std::uint64_t number, const sources& from, std::vector<queue::body_ref> refs,
                         std::vector<shared_bytes> bodies) {
  bodies.resize(refs.size());
  const auto [at, added] = fetches_.emplace(number, fetch{from, std::move(refs), {number, std::move(bodies)}});
  BURROW_ASSERT(added);
  send(now, at->second, !is_usable(now, from.zone_replica, from.shard));
}

void body_fetcher::send(duration now, fetch& f, bool to_leader) {
  f.leader_asked = to_leader;
  ++last_read_.value;
  read out{to_leader ? f.from.leader : f.from.zone_replica, f.from.shard, {last_read_, {}}};
  std::vector<std::size_t> positions;
  std::uint64_t bytes = 0;
  for (std::size_t i = 0; i < f.refs.size(); ++i) {
    if (f.result.bodies[i].present()) continue;
    positions.push_back(i);
    out.what.refs.push_back(f.refs[i]);
    bytes += f.refs[i].size;
  }
  const auto due = now + zone_patience + duration{static_cast<std::int64_t>(bytes / bytes_per_ms)};
  reads_.emplace(
      last_read_,
      open_read{f.result.number, {out.node, out.shard}, std::move(positions), due, now + read_timeout, to_leader});
  output_.reads.push_back(std::move(out));
}

bool body_fetcher::accept(fetch& f, const open_read& from, std::vector<shared_bytes> bodies) {
  if (bodies.size() != from.positions.size()) return false;
  bool all_match = true;
  for (std::size_t i = 0; i < bodies.size(); ++i) {
    const auto& ref = f.refs[from.positions[i]];
    auto& slot = f.result.bodies[from.positions[i]];
    if (slot.present() || !bodies[i].present()) continue;
    if (bodies[i].size() != ref.size || hash_of(bodies[i].view()) != ref.hash) {
      all_match = false;
      continue;
    }
    slot = std::move(bodies[i]);
    ++(from.to_leader ? f.result.from_leader : f.result.from_zone);
  }
  return all_match;
}

void body_fetcher::received(duration now, bodies_effect result) {
  const auto node = reads_.extract(result.to);
  if (node.empty()) return;
  const auto& done = node.mapped();
  if (done.overdue) --troubles_[done.replica].overdue_reads;
  const auto at = fetches_.find(done.fetch);
  bool is_good = result.problem == errc::ok;
  if (is_good && at != fetches_.end()) is_good = accept(at->second, done, std::move(result.bodies));
  if (!is_good && !done.to_leader) troubles_[done.replica].avoided_until = now + avoid_for;
  if (at == fetches_.end()) return;

  auto& f = at->second;
  if (!std::ranges::all_of(f.result.bodies, &shared_bytes::present)) {
    if (!f.leader_asked) return send(now, f, true);
    // Only the leader can tell that a body is gone. After any other failure, the other read may still succeed.
    const bool is_gone = done.to_leader && result.problem == errc::ok;
    if (!is_gone && std::ranges::any_of(reads_, [&](const auto& r) { return r.second.fetch == done.fetch; })) return;
    f.result = {done.fetch, {}};
  }
  output_.fetches.push_back(std::move(f.result));
  fetches_.erase(at);
}

void body_fetcher::tick(duration now) {
  std::vector<correlation_id> expired;
  std::vector<std::uint64_t> late;
  for (auto& [id, open] : reads_) {
    if (open.expires <= now) {
      expired.push_back(id);
    } else if (!open.to_leader && !open.overdue && open.due <= now) {
      open.overdue = true;
      ++troubles_[open.replica].overdue_reads;
      late.push_back(open.fetch);
    }
  }
  for (const auto number : late) send(now, fetches_.at(number), true);
  for (const auto id : expired) {
    output_.timed_out.push_back(id);
    received(now, {id, errc::timed_out});
  }
  std::erase_if(troubles_, [&](const auto& t) { return t.second.overdue_reads == 0 && t.second.avoided_until <= now; });
}

} // namespace burrow
