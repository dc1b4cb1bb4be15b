#include "cluster/replica/recovery/logged_state.hpp"

#include "cluster/queue/machine.hpp"
#include "cluster/replica/log/stored.hpp"
#include "cluster/replica/state/reading.hpp"
#include "cluster/replica/state/state_view.hpp"
#include "cluster/storage/keys.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t logged_pairs_a_page = 1024;

class logged_state {
 public:
  logged_state(const store& data, shard_id shard, const stored_replica& stored)
      : data_(data)
      , shard_(shard)
      , prefix_(keys::prefix(shard, stored.record.generation))
      , applied_(stored.applied) {}

  result<void> apply(const raft::entry& entry) {
    if (entry.kind != raft::entry_kind::command) return {};
    const auto& command = static_cast<const local_entry*>(entry.payload.decoded.get())->command;
    applied_.time = std::max(command.now, applied_.time);
    applied_.offsets = command.offsets;
    queue::outcome outcome;
    auto done = with_loads([&](state_view& state) {
      outcome = queue::apply({shard_, entry.index, applied_.time, command.offsets.date}, command.what, state);
      for (const auto& missing : outcome.missing) state.want(missing);
      return outcome.missing.empty();
    });
    if (done) changes_.add(applied_, std::move(outcome.changes));
    return done;
  }

  result<void> visit_pairs(const logged_pair_visitor& visit) {
    scan_request request{
        .from = keys::after_prefix(std::string(keys::applied_relative)), .to = {}, .items_max = logged_pairs_a_page};
    for (queue::view::page page; !page.complete;) {
      if (auto done = with_loads([&](state_view& state) { return (page = state.scan(request)).here; }); !done)
        return done;
      for (const auto& [key, value] : page.items) visit(applied_, key, value);
      if (!page.items.empty()) request.from = page.items.back().first + '\0';
    }
    return {};
  }

 private:
  /// Calls `read` until it returns true, and loads what it lacked in between.
  result<void> with_loads(const std::function<bool(state_view&)>& read) {
    for (loaded_set loaded;;) {
      state_view state(data_, changes_, loaded, prefix_);
      const bool is_done = read(state);
      if (const auto& failure = state.failure()) return *failure;
      if (is_done) return {};
      for (const auto& item : state.take_wanted()) {
        auto found = read_item(data_, item).value;
        if (!found) return found.error();
        loaded.add(item, std::move(*found));
      }
    }
  }

  const store& data_;
  shard_id shard_;
  std::string prefix_;
  codec::applied_record applied_;
  overlay changes_;
};

} // namespace

result<void> read_logged_state(const store& data, shard_id shard, const logged_pair_visitor& visit) {
  replica_options options;
  options.shard = shard;
  const auto stored = load_replica(data, options);
  if (!stored) return stored.error();
  logged_state state(data, shard, **stored);
  for (const auto& entry : (*stored)->tail)
    if (auto applied = state.apply(entry); !applied) return applied;
  return state.visit_pairs(visit);
}

} // namespace burrow
