#include "cluster/sim/replicas/replica_plan.hpp"

#include "cluster/sim/checkers/job_lookups.hpp"

#include <algorithm>
#include <vector>

namespace burrow::sim {
namespace {

/// Three of four seeds from here on change settings. Kept seeds lie below or are the fourth, so their runs stay the
/// same.
constexpr std::uint64_t first_changing_seed = 1'000'000'000;
/// The first million seeds from here on take backups, and one of four after them.
constexpr std::uint64_t first_backup_seed = 6'000'000'000, backup_only_seeds = 1'000'000;
/// Likewise for seeds that fetch bodies by reference.
constexpr std::uint64_t first_by_ref_seed = 3'000'000'000;
/// Likewise for seeds that upgrade the cluster.
constexpr std::uint64_t first_upgrade_seed = 5'000'000'000;
/// The first million seeds from here on use subscriptions, and one of four after them.
constexpr std::uint64_t first_fanout_seed = 7'000'000'000, fanout_only_seeds = 1'000'000;
/// The first million seeds from here on run jobs, and one of eight after them.
constexpr std::uint64_t first_jobs_seed = 8'000'000'000, jobs_only_seeds = 1'000'000;
/// The second half of that million keeps endings, and so does every other new seed with jobs.
constexpr std::uint64_t first_endings_seed = first_jobs_seed + jobs_only_seeds / 2;
/// As for jobs.
constexpr std::uint64_t first_schedule_seed = 9'000'000'000, schedule_only_seeds = 1'000'000;

/// A cut is tested only by messages that move between shards while it is made.
void add_backups(replica_plan& p) {
  p.backups = true;
  p.finalize_at = 0;
  p.shards = std::clamp<std::size_t>(p.shards, 2, 3);
  p.clients = 6;
  p.think = 20 * ms;
  p.moving = 1000;
  p.ordered = 100; // for the order of groups after a restore
  p.changing = std::min<std::uint64_t>(p.changing, 100);
  p.base.steps = 25'000;
}

void space_out_faults(replica_plan& p, micros at_least) {
  for (auto* const every : {&p.base.change_every, &p.base.transfer_every, &p.base.fault_every})
    if (*every > 0) *every = std::max(*every, at_least);
}

/// A job needs a leader for an insert, a take and an outcome, and its back-off lasts seconds.
void add_jobs(replica_plan& p, std::uint64_t share) {
  p.jobs = share;
  p.shards = std::min<std::size_t>(p.shards, 2);
  p.clients = std::max<std::size_t>(p.clients, 4);
  p.think = 50 * ms;
  p.base.steps = 30'000;
  space_out_faults(p, 1000 * ms);
}

/// The shortest interval is 10 s, so the world must last for minutes: more steps, and fewer of them in each second.
void add_schedules(replica_plan& p, std::uint64_t share) {
  p.schedules = share;
  p.shards = std::min<std::size_t>(p.shards, 2);
  p.clients = std::max<std::size_t>(p.clients, 3);
  p.think = 300 * ms;
  p.base.steps = 100'000;
  space_out_faults(p, 2000 * ms);
}

} // namespace

replica_plan draw_replica_plan(std::uint64_t seed) {
  replica_plan p;
  p.base = draw_plan(seed ^ 0x4E5);
  p.base.seed = seed;
  random chance(seed * 2 + 1);
  p.shards = chance.chance(600) ? 1 : chance.between(2, 4);
  p.clients = chance.between(1, 6);
  p.not_here = chance.chance(500) ? 0 : chance.between(0, 500);
  p.read = {50, chance.chance(200) ? chance.between(1, 300) * ms : chance.between(100, 5 * ms)};
  p.think = spread(chance, 1, 100) * ms;
  p.patience = chance.between(1000, 8000) * ms;
  p.through_codec = chance.chance(300) ? 1000 : 0;
  p.wild_clock = chance.chance(300);
  p.quota = chance.chance(500) ? 0 : chance.between(100, 3000);
  p.disk_low = chance.chance(150) ? 100 : 0;
  auto& b = p.bounds;
  b.log_entries_kept = chance.chance(500) ? 0 : chance.below(50);
  b.cut_interval = spread(chance, 5, 500);
  b.log_bytes_max = spread(chance, 100, 1 << 20);
  b.chunk_bytes = chance.chance(300) ? 1 : spread(chance, 64, 1 << 16);
  b.install_bytes_per_s = chance.chance(200) ? 200'000 : std::size_t{1} << 30;
  b.hash_every = spread(chance, 1, 100);
  p.moving = chance.chance(500) ? 0 : chance.between(100, 700);
  if (p.moving > 0 && p.shards == 1 && chance.chance(700)) p.shards = chance.between(2, 4);
  p.repeats = chance.chance(500) ? 0 : chance.between(100, 900);
  // Of three voters one may lose its disk, of fewer none: the group would stay without a leader.
  if (p.base.voters >= 3 && p.base.fault_every > 0 && chance.chance(250)) {
    (chance.chance(500) ? p.rot : p.forget) = chance.between(20, 200);
    if (p.base.change_every == 0) p.base.change_every = chance.between(200, 1000) * ms;
  }
  random later(seed ^ 0xCA7C4); // what was added since: what kept seeds draw must not change
  b.read_back_bytes = later.chance(300) ? 1 : spread(later, 64, 1 << 18);
  p.catch_up = later.chance(300) ? 1 : spread(later, 256, 4 << 20);
  if (p.rot > 0 || p.forget > 0) p.base.decay = 0; // one kind of loss at a time
  random last(seed ^ 0x7D7);                       // likewise
  if (last.chance(250)) p.ordered = last.between(100, 600);
  random shared(seed ^ 0xF119);
  if (shared.chance(200)) p.flight = shared.between(1, 8);
  if (seed >= first_changing_seed && seed % 4 != 0) p.changing = random(seed ^ 0xC4A6E).between(200, 900);
  p.named_claims = p.changing > 0 && seed % 4 == 3;
  if (seed >= first_by_ref_seed && seed % 4 != 0)
    p.by_ref_above = static_cast<std::uint32_t>(random(seed ^ 0xB0D1E5).between(1, 40));
  if (seed >= first_upgrade_seed && seed % 2 != 0) p.finalize_at = random(seed ^ 0xF1A4).between(1, p.base.steps);
  if (seed >= first_backup_seed && (seed < first_backup_seed + backup_only_seeds || seed % 4 == 2)) add_backups(p);
  if (seed >= first_fanout_seed && (seed < first_fanout_seed + fanout_only_seeds || seed % 4 == 1)) {
    p.fanout = random(seed ^ 0xFA2007).between(300, 900);
    p.shards = std::max<std::size_t>(p.shards, 2);
  }
  if (seed >= first_jobs_seed && (seed < first_jobs_seed + jobs_only_seeds || seed % 8 == 5) && !p.backups)
    add_jobs(p, random(seed ^ 0x70B5).between(600, 900));
  const bool may_keep_endings = seed < first_jobs_seed + jobs_only_seeds
                                    ? seed >= first_endings_seed
                                    : seed >= first_seed_after_endings && seed % 16 == 5;
  p.endings = p.jobs > 0 && may_keep_endings;
  if (seed >= first_schedule_seed && (seed < first_schedule_seed + schedule_only_seeds || seed % 8 == 3) && !p.backups)
    add_schedules(p, random(seed ^ 0x5C4ED).between(600, 900));
  return p;
}

std::string replica_plan::text() const {
  const auto n = [](std::uint64_t x) { return std::to_string(x); };
  return n(shards) + " shards, " + n(clients) + " clients, not here " + n(not_here) + ", read to " + n(read.high) +
         " us, cut each " + n(bounds.cut_interval) + " entries, " + n(bounds.log_bytes_max) +
         " bytes of log, chunks of " + n(bounds.chunk_bytes) + ", reads back " + n(bounds.read_back_bytes) + " of " +
         n(catch_up) + (wild_clock ? ", a wild clock" : "") + (repeats > 0 ? ", " + n(repeats) + " repeatable" : "") +
         (backups ? ", backups" : "") + (rot > 0 ? ", bits flip" : "") + (forget > 0 ? ", disks forget" : "") +
         (moving > 0 ? ", " + n(moving) + " moving" : "") + (ordered > 0 ? ", " + n(ordered) + " ordered" : "") +
         (changing > 0 ? ", " + n(changing) + " changing" : "") + (named_claims ? ", named claims" : "") +
         (schedules > 0 ? ", " + n(schedules) + " with schedules" : "") +
         (fanout > 0 ? ", " + n(fanout) + " with subscriptions" : "") + (jobs > 0 ? ", " + n(jobs) + " jobs" : "") +
         (endings ? " with endings" : "") +
         (by_ref_above > 0 ? ", bodies above " + n(by_ref_above) + " bytes by reference" : "") +
         (finalize_at > 0 ? ", finalized at step " + n(finalize_at) : "") +
         (flight > 0 ? ", " + n(flight) + " unwritten beside others" : "") +
         (through_codec > 0 ? ", through the codec" : "") + ", " + base.text();
}

} // namespace burrow::sim
