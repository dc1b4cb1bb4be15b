#include "cluster/queue/indexes/read_ahead.hpp"

#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/indexes/groups.hpp"

#include <algorithm>
#include <map>

namespace burrow::queue {
namespace {

constexpr std::size_t followers_max = 64;

std::optional<group_record> ask_for_record(work& w, const queue_state& q, group_mode mode, const std::string& group) {
  const auto bytes = w.state().get(key::message_group(q.record.number, mode, group));
  return bytes ? decode_group(*bytes) : std::nullopt;
}

/// Up to `count` that follow the group's next message, and the first `read` of them themselves.
void ask_for_followers(work& w, const queue_state& q, group_mode mode, const std::string& group, const group_record& g,
                       std::size_t count, std::size_t read) {
  const queue_number number = q.record.number;
  const auto ask = [&](place at) {
    if (read == 0) return;
    --read;
    static_cast<void>(w.state().get(key::message(number, at)));
  };
  for (const place at : g.ahead) ask(at);
  if (!g.followers || count <= g.ahead.size()) return;
  const place last = g.ahead.empty() ? g.next : g.ahead.back();
  const auto page = w.state().scan({.from = key::follower(number, mode, group, {last.value + 1}),
                                    .to = key::follower(number, mode, group, place_end),
                                    .order = direction::ascending,
                                    .items_max = std::clamp(count, few_places::most, followers_max)});
  for (const auto& [key, none] : page.items) ask({key::last_number(key)});
}

/// What its group will be asked for when a message is taken, changes or goes.
void ask_for_group_of(work& w, const queue_state& q, const message& m, std::size_t count, std::size_t read) {
  const group_mode mode = mode_of(q.record, m);
  if (mode == group_mode::none) return;
  const auto g = ask_for_record(w, q, mode, m.attributes.group);
  if (!g || g->next != m.place) return;
  // In order, whoever comes next is looked at: it may be hidden.
  ask_for_followers(w, q, mode, m.attributes.group, *g, count, mode == group_mode::fifo ? read : 0);
}

} // namespace

void ask_for_line(work& w, const queue_state& q, std::size_t count, std::size_t most) {
  if (!q.exists() || !q.record.has_groups() || q.record.sorts_first()) return;
  const queue_number number = q.record.number;
  const auto line = w.state().scan({.from = key::ready(number, 0, {}),
                                    .to = key::ready(number, 0, place_end),
                                    .order = direction::ascending,
                                    .items_max = std::clamp<std::size_t>(count, 1, limits::entry_messages_max)});
  if (line.items.empty()) return;
  const std::size_t turns = 1 + (count - 1) / line.items.size(); // of each group, if it has as many
  for (const auto& [key, group] : line.items) {
    if (group.empty()) {
      const auto h = read(w, q, {key::last_number(key)});
      if (h) ask_for_group_of(w, q, h->item(), std::max(turns, most), turns);
    } else if (const auto g = ask_for_record(w, q, group_mode::fair, group)) {
      static_cast<void>(w.state().get(key::message(number, g->next)));
      ask_for_followers(w, q, group_mode::fair, group, *g, turns, turns - 1);
    }
  }
}

void ask_for_messages(work& w, const queue_state& q, std::span<const place> places) {
  std::vector<message> grouped;
  std::map<std::string, std::size_t> of_group;
  for (const place at : places) {
    auto h = read(w, q, at);
    if (!h) continue;
    const auto deadline = [&](instant when, std::uint64_t group) {
      if (group != 0) static_cast<void>(w.state().get(key::group(q.record.number, when, group)));
    };
    deadline(h->item().hidden_until, h->now.hide_group);
    deadline(h->indexed_expiry(), h->now.ttl_group);
    if (mode_of(q.record, h->item()) == group_mode::none) continue;
    ++of_group[h->item().attributes.group];
    grouped.push_back(std::move(h->item()));
  }
  for (const message& m : grouped) {
    const std::size_t count = of_group[m.attributes.group]; // so many of its followers move up
    ask_for_group_of(w, q, m, count, count);
  }
}

void ask_for_groups(work& w, const queue_state& q, const insert& what) {
  if (!q.exists() || !q.record.has_groups()) return;
  message m;
  m.place = w.next_place();
  for (const auto& item : what.items) {
    m.attributes.group = item.attributes.group;
    const group_mode mode = mode_of(q.record, m);
    if (mode != group_mode::none) static_cast<void>(ask_for_record(w, q, mode, m.attributes.group));
  }
}

} // namespace burrow::queue
