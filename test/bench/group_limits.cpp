// The cost of a take beside 100 and 100 000 groups that are held or limited, in the queue machine alone. It fails if
// the second is more than twice the first.
#include "test/bench/queue_machine.hpp"

namespace burrow::bench {
namespace {

constexpr std::uint32_t groups_per_batch = 100;

/// Two messages for each of the groups with the numbers from `first` on.
void fill_groups(machine& shard, std::size_t first) {
  queue::insert batch;
  for (std::uint32_t n = 0; n < 2 * groups_per_batch; ++n) {
    auto& item = batch.items.emplace_back();
    item.body = n;
    item.attributes.group = "customer-" + std::to_string(first + n % groups_per_batch);
  }
  shard.run({of(batch)});
}

/// Claims one job of each free group, and releases or finishes it. Returns the time of the claims.
std::int64_t serve_groups(machine& shard, bool releases) {
  std::int64_t spent = 0;
  queue::take claim;
  claim.limit = 1;
  claim.hide = std::chrono::hours(1);
  for (std::uint32_t n = 0; n < groups_per_batch; ++n) {
    shard.spent = 0;
    const auto job = std::get<queue::take_reply>(shard.run({of(claim)}).front()).items.at(0);
    spent += shard.spent;
    queue::settle_target report{job.shown_id(), {}, releases ? queue::job_outcome::release : queue::job_outcome::done};
    if (releases) report.after = std::chrono::hours(1);
    report.guard.receipt = job.claim;
    shard.run({of(queue::settle{{report}})});
  }
  return spent;
}

double take_ns(queue::group_mode mode, bool holds, std::size_t waiting) {
  machine shard;
  queue::configure setup;
  setup.to.named = ~std::uint32_t{0};
  auto& rules = setup.to.values.rules;
  rules.groups = mode;
  rules.release_holds_group = holds;
  rules.group_rate = holds ? 0 : 1;
  rules.group_rate_period_s = 3600;
  shard.run({{{}, {}, queue::set_version{queue::version_supported}}, of(setup)});
  std::int64_t spent = 0;
  for (std::size_t first = 0; first <= waiting; first += groups_per_batch) {
    fill_groups(shard, first);
    spent = serve_groups(shard, holds);
  }
  return static_cast<double>(spent) / groups_per_batch;
}

} // namespace
} // namespace burrow::bench

int main() {
  using burrow::queue::group_mode;
  bool is_flat = true;
  for (const auto mode : {group_mode::fair, group_mode::fifo}) {
    for (const bool holds : {true, false}) {
      const double few = burrow::bench::take_ns(mode, holds, 100), many = burrow::bench::take_ns(mode, holds, 100'000);
      std::printf("%s, %s: %.0f ns beside 100 groups, %.0f ns beside 100 000 (%.2f times)\n",
                  mode == group_mode::fair ? "fair" : "fifo", holds ? "held" : "limited", few, many, many / few);
      is_flat = is_flat && many <= 2 * few;
    }
  }
  return is_flat ? 0 : 1;
}
