// Properties 1 to 4 of cluster/queue/commands/parts/README.md, from the states before and after each entry.
#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/tallies.hpp"
#include "test/support/queue/parts_shards.hpp"

namespace burrow::test {
namespace {

/// Calls `visit` with each message that is in a queue, and that queue's name.
template <class Visit>
void visit_queued_messages(const map_view& state, Visit visit) {
  std::map<std::string, std::string> queues;
  for (const auto& [key, value] : state.pairs) {
    if (key.front() == queue::key::queue_family)
      queues[queue::key::everything(queue::decode_queue(value).value().number)] = queue::key::queue_of(key).queue;
    if (!queue::key::is_message(key)) continue;
    if (const auto owner = queues.find(key.substr(0, queue::key::kind_bytes - 1)); owner != queues.end())
      visit(owner->second, queue::decode_message({queue::key::last_number(key)}, value).value().item);
  }
}

} // namespace

void parts_shards::check_entry(host& own, const queue::command& command, const queue::reply& reply) {
  fail(check_state(own.state, own.bodies));
  if (const auto* const seal = std::get_if<queue::seal_parts>(&command.what))
    if (std::get<queue::done_reply>(reply).problem == errc::ok) sealed_.insert({seal->sender.key, seal->sender.round});
  check_tallies(own);
  check_done_parts(own);
  check_parents(own, command);
}

void parts_shards::check_tallies(host& own) {
  auto earlier = std::exchange(own.tallies, {});
  for (const auto& [key, value] : own.state.pairs) {
    if (key.front() != queue::key::tally_family) continue;
    const queue::tally_ref name = queue::key::tally_of(key);
    const auto holder = queue::decode_queue(own.state.pairs.at(queue::key::queue(name.queue))).value();
    const queue::tally_record tally = queue::hold_tally(holder, name.key, value).record;
    if (tally.live == 0 && sealed_.contains({name.key, tally.round})) completed_.insert({name.key, tally.round});
    own.tallies[name.key] = {name, tally.parent, tally.round};
    if (const auto before = earlier.extract(name.key); before && before.mapped().parent.queue != tally.parent.queue)
      ++met["a tally follows its parent"];
  }
  for (const auto& [name, erased] : earlier) check_erasure(erased);
}

/// Property 4. A tally that has lost the trail of its parent is erased, unless that parent has begun another round.
void parts_shards::check_erasure(const queue::tally_report& erased) {
  ++met["a tally is erased"];
  const auto check = [&](const queue::message& item) {
    if (!item.parent || item.parent->key != erased.tally.key) return;
    const bool is_known_here = item.parent->round == erased.round && item.parent->claim.value != 0;
    if (!has_lost_trails_ || is_known_here) fail("the tally of a live parent was erased");
    ++met["a tally has lost its parent's trail"];
  };
  for (const host& other : hosts_) {
    visit_queued_messages(other.state, [&](const std::string&, const queue::message& item) { check(item); });
    for (const auto& [key, value] : other.state.pairs) {
      if (key.front() != queue::key::leaving_family) continue;
      // Once it has arrived, the message may be gone from its target although the source still has it.
      const auto number = queue::key::move_of(key);
      const auto& target = hosts_.at(queue::key::shard_of(key).value - 1U).state.pairs;
      if (!target.contains(queue::key::arrived(other.shard, number)))
        check(queue::decode_leaving(number, value).value().moved.what);
    }
  }
}

/// Properties 3 and 4: the record of a done part never changes while its tally exists.
void parts_shards::check_done_parts(host& own) {
  const auto earlier = std::exchange(own.done_parts, {});
  for (const auto& [key, value] : own.state.pairs) {
    if (key.front() != queue::key::tally_family) continue;
    const queue::tally_record tally = queue::decode_tally(value).value();
    for (std::uint32_t number = 0; number < tally.end; ++number) {
      const std::string part_key = queue::key::part(tally.number, number);
      const auto stored = own.state.pairs.find(part_key);
      const std::string record = stored == own.state.pairs.end() ? std::string{} : stored->second;
      if (earlier.contains(part_key) && earlier.at(part_key) != record) fail("a done part has changed");
      if (!record.empty() && part_state_of(queue::decode_part(record).value().job) == queue::part_state::done)
        own.done_parts[part_key] = record;
    }
  }
}

/// Properties 1 and 2.
void parts_shards::check_parents(host& own, const queue::command& command) {
  using enum queue::parent_state;
  const auto earlier = std::exchange(own.parents, {});
  const bool is_request = std::holds_alternative<queue::change>(command.what);
  visit_queued_messages(own.state, [&](const std::string& queue_name, const queue::message& item) {
    if (!item.parent) return;
    const queue::parent_link& link = *item.parent;
    own.parents[link.key] = {link, item.hidden_until};
    const auto before = earlier.find(link.key);
    const bool is_same_round = before != earlier.end() && before->second.link.round == link.round;
    const queue::parent_state was = is_same_round ? before->second.link.state : sending;
    const round_name round{link.key, link.round};
    if (link.state == resumed && was != resumed) {
      ++met[was == waiting ? "a report resumes a parent" : "a parent resumes at once"];
      if (!completed_.contains(round)) fail("a parent has resumed before its parts had ended");
      if (!resumed_.insert(round).second) fail("a wait has ended twice");
    }
    if (link.state == waiting && resumed_.contains(round)) fail("a parent waits again in the same round");
    if (link.state != sending || was != waiting || queue_name.ends_with("-dead")) return;
    ++met[is_request ? "a request ends a wait" : "a wait runs out"];
    if (!is_request && before->second.hidden_until > now_) fail("a wait has ended early");
  });
}

} // namespace burrow::test
