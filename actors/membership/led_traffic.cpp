#include "actors/membership/led_traffic.hpp"

#include "actors/common/traffic_table.hpp"

namespace burrow {
namespace {

constexpr std::size_t reads_per_status_max = 64; ///< per shard
constexpr std::size_t open_reads_max = 8192;     ///< a replica that restarts leaves its reads without a result

} // namespace

void led_traffic::add_votes(placement::shard_seen& report, const std::vector<placement::node_entry>& nodes,
                            instant now) {
  if (!o_.table || report.shard.value == 0) return;
  // Another node may have led between two terms, and changed settings.
  if (const auto known = terms_.find(report.shard); known != terms_.end() && known->second != report.term)
    forget(report.shard);
  terms_[report.shard] = report.term;
  auto context = placement::vote_context_of(report.config.voters, nodes);
  context.weight = o_.weight;
  context.follow = o_.follow;
  o_.table->with(report.shard, [&](placement::vote_counter& counter) {
    counter.advance(now, context);
    report.votes = counter.last_window();
  });
}

void led_traffic::forget(shard_id shard) {
  terms_.erase(shard);
  if (o_.table) o_.table->with(shard, [](placement::vote_counter& counter) { counter = {}; });
}

std::vector<question> led_traffic::settings_reads(shard_id shard, std::uint64_t& last_number) {
  if (!o_.table) return {};
  std::vector<queue_ref> unread;
  o_.table->with(shard, [&](placement::vote_counter& counter) { unread = counter.take_unread(reads_per_status_max); });
  std::vector<question> out;
  for (auto& name : unread) {
    out.push_back({correlation_id{++last_number}, {name, queue::get_settings{}}, false});
    reads_.emplace(last_number, std::pair{shard, std::move(name)});
    if (reads_.size() > open_reads_max) reads_.erase(reads_.begin());
  }
  return out;
}

void led_traffic::on_result(const answer_effect& result) {
  const auto read = reads_.extract(result.to.value);
  const auto* const settings = result.outcome ? std::get_if<queue::settings_answer>(&*result.outcome) : nullptr;
  if (read.empty() || settings == nullptr) return;
  // The zones of members are in lower case, however their settings spell them.
  auto zone = settings->value.zone;
  if (zone)
    for (char& c : *zone) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  o_.table->with(read.mapped().first,
                 [&](placement::vote_counter& counter) { counter.set_zone(read.mapped().second, zone); });
}

std::vector<queue_zone> led_traffic::queue_zones(const placement::map_order& known) const {
  std::vector<queue_zone> out;
  for (const auto& led : terms_) {
    const auto shard = led.first;
    if (shard.value >= known.map.shards.size()) continue;
    std::vector<placement::zoned_queue> queues;
    std::vector<placement::zone_votes> votes;
    o_.table->with(shard, [&](const placement::vote_counter& counter) {
      queues = counter.zoned_queues();
      votes = counter.last_window();
    });
    for (auto& one : queues) {
      const auto obstacle = placement::obstacle_to(one, known.map.shards[shard.value], known.nodes, votes);
      out.push_back({std::move(one.queue), std::move(one.zone), shard, obstacle, votes});
    }
  }
  return out;
}

} // namespace burrow
