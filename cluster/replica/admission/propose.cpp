// What becomes an entry: what is refused at once, and what the shard adds by itself.
#include "cluster/queue/types/operation_traits.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/queue/types/version_needed.hpp"
#include "cluster/replica/admission/audience.hpp"
#include "cluster/replica/admission/flight_limit.hpp"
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

/// The jobs still end, which frees their space.
void omit_results_for_low_disk(queue::settle& command) {
  for (auto& report : command.targets) {
    if (report.result.empty()) continue;
    report.result.clear();
    report.result_omitted = queue::result_omission::low_disk;
  }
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
  const bool is_finalized = std::max(version.in_force, version.known) >= queue::version_0_10;
  if (!is_finalized) queue::remove_optional_parts(what.what.what);
  if (auto fine = check(what); !fine) return refuse(fine.error());
  if (auto* const publish = std::get_if<queue::insert>(&what.what.what); publish != nullptr && is_finalized)
    shorten_audience(*publish);
  if (const auto needed = queue::version_needed(command); needed > std::max(version.in_force, version.known))
    // Which one is in force is found out in a moment, and then whoever was refused has tried again.
    return refuse(version.in_force == 0 ? error{errc::not_leader} : queue::upgrade_required(needed));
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
