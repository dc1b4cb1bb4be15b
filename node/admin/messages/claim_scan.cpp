#include "node/admin/messages/claim_scan.hpp"

#include "node/admin/messages/job_kind.hpp"
#include "node/admin/messages/message_match.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Each of them costs at least three reads, one after the other.
constexpr std::size_t claim_queues_max = 100;

claimed_job claimed_job_of(const queue_partitions& partitions, const message_reader::item& item) {
  const auto& message = *item.message;
  const instant only_claim = message.claims_total == 1 ? message.first_claimed : no_instant;
  return {.queue = partitions.name.queue,
          .id = message.shown_id(),
          .kind = kind_of(message),
          .task_id = task_id_of(message),
          .claim = {partitions.shards[item.partition], message.claim, item.partition == 0},
          .ends = message.hidden_until,
          .claimed = message.notes.holder ? message.notes.holder->claimed : only_claim,
          .holder = message.notes.holder,
          .now = item.now};
}

/// Examines at most `share` messages at the front, and half as many at the tail. If a shard does not respond, it
/// returns false and adds nothing.
bool add_claims(claim_census& census, const message_scanner& scanner, const queue_ref& name,
                const message_access& access, std::size_t share) {
  const auto partitions = scanner.partitions_of(name);
  const auto counts = partitions ? scanner.counts(*partitions) : std::nullopt;
  if (!partitions || !counts) return false;
  std::vector<claimed_job> jobs;
  read_position front_end;
  // A short queue is read to its end, because its claims may have changed since they were counted.
  const auto has_all = [&] { return counts->total > share && jobs.size() >= counts->claimed; };
  const auto visit = [&](const message_reader::item& item) {
    if (has_all()) return false;
    const bool is_new = front_end.empty() || item.message->place > front_end[item.partition];
    if (is_new && message_state(*item.message, item.now) == "claimed")
      jobs.push_back(claimed_job_of(*partitions, item));
    return true;
  };
  const auto front = scanner.scan(*partitions, {.messages_max = share}, access, visit);
  if (!front) return false;
  if (front->more && !has_all()) {
    front_end = front->last;
    if (!scanner.scan(*partitions, {.newest_first = true, .messages_max = (share + 1) / 2}, access, visit))
      return false;
  }
  census.claimed += std::max<std::uint64_t>(jobs.size(), front->more ? counts->claimed : 0);
  census.is_complete = census.is_complete && !front->more;
  std::ranges::move(jobs, std::back_inserter(census.jobs));
  return true;
}

} // namespace

result<claim_census> find_queue_claims(const message_scanner& scanner, const queue_ref& name,
                                       const message_access& access) {
  claim_census census{.scope = name, .access = access};
  if (!add_claims(census, scanner, name, access, scanner.limit)) return errc::not_leader;
  return census;
}

claim_census find_account_claims(const message_scanner& scanner, const survey& all, const tenant_id& account,
                                 const message_access& access) {
  claim_census census{.scope = {account, {}}, .is_complete = all.complete, .access = access};
  const auto leave_out = [&](const surveyed_queue& one) {
    census.claimed += one.summary().claimed;
    census.is_complete = false;
  };
  std::vector<const surveyed_queue*> chosen;
  std::vector<std::uint64_t> sizes;
  for (const auto& one : *all.queues) {
    if (one.account != account || one.summary().claimed == 0 || one.summary().is_delivery_queue) continue;
    if (one.is_silent || chosen.size() == claim_queues_max) {
      leave_out(one);
      continue;
    }
    chosen.push_back(&one);
    sizes.push_back(one.messages());
  }
  const auto shares = scan_shares(sizes, scanner.limit);
  bool responds = true; // only one timeout may delay the response
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    responds = responds && add_claims(census, scanner, chosen[i]->ref(), access, shares[i]);
    if (!responds) leave_out(*chosen[i]);
  }
  return census;
}

} // namespace burrow
