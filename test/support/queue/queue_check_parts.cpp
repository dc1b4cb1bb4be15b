// The tallies of a state agree with the records of their parts, and those with the messages.
#include "cluster/queue/records/part_records.hpp"
#include "test/support/queue/queue_check.hpp"

#include <tuple>

namespace burrow::test {
namespace {

using live_parts = std::set<std::tuple<std::uint64_t, std::uint32_t, message_id>>; ///< tally, number and message

/// The counters and bytes as the records give them.
queue::tally_record recount_tally(const map_view& state, queue::tally_record tally, queue_number of_queue,
                                  live_parts& live) {
  tally.live = tally.done = tally.failed = tally.end = 0;
  tally.bytes = 256;
  const auto end = state.pairs.lower_bound(queue::key::everything({tally.number.value + 1}));
  for (auto at = state.pairs.lower_bound(queue::key::everything(tally.number)); at != end; ++at) {
    const queue::part_record part = queue::decode_part(at->second).value();
    const std::uint32_t number = queue::key::part_of(at->first);
    const bool is_live = !part.job.has_ended() && part.held_under == tally.held_under;
    ++(is_live ? tally.live : part_state_of(part.job) == queue::part_state::done ? tally.done : tally.failed);
    tally.end = number + 1;
    tally.bytes += 32 + at->second.size();
    if (is_live && part.held_under == of_queue) live.insert({tally.number.value, number, part.job.id});
  }
  return tally;
}

} // namespace

std::string check_parts(const map_view& state) {
  std::map<queue_ref, queue::queue_tallies> counted, stored;
  std::set<std::string> queue_prefixes;
  std::set<std::uint64_t> tallies;
  live_parts recorded, queued;
  std::uint64_t of_shard = 0;
  std::string wrong;
  for (const auto& [key, value] : state.pairs) {
    if (key == queue::key::shard()) of_shard = queue::decode_shard(value).value().tallies;
    if (key.front() == queue::key::queue_family) {
      const auto record = queue::decode_queue(value).value();
      queue_prefixes.insert(queue::key::everything(record.number));
      if (record.tallies != queue::queue_tallies{}) stored[queue::key::queue_of(key)] = record.tallies;
    }
    if (queue::key::is_message(key) && queue_prefixes.contains(key.substr(0, queue::key::kind_bytes - 1))) {
      const auto item = queue::decode_message({queue::key::last_number(key)}, value).value().item;
      if (item.part) queued.insert({item.part->tally.value, item.part->number, item.id});
    }
    if (key.front() != queue::key::tally_family) continue;
    const queue_ref holder = queue::key::tally_of(key).queue;
    const queue::tally_record tally = queue::decode_tally(value).value();
    const queue_number number = queue::decode_queue(state.pairs.at(queue::key::queue(holder))).value().number;
    if (encode(recount_tally(state, tally, number, recorded)) != value) wrong += "a tally differs from its parts\n";
    if (tally.is_sealed && tally.parts() != tally.end) wrong += "a sealed tally has a gap\n";
    ++counted[holder].count;
    counted[holder].bytes += tally.bytes;
    tallies.insert(tally.number.value);
  }
  std::erase_if(queued, [&](const auto& part) { return !tallies.contains(std::get<0>(part)); });
  if (recorded != queued) wrong += "the live parts are not the messages\n";
  if (counted != stored || of_shard != tallies.size()) wrong += "counters of tallies\n";
  return wrong;
}

} // namespace burrow::test
