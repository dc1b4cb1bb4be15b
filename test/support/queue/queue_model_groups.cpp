// Groups in the model: who of them may be taken is found out anew each time, by looking at all messages.
#include "test/support/queue/queue_model_turn.hpp"

namespace burrow::test {

using namespace queue;

namespace {

/// What the messages of each group are before a take.
struct group_facts {
  std::uint64_t claimed = 0;
  bool is_blocked = false; ///< in `fifo`: an older one is hidden
};

} // namespace

/// Messages that a take may get one after the other, by place; in `fifo` those of one claim.
std::vector<place> queue_model_state::takeable(const queue_ref& ref, const messages& list, bool claims) const {
  const auto rules = rules_of(ref);
  const auto mode = rules.grouping();
  const auto most = rules.max_group_claimed.value_or(0);
  const auto sorted = regrouping.find(ref);
  std::vector<place> out;
  if (sorted != regrouping.end() && sorted->second) return out; // all messages are indexed anew first
  std::map<std::string, group_facts> groups;
  for (const auto& e : list) groups[e.m.attributes.group].claimed += e.m.claimed ? 1 : 0;
  std::map<std::string, std::uint64_t> given;
  for (const auto& e : list) {
    const auto& name = e.m.attributes.group;
    auto& g = groups[name];
    const bool alone = name.empty() || mode == group_mode::none;
    const bool visible = e.m.hidden_until == no_instant;
    if (!alone && mode == group_mode::fifo && claims && most > 0 && given[name] >= most) g.is_blocked = true;
    if (!visible) g.is_blocked = true;
    const bool stopped = mode == group_mode::fifo ? g.is_blocked : most > 0 && g.claimed >= most;
    if (!visible || (!alone && stopped) || given[name] >= limits_of_groups[ref].allowance(name)) continue;
    out.push_back(e.m.place);
    ++given[name];
  }
  return out;
}

bool queue_model_state::can_take(const queue_ref& ref) const {
  const auto* list = of(ref);
  return list != nullptr && !takeable(ref, *list, true).empty();
}

bool queue_model::can_take(instant now, const queue_ref& ref) const {
  queue_model later = *this;
  later.learns = false;
  later.end_regrouping();
  later.settle_queue(ref, now);
  return later.can_take(ref) && rate_allows(ref, now) > 0;
}

/// By its place alone: in `fifo` only the next one of its group.
bool queue_model_state::may_take(const queue_ref& ref, const messages& list, const message& m) const {
  // A group's rate limits how many of its messages are taken, and not which.
  messages candidates = list;
  std::erase_if(candidates, [&](const entry& e) { return e.m.hidden_until == no_instant && e.m.place != m.place; });
  const auto may = takeable(ref, candidates, true);
  const bool first = std::none_of(list.begin(), list.end(), [&](const entry& e) {
    return e.m.place < m.place && e.m.attributes.group == m.attributes.group;
  });
  const bool in_order = rules_of(ref).grouping() == group_mode::fifo && !m.attributes.group.empty();
  return std::count(may.begin(), may.end(), m.place) > 0 && (first || !in_order);
}

queue_model_state::line_rules queue_model_state::rules_for(const queue_ref& ref, const queue::take& what,
                                                           bool lifo) const {
  const auto mode = rules_of(ref).grouping();
  const bool claims = what.action == take_action::claim && what.hide && what.hide->count() > 0;
  line_rules out;
  if (mode != group_mode::none && claims && (lifo || (what.match_hidden && mode == group_mode::fifo)))
    out.problem = errc::invalid_parameter;
  const bool takes = claims || what.action == take_action::remove;
  out.from_line = (mode != group_mode::none || regrouping.contains(ref)) && takes && !what.match_hidden && !lifo;
  const bool is_rest = what.action == take_action::remove && what.below; // of a call
  out.by_place = !out.from_line || (is_rest && !limits_of_groups[ref].is_active());
  return out;
}

std::vector<place> queue_model_state::order_for(const queue_ref& ref, const messages& list, const queue::take& what,
                                                const take_reply& real, bool lifo, std::string& wrong) const {
  if (!what.only.empty()) return what.only;
  std::vector<place> out;
  const auto rules = rules_of(ref);
  const bool claims = what.action == take_action::claim;
  if (rules_for(ref, what, lifo).by_place) {
    for (const auto& m : in_order(list, lifo, takes_by_priority(ref, list, what))) out.push_back(m.place);
    return out;
  }
  if (rules.grouping() != group_mode::fair) return takeable(ref, list, claims);
  // The model knows who may come, and not whose turn it is.
  messages left = list;
  const group_limits_model limits_before = limits_of_groups[ref];
  for (const auto& m : real.items) {
    const auto may = takeable(ref, left, claims);
    const auto next = std::find_if(left.begin(), left.end(), [&](const entry& e) {
      return e.m.hidden_until == no_instant && e.m.attributes.group == m.attributes.group;
    });
    if (std::count(may.begin(), may.end(), m.place) == 0)
      wrong += "a message is taken that may not be\n";
    else if (!m.attributes.group.empty() && next->m.place != m.place)
      wrong += "a group gives another than its next\n";
    out.push_back(m.place);
    const auto at = std::find_if(left.begin(), left.end(), [&](const entry& e) { return e.m.place == m.place; });
    if (at == left.end()) break;
    limits_of_groups[ref].deliver(m.attributes.group);
    if (claims)
      at->m.hidden_until = real.now + duration{1}, at->m.claimed = true;
    else
      left.erase(at);
  }
  const bool bounded = what.bytes_max > 0 || what.below || rules.max_group_claimed.value_or(0) > 0 ||
                       what.fallback.claimed_max > 0 || rules.max_claimed.value_or(0) > 0;
  const std::uint64_t allowed = std::min<std::uint64_t>(what.limit, rate_allows(ref, real.now));
  if (real.items.size() < allowed && !bounded && !takeable(ref, left, claims).empty())
    wrong += "a take leaves something that it could have had\n";
  limits_of_groups[ref] = limits_before;
  return out;
}

/// What the machine does after the commands of an entry, in queues as small as these.
void queue_model_state::end_regrouping() {
  for (const auto& [ref, waits] : regrouping)
    if (const auto at = queues.find(ref); at != queues.end() && rules_of(ref).grouping() != group_mode::none)
      for (auto& e : at->second) e.m.attributes.priority = 0;
  regrouping.clear();
}

errc queue_model_state::regroup(const queue_ref& ref, const queue_rules& was, const queue_rules& next, bool carry_out) {
  if (!next.fit_together()) return errc::invalid_settings;
  const auto before = was.max_group_claimed.value_or(0), now = next.max_group_claimed.value_or(0);
  const bool same = next.groups == was.groups && next.max_group_claimed == was.max_group_claimed;
  if (!same && (version < 3 || regrouping.contains(ref))) return errc::busy;
  const bool other = next.grouping() != was.grouping();
  const bool raised = next.grouping() == group_mode::fair && before > 0 && (now == 0 || now > before);
  const auto* list = of(ref);
  if (carry_out && list != nullptr && !list->empty() && (other || raised)) regrouping[ref] = other;
  return errc::ok;
}

} // namespace burrow::test
