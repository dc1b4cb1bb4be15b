#include "cluster/queue/commands/moves/hold.hpp"

#include "cluster/queue/commands/commands.hpp"

namespace burrow::queue {

done_reply run(work& w, const hold_arrivals& what) {
  if (w.version() < version_backups) return {.problem = errc::unavailable, .changed = false, .value = {}};
  shard_record& shard = w.edit_shard();
  const bool holds = what.length > duration{0};
  if (holds && shard.quiet_since.value == 0) shard.quiet_since = w.index();
  shard.held_until = holds ? w.now() + what.length : no_instant;
  done_reply out{.problem = errc::ok, .changed = true, .value = {}};
  byte_writer status(out.value);
  status.u64(shard.quiet_since.value);
  status.u64(w.index().value);
  return out;
}

bool pass_hold(work& w) {
  if (w.now() >= w.shard_state().held_until) {
    w.edit_shard().quiet_since = {};
    w.edit_shard().held_until = no_instant;
    return true;
  }
  return false;
}

std::optional<arrive_reply> refuse_or_end_hold(work& w, const arrive& command) {
  if (pass_hold(w)) return std::nullopt;
  // `done_below` is ignored too: it may come from a later state of the source than the backup has.
  for (const auto& item : command.items)
    w.body_gone({w.index(), item.what.body.n, item.what.body.size, item.what.body.hash});
  return arrive_reply{std::vector<errc>(command.items.size(), errc::busy)};
}

} // namespace burrow::queue
