#include "cluster/sim/checkers/job_lookups.hpp"

#include <algorithm>
#include <set>

namespace burrow::sim {

bool job_lookups::job::explains(const std::optional<queue::job_status>& found) const {
  if (!found) return may_be_trimmed || (!is_live && !ending);
  if (found->id != id) return false;
  if (!found->has_ended()) return is_live;
  return found->state == ending && found->result == result;
}

std::span<const job_lookups::job_version> job_lookups::job_history::from(moment start) const {
  const auto later = std::ranges::lower_bound(versions.begin() + 1, versions.end(), start, {}, &job_version::since);
  return {later - 1, versions.end()};
}

void job_lookups::partition::end(const queue::message& item, bool is_done, const std::string& result_text) {
  const auto state = is_done ? queue::job_state::done : queue::job_state::deleted;
  jobs[item.shown_id()].current = {.id = item.id, .ending = state, .result = result_text};
}

void job_lookups::ran(shard_id shard, const queue::command& command, const queue::reply& reply) {
  partition& here = queues_[command.queue][shard];
  if (const auto* const inserted = std::get_if<queue::insert_reply>(&reply)) {
    for (const auto& item : inserted->items)
      if (item.status == queue::insert_status::created && !inserted->replayed)
        here.jobs[item.name.empty() ? item.id.text26() : item.name].current = {.id = item.id, .is_live = true};
  } else if (const auto* const taken = std::get_if<queue::take_reply>(&reply)) {
    const auto& take = std::get<queue::take>(command.what);
    if (take.action != queue::take_action::remove) return;
    for (const auto& item : taken->items) here.end(item, !take.match_hidden);
  } else if (std::holds_alternative<queue::purge_reply>(reply)) {
    for (auto& [id, history] : here.jobs) history.current.is_live = false;
  } else if (const auto* const targets = std::get_if<queue::targets_reply>(&reply)) {
    const auto* const removal = std::get_if<queue::remove>(&command.what);
    const auto* const outcomes = std::get_if<queue::settle>(&command.what);
    for (std::size_t i = 0; i < targets->items.size(); ++i) {
      const auto& one = targets->items[i];
      if (!one.item) continue;
      if (removal != nullptr) here.end(*one.item, removal->targets[i].guard.receipt.has_value());
      if (outcomes != nullptr && one.state == queue::settled_state::deleted)
        here.end(*one.item, true, outcomes->targets[i].result);
      if (one.state == queue::settled_state::dead)
        here.jobs[one.item->shown_id()].current = {.id = one.item->id, .ending = queue::job_state::dead};
    }
  }
}

void job_lookups::applied(shard_id shard, const queue_ref& name, const state_reader& read, moment now) {
  partition& here = queues_[name][shard];
  const auto rules = std::get<queue::settings_answer>(read({name, queue::get_settings{}})).value.rules;
  const auto reach = std::get<queue::jobs_answer>(read({name, queue::get_jobs{}, queue::any_revision}));
  queue::list_messages all;
  all.match_hidden = true;
  all.limit = all.examine_max;
  const auto page = std::get<queue::messages_answer>(read({name, all, queue::any_revision}));
  std::set<std::string> listed;
  for (const auto& item : page.items) {
    const bool may_be_dead = item.claimed && rules.dead_letter && item.claims >= rules.dead_letter->max_claims;
    here.jobs[item.shown_id()].current = {.id = item.id,
                                          .is_live = true,
                                          .dies_at = may_be_dead ? item.hidden_until : no_instant,
                                          .may_be_trimmed = may_be_dead && !rules.keeps_endings()};
    listed.insert(item.shown_id());
  }
  for (auto& [id, history] : here.jobs) {
    job& state = history.current;
    if (state.is_live && !listed.contains(id)) state = {.id = state.id, .ending = queue::job_state::dead};
    // A purge first ends the claims that have run out, but only as far as its budget allows.
    const bool is_purged_last_attempt = !state.is_live && state.dies_at != no_instant;
    if (is_purged_last_attempt && state.dies_at <= reach.now) state.ending = queue::job_state::dead;
    if (!state.is_live && (!state.ending || !rules.keeps_endings())) state = {};
    if (state.ending && state.ended == no_instant) state.ended = reach.now;
    if (state.ending) state.may_be_trimmed = is_purged_last_attempt || state.ended <= reach.kept_since;
    if (state != history.versions.back().state) history.versions.push_back({now, state});
  }
}

bool job_lookups::is_explained(const queue_ref& name, const std::string& id,
                               const std::optional<queue::job_status>& found, moment started) const {
  const auto followed = queues_.find(name);
  if (followed == queues_.end()) return !found;
  const auto explains = [&](const job_version& version) { return version.state.explains(found); };
  // Another partition has nothing better: no live job, and no later ending.
  const auto yields = [&](const job_version& version) {
    const job& other = version.state;
    if (other.explains(std::nullopt)) return true;
    return found && (!found->has_ended() || (other.ending && other.ended <= found->ended));
  };
  bool has_source = !found;
  for (const auto& [shard, here] : followed->second) {
    const auto history = here.jobs.find(id);
    if (history == here.jobs.end()) continue;
    const auto versions = history->second.from(started);
    if (std::ranges::any_of(versions, explains))
      has_source = true;
    else if (std::ranges::none_of(versions, yields))
      return false;
  }
  return has_source;
}

std::string job_lookups::check(const queue_ref& name, const queue::get_jobs& request,
                               const queue::jobs_answer& response, moment started) const {
  if (response.items.size() != request.ids.size()) return "a lookup does not get one result per id";
  for (std::size_t i = 0; i < request.ids.size(); ++i) {
    const auto& found = response.items[i];
    if (is_explained(name, request.ids[i], found, started)) continue;
    const std::string state(found ? queue::name_of(found->state) : "unknown");
    return "job " + request.ids[i] + " of " + name.queue + " is wrongly reported as " + state;
  }
  return {};
}

} // namespace burrow::sim
