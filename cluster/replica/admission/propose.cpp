// What becomes an entry: what is refused at once, and what the shard adds by itself.
#include "cluster/queue/machine.hpp"
#include "cluster/queue/types/operation_traits.hpp"
#include "cluster/queue/types/retention.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/queue/types/version_needed.hpp"
#include "cluster/replica/admission/flight_limit.hpp"
#include "cluster/replica/admission/optional_fields.hpp"
#include "cluster/replica/impl.hpp"

#include <algorithm>
#include <variant>

namespace burrow {
namespace {

/// Only what comes with its bodies, within the bounds that a decoder will insist on, may be logged.
result<void> check(const proposal& p) {
  if (auto fine = codec::check_limits(p.what); !fine) return fine;
  std::size_t bytes = 0;
  if (const auto* const arrive = std::get_if<queue::arrive>(&p.what.what)) {
    for (const auto& item : arrive->items) {
      const auto& body = item.what.body;
      if (body.n >= p.bodies.size() || p.bodies[body.n].size() != body.size) {
        return error{errc::invalid_parameter, "body of a moved message"};
      }
      bytes += body.size;
    }
    if (bytes > limits::entry_bytes_max) return errc::too_large;
    return {};
  }
  const auto* const insert = std::get_if<queue::insert>(&p.what.what);
  if (insert == nullptr) return {};
  for (const auto& item : insert->items) {
    if (item.refused != errc::ok) continue;
    if (item.body >= p.bodies.size() || p.bodies[item.body].size() != item.body_size) {
      return error{errc::invalid_parameter, "body of an insert"};
    }
    bytes += item.body_size;
  }
  if (bytes > limits::entry_bytes_max) return errc::too_large;
  return {};
}

/// Unlike a move, a restore frees no space elsewhere. It arrives from shard 0 (cluster/backup/tenant_restore.hpp).
bool is_tenant_restore(const queue::action& command) {
  const auto* const arrival = std::get_if<queue::arrive>(&command);
  return arrival != nullptr && arrival->from.value == 0;
}

/// A gateway can learn of a finalized upgrade before the leader. Its deletion need not wait, since no ending is kept
/// yet.
void clear_ending_of_take(queue::action& command) {
  if (auto* const take = std::get_if<queue::take>(&command)) take->returns_nothing = false;
}

/// The jobs still end, which frees their space.
void omit_results_for_low_disk(queue::settle& command) {
  for (auto& report : command.targets) {
    if (report.result.empty()) continue;
    report.result.clear();
    report.result_omitted = queue::result_omission::low_disk;
  }
}

/// Until the machine starts the ttl of a long delay at its end, the leader gives such a message an explicit ttl.
/// Errors: not_leader (retry in a moment), unavailable.
result<void> protect_long_delays(replica_context& shard, proposal_queue& proposals, const queue_ref& name,
                                 queue::insert& insert) {
  const load_holder none;
  auto state = shard.view(none);
  const auto rules = shard.serves ? queue::loaded_rules(name, state) : std::nullopt;
  if (rules && !state.failure()) {
    if (queue::extend_ttls(insert, *rules)) return {};
    return queue::upgrade_required(queue::version_ttl_after_delay);
  }
  if (!queue::asks_for_long_delay(insert)) return {};
  // Applying this command changes nothing, but loads the queue's record for the retry.
  if (shard.serves && proposals.has_room()) proposals.propose_own({name, {}, queue::unclaim{}});
  return errc::not_leader;
}

} // namespace

void replica::impl::propose(proposal what) {
  const auto refuse = [&](error why) { effects.push_back(reply_effect{what.from, std::move(why), {}}); };
  if (damaged) return refuse(errc::unavailable);
  if (draining) return refuse(errc::draining);
  // Alone, it leads as soon as its vote is on disk, so what comes before that waits.
  if (!leads && !is_alone()) return refuse(errc::not_leader);
  const auto& command = what.what.what;
  const bool grows = queue::grows_store(command);
  // Deletions go on from the reserve; what would fill a majority's disks is refused.
  if ((grows || is_tenant_restore(command)) && (disk_is_low || reports.most_are_low())) {
    if (std::holds_alternative<queue::insert>(command))
      rates.add_refusal(now.steady, what.what.queue, queue::room_limit::disk);
    return refuse(errc::no_space);
  }
  if (auto* const outcomes = std::get_if<queue::settle>(&what.what.what);
      outcomes != nullptr && outcomes->has_results() && (disk_is_low || reports.most_are_low()))
    omit_results_for_low_disk(*outcomes);
  if (version.in_force != 0 && version.in_force < queue::version_0_6 && version.known < queue::version_0_6)
    clear_ending_of_take(what.what.what);
  if (auto fine = check(what); !fine) return refuse(fine.error());
  if (const auto needed = queue::version_needed(what.what);
      needed > queue::version_first && version.in_force < needed) {
    // Which one is in force is found out in a moment, and then whoever was refused has tried again.
    if (version.known < needed && version.in_force == 0) return refuse(errc::not_leader);
    if (version.known < needed) return refuse(queue::upgrade_required(needed));
  }
  if (version.in_force < version_optional_fields && has_optional_fields(command)) {
    if (version.known < version_optional_fields && (version.in_force == 0 || !clear_optional_fields(what.what.what)))
      return refuse(errc::not_leader);
  }
  if (what.what.revision == queue::any_revision && version.in_force < queue::version_partitions &&
      version.known < queue::version_partitions) {
    // 0.1.0 cannot decode a revision. If this node knows no later version yet, the shard may have layouts even so.
    if (version.in_force == 0) return refuse(errc::not_leader);
    what.what.revision = 0;
  }
  if (auto* const insert = std::get_if<queue::insert>(&what.what.what);
      insert != nullptr && std::max(version.in_force, version.known) < queue::version_ttl_after_delay) {
    if (auto fine = protect_long_delays(*this, proposals, what.what.queue, *insert); !fine)
      return refuse(fine.error());
  }
  active = now.steady;
  const auto& tenant = what.what.queue.tenant;
  const shard_backlog backlog{options.shard, proposals.backlog_of(tenant)};
  const auto most = options.flights ? options.flights->of(tenant, backlog, now.steady) : std::nullopt;
  if (auto taken = proposals.add(what, most); !taken) refuse(taken.error());
}

// While this replica is about to lead, proposals wait: in a group of one the election takes one sync.
void replica::impl::propose_waiting() {
  if (!leads || proposals.waiting() == 0) return;
  const auto now_of_core = core.status();
  if (!now_of_core.leads) return; // we are about to hear of it, and so is whoever waits
  if (now_of_core.transferring) return proposals.refuse_waiting(errc::transferring);
  switch_version();
  proposals.propose_waiting();
}

/// Precedes every command, so that none is applied under the rules of an earlier version. It does not wait until the
/// one in force has been looked up: to set it again does no harm.
void replica::impl::switch_version() {
  if (std::max(version.in_force, queue::version_first) >= version.known) return;
  if (proposals.propose_own({{}, {}, queue::set_version{version.known}})) version.in_force = version.known;
}

} // namespace burrow
