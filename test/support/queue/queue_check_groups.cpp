// Whether what a state keeps of groups follows from its messages (cluster/queue/records/group_records.hpp).
#include "cluster/queue/records/frozen/rehash.hpp"
#include "cluster/queue/records/group_records.hpp"
#include "cluster/queue/records/idempotency_records.hpp"
#include "test/support/queue/queue_check.hpp"

#include <algorithm>
#include <vector>

namespace burrow::test {

using namespace queue;

namespace {

/// Messages of one group that stand by the same mode, by place.
using members = std::vector<const message*>;

bool is_visible(const message* m) { return m->hidden_until == no_instant; }

/// By which mode it stands; `none` also for what is no name.
group_mode stands_by(const queue_record& r, const message& m) {
  const auto& name = m.attributes.group;
  const bool named = !name.empty() && name.size() <= 255 &&
                     std::all_of(name.begin(), name.end(), [](unsigned char c) { return c >= 0x20; });
  if (!named) return group_mode::none;
  const auto now = r.rules.groups.value_or(group_mode::none);
  if (r.groups.was == 0 || m.place < r.groups.sorted) return now;
  return static_cast<group_mode>(r.groups.was - 1);
}

bool has_only_timers(const group_record& group) {
  return group.limits.has_timer() && group.next == place{} && group.turn == 0 && group.claimed == 0;
}

struct group_checker {
  const map_view& state;
  const queue_record& r;
  groups_check out{};
  std::uint64_t behind = 0;

  void expect(bool right, const std::string& what) {
    if (!right) out.wrong += what + '\n';
  }
  /// The first few stand in the record, all others have keys.
  void follow(group_mode mode, const std::string& group, const group_record& g, const members& after) {
    expect(g.ahead.size() <= after.size(), "group " + group + " names followers that are gone");
    for (std::size_t n = 0; n < after.size(); ++n) {
      if (n >= g.ahead.size())
        out.keys.insert(key::follower(r.number, mode, group, after[n]->place));
      else
        expect(g.ahead.begin()[n] == after[n]->place, "first followers of group " + group);
    }
    expect(g.followers || after.size() <= g.ahead.size(), "followers of group " + group + " are not known of");
  }
  std::optional<group_record> record_of(group_mode mode, const std::string& group) {
    const auto key = key::message_group(r.number, mode, group);
    const auto at = state.pairs.find(key);
    if (at == state.pairs.end()) return std::nullopt;
    out.keys.insert(key);
    const auto read = decode_group(at->second);
    expect(read && encode(*read) == at->second, "record of group " + group + " is not canonical");
    return read;
  }

  void in_order(const std::string& group, const members& all) {
    const auto g = record_of(group_mode::fifo, group);
    if (!g) return expect(false, "no record of group " + group);
    expect(g->next == all.front()->place && g->claimed == 0, "next message of group " + group);
    follow(group_mode::fifo, group, *g, {all.begin() + 1, all.end()});
    const auto visible = static_cast<std::uint64_t>(std::count_if(all.begin(), all.end(), is_visible));
    const bool first = is_visible(all.front()) && !g->limits.is_waiting();
    expect((g->turn != 0) == (first && g->passes == 1), "turn of group " + group);
    if (g->turn != 0)
      out.turns.emplace(key::ready(r.number, 0, {g->turn}), group);
    else if (first)
      out.alone.insert(key::ready(r.number, 0, all.front()->place));
    behind += visible - (first ? 1 : 0);
  }

  void in_turn(const std::string& group, const members& all) {
    members visible;
    std::copy_if(all.begin(), all.end(), std::back_inserter(visible), is_visible);
    const auto claimed =
        static_cast<std::uint64_t>(std::count_if(all.begin(), all.end(), [](const message* m) { return m->claimed; }));
    const auto g = record_of(group_mode::fair, group);
    if (visible.empty() && claimed == 0)
      return expect(!g || has_only_timers(*g), "a record of group " + group + ", which has nothing");
    if (!g) return expect(false, "no record of group " + group);
    expect(g->next == (visible.empty() ? place{} : visible.front()->place), "next message of group " + group);
    expect(g->claimed == claimed, "claimed messages of group " + group);
    follow(group_mode::fair, group, *g, {visible.begin() + (visible.empty() ? 0 : 1), visible.end()});
    behind += visible.size() - (g->turn != 0 ? 1 : 0);
    const auto most = r.rules.max_group_claimed.value_or(0);
    const bool at_bound = (most > 0 && claimed >= most) || g->limits.is_waiting();
    expect(g->turn == 0 || !g->limits.is_waiting(), "group " + group + " is in line while it waits");
    expect(g->turn == 0 || !visible.empty(), "group " + group + " is in line with nothing to give");
    expect(g->turn != 0 || visible.empty() || at_bound || r.groups.was != 0, "group " + group + " is not in line");
    if (g->turn != 0) out.turns.emplace(key::ready(r.number, 0, {g->turn}), group);
  }

  /// Every timer is indexed, and the shard looks at its queue in time. So every group that waits runs again.
  void timers() {
    queue_group_timers counted;
    const std::string prefix = key::everything(r.number) + static_cast<char>(key::kind::message_group);
    for (auto at = state.pairs.lower_bound(prefix); at != state.pairs.end() && at->first.starts_with(prefix); ++at) {
      const auto mode = static_cast<group_mode>(at->first[prefix.size()]);
      const std::string name = at->first.substr(prefix.size() + 1, at->first.size() - prefix.size() - 2);
      const bool has_messages = out.keys.contains(at->first);
      const group_record group = record_of(mode, name).value_or(group_record{});
      expect(has_messages || has_only_timers(group), "a record of idle group " + name);
      const group_limits& own = group.limits;
      for (const auto& [kind, timer] : {std::pair{timer_kind::hold, own.hold}, {own.rate_kind(), own.rate}}) {
        if (!timer.is_set()) continue;
        ++counted.of(kind).count;
        out.keys.insert(key::timer(r.number, kind, {timer, mode, name}));
        const timer_index& index = r.group_timers.of(kind);
        const bool is_registered =
            r.registered != no_instant && (timer.epoch < index.epoch || r.registered <= timer.deadline);
        expect(index.first <= timer && timer.epoch <= index.epoch && is_registered, "a late timer of group " + name);
      }
    }
    for (const auto kind : {timer_kind::hold, timer_kind::limit, timer_kind::debt})
      expect(counted.of(kind).count == r.group_timers.of(kind).count, "number of timers");
  }
};

} // namespace

bool has_mode(const queue_record& r, const message& m) { return stands_by(r, m) != group_mode::none; }

groups_check check_groups(const map_view& state, const queue_record& r, const std::vector<message>& messages) {
  group_checker c{state, r, {}, 0};
  std::map<std::pair<group_mode, std::string>, members> groups;
  for (const auto& m : messages) groups[{stands_by(r, m), m.attributes.group}].push_back(&m);
  for (const auto& [name, all] : groups) {
    if (name.first == group_mode::fifo)
      c.in_order(name.second, all);
    else
      c.in_turn(name.second, all);
  }
  c.timers();
  c.expect(r.groups.behind == c.behind, "messages behind others of their group");
  const auto line = key::ready(r.number, 0, {}), end = key::ready(r.number, 0, place_end);
  for (auto at = state.pairs.lower_bound(line); at != state.pairs.end() && at->first < end; ++at) {
    const place standing{key::last_number(at->first)};
    c.expect(standing < r.head || standing >= r.tail, "in line, and in the fresh part");
  }
  return std::move(c.out);
}

std::string check_regrouping(const map_view& state) {
  std::map<std::string, std::string> wanted, found;
  for (const auto& [k, v] : state.pairs) {
    const auto record = k[0] == key::queue_family ? decode_queue(v) : std::nullopt;
    if (record && record->groups.was != 0) wanted.emplace(key::regroup(record->number), k.substr(1));
    if (k[0] == key::regroup_family) found.emplace(k, v);
  }
  const auto shard = state.pairs.find(key::shard());
  const auto record = shard == state.pairs.end() ? shard_record{} : *decode_shard(shard->second);
  const bool counted = record.version < version_repairs_regroups ? record.regrouping == wanted.size()
                                                                 : record.regrouping == 1 || wanted.empty();
  return wanted == found && counted ? "" : "queues to be reindexed\n";
}

std::string check_ids(const map_view& state) {
  std::map<std::string, instant> looked_at;
  for (const auto& [k, v] : state.pairs) {
    if (k[0] != key::memory_due_family) continue;
    const auto name = decode_name(v);
    const auto memory = state.pairs.find(key::memory(name->queue));
    if (name->kind != remembered_kind::id || memory == state.pairs.end()) continue;
    for (byte_reader in(name->rest); in.ok() && in.left() > 0;) {
      auto& last = looked_at[key::remembered(decode_memory(memory->second)->number, name->kind, in.sized())];
      last = std::max(last, key::deadline_of(k));
    }
  }
  for (const auto& [k, v] : state.pairs) {
    if (k[0] != key::remembered_family || k[9] != static_cast<char>(remembered_kind::id)) continue;
    const auto id = decode_id(v);
    if (!id || encode(*id) != v || looked_at[k] < id->until) return "an id that is stored once\n";
  }
  return {};
}

} // namespace burrow::test
