#include "node/admin/metrics/scrape.hpp"

#include "actors/gateway/api/names.hpp"
#include "node/admin/common/clock_report.hpp"
#include "node/admin/metrics/cluster_health.hpp"
#include "node/admin/metrics/queue_metrics.hpp"
#include "node/base/resource_usage.hpp"
#include "node/version.hpp"

#include <algorithm>
#include <numeric>

namespace burrow {
namespace {

/// How long a scrape waits for new figures before it uses the previous ones.
constexpr std::chrono::milliseconds scrape_wait_max{400};
/// Listing queues takes at most a twentieth of the time, however many there are and however often they are scraped.
constexpr int queue_listing_pause_factor = 19;

double unix_seconds_of(instant time) { return static_cast<double>(time.ms) / 1000; }

double seconds_elapsed(std::chrono::steady_clock::time_point since) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - since).count();
}

template <class Value>
std::shared_ptr<const Value> shared_or_null(std::optional<Value> value) {
  return value ? std::make_shared<const Value>(std::move(*value)) : nullptr;
}

/// A node that is cut off may still believe that it leads. It must not report queues that the new leader reports.
std::set<shard_id> shards_led_here(const node_status& own, const cluster_groups* cluster, node_id self) {
  const auto lost = cluster != nullptr ? shards_without_leader(*cluster, own, self) : std::set<shard_id>{};
  std::set<shard_id> out;
  for (const auto& shard : own.shards)
    if (shard.running && shard.replica.leads && !lost.contains(shard.shard)) out.insert(shard.shard);
  return out;
}

void add_traffic_metrics(metric_page& page, const account_traffic& traffic) {
  for (const auto& [account, totals] : traffic.all()) {
    const auto& [requests, messages_in, messages_out, bytes_in, bytes_out] = totals;
    page.add("burrow_account_requests_total", requests, {account});
    page.add("burrow_account_transferred_messages_total", messages_in, {account, "in"});
    page.add("burrow_account_transferred_messages_total", messages_out, {account, "out"});
    page.add("burrow_account_transferred_bytes_total", bytes_in, {account, "in"});
    page.add("burrow_account_transferred_bytes_total", bytes_out, {account, "out"});
  }
}

} // namespace

metrics_scrape::metrics_scrape(job_runner& jobs, scrape_options options)
    : options_(std::move(options))
    , start_time_(unix_seconds_of(options_.clock().wall) - seconds_elapsed(options_.started))
    , lister_(std::make_unique<queue_lister>(
          options_.shards, lister_options{lister_scope::led_shards, options_.most.queues, options_.clock}))
    , status_(jobs, 0, [this](const job&) { return shared_or_null(options_.status()); })
    , cluster_(jobs, 0, [this](const job&) { return shared_or_null(options_.cluster()); })
    , queues_(jobs, queue_listing_pause_factor, [this](const job& self) { return sample_queues(self); }) {}

metrics_scrape::~metrics_scrape() = default;

std::shared_ptr<const queue_sample> metrics_scrape::sample_queues(const job& self) {
  const auto listed = lister_->list([&](std::size_t) { return self.is_cancelled(); });
  if (!listed) return nullptr;
  queue_sample sample(*listed, lister_->accounts(), options_.most.queues, options_.most.accounts);
  if (options_.quotas) sample.quotas = sample_quotas(lister_->holdings(), options_.quotas, options_.most.accounts);
  return std::make_shared<const queue_sample>(std::move(sample));
}

void metrics_scrape::add_process_metrics(metric_page& page) const {
  page.add("burrow_time_seconds", unix_seconds_of(options_.clock().wall));
  page.add("burrow_build_info", 1, {version_text, version_commit});
  const auto disk = read_disk_usage(options_.data);
  if (const auto usable = disk.used + disk.available; usable > 0) {
    page.add("burrow_disk_size_bytes", disk.size);
    page.add("burrow_disk_used_bytes", disk.used);
    page.add("burrow_disk_used_ratio", static_cast<double>(disk.used) / static_cast<double>(usable));
  }
  const auto process = read_process_usage();
  page.add("process_cpu_seconds_total", process.cpu_seconds);
  page.add("process_resident_memory_bytes", process.resident_bytes);
  page.add("process_virtual_memory_bytes", process.virtual_bytes);
  page.add("process_open_fds", count_open_files());
  page.add("process_max_fds", open_files_limit());
  page.add("process_threads", count_threads());
  page.add("process_start_time_seconds", start_time_);
}

void metrics_scrape::add_refusal_metrics(metric_page& page) const {
  if (!options_.refusals) return;
  auto totals = options_.refusals->totals();
  // Without authentication the name comes straight from a URL, and invalid UTF-8 would fail the whole scrape.
  std::erase_if(totals, [](const auto& one) { return !name_problem(one.first).empty(); });
  std::ranges::stable_sort(totals, std::ranges::greater{}, [](const auto& one) {
    return std::accumulate(one.second.begin(), one.second.end(), std::uint64_t{0});
  });
  totals.resize(std::min(totals.size(), options_.most.accounts));
  for (const auto& [account, counts] : totals)
    for (std::size_t i = 0; i < counts.size(); ++i)
      page.add("burrow_account_refused_total", counts[i], {account, refused_names[i]});
}

std::string metrics_scrape::text(bool with_names) {
  metric_page page;
  add_process_metrics(page); // first, because alerts compare the clock with the start of the scrape
  const bool with_queues = with_names && (options_.most.queues > 0 || options_.most.accounts > 0);
  status_.refresh();
  cluster_.refresh();
  if (with_queues) queues_.refresh();
  const auto deadline = job::clock::now() + scrape_wait_max;
  const auto own = status_.await(deadline).value;
  const auto cluster = cluster_.await(deadline).value;
  if (with_names) add_refusal_metrics(page);
  if (with_names && options_.traffic) add_traffic_metrics(page, *options_.traffic);
  if (!own) return page.text();

  const auto led = shards_led_here(*own, cluster.get(), options_.self);
  page.add("burrow_shards_led", led.size());
  page.add("burrow_clock_step_seconds", largest_seconds(*own, &replica_status::clock_step));
  page.add("burrow_date_lag_seconds", largest_seconds(*own, &replica_status::date_lag));
  page.add("burrow_disk_low", own->disk_low || own->disk_stop);
  page.add("burrow_disk_hung", own->disk_hung);
  if (cluster) add_cluster_metrics(page, *cluster, *own, options_.self);
  if (!with_queues) return page.text();

  if (const auto queues = queues_.await(deadline); queues.value) {
    add_queue_metrics(page, *queues.value, led, options_.clock().wall);
    page.add("burrow_queue_sample_age_seconds", seconds_elapsed(queues.began));
  }
  return page.text();
}

} // namespace burrow
