#include "cluster/replica/peers/outbox.hpp"

#include "cluster/storage/keys.hpp"

namespace burrow {

void peer_outbox::end_turn() {
  if (of_turn_.empty()) return;
  auto messages = std::exchange(of_turn_, {});
  const auto until = writes_.last_of_core();
  if (until > writes_.last_told()) return deferred_.push_back({until, std::move(messages)});
  for (auto& m : messages) send(std::move(m));
}

void peer_outbox::send_written() {
  while (!deferred_.empty() && deferred_.front().until <= writes_.last_told()) {
    for (auto& m : deferred_.front().messages) send(std::move(m));
    deferred_.pop_front();
  }
}

void peer_outbox::drop_all() {
  of_turn_.clear();
  deferred_.clear();
}

void peer_outbox::send(raft::peer_message m) {
  // It waited for the disk; a clock that is told late would look as if it were slow.
  if (auto* const vote = std::get_if<raft::vote_answer>(&m.what)) vote->about.wall = in_.now.wall;
  if (const auto* const request = std::get_if<raft::vote_request>(&m.what); request != nullptr && !request->pre)
    votes_requested_at_ = in_.now.steady;
  auto* const append = std::get_if<raft::append_request>(&m.what);
  if (append == nullptr || append->entries.empty()) return in_.effects.push_back(send_effect{std::move(m)});
  send_load load{std::move(m), {}};
  auto& entries = std::get<raft::append_request>(load.message.what).entries;
  std::vector<load_item> items;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    auto& e = entries[i];
    for (std::size_t n = 0; n < e.payload.bodies.size(); ++n) {
      auto& body = e.payload.bodies[n];
      const auto number = static_cast<std::uint32_t>(n);
      if (body.bytes.present() || body.gone) continue;
      body.bytes = in_.bodies.find({e.index, number});
      if (body.bytes.present()) continue;
      items.push_back({family::body, keys::body(in_.options.shard, in_.record.generation, e.index, number)});
      load.asked.emplace_back(i, n);
    }
  }
  if (items.empty()) return in_.effects.push_back(send_effect{std::move(load.message)});
  in_.loads.start(std::move(items), std::move(load));
}

result<void> peer_outbox::loaded(send_load load, std::vector<loaded_item> values) {
  BURROW_ASSERT(values.size() == load.asked.size());
  auto& entries = std::get<raft::append_request>(load.message.what).entries;
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (!values[i].value) return values[i].value.error();
    auto& got = std::get<store::lookup>(*values[i].value);
    auto& body = entries[load.asked[i].first].payload.bodies[load.asked[i].second];
    // What the store does not hold went with the delta of a committed entry: it is gone for good.
    if (got.found) body.bytes = shared_bytes(std::move(got.value));
  }
  // Read when another leader's entries may have stood there already; who receives it compares terms, and so do we.
  if (load.message.term == in_.core.status().term) in_.effects.push_back(send_effect{std::move(load.message)});
  return {};
}

} // namespace burrow
