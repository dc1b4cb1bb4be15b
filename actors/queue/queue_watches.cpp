// The queue actor of a partition. Long polls on a partitioned queue wait at their dispatcher, which keeps a watch here:
// a look that is held until something may be takeable. A wrong "maybe" costs one empty take, and a missed one delays a
// message, so every doubt counts as "maybe".
#include "actors/queue/queue_shell.hpp"

#include <algorithm>
#include <iterator>

namespace burrow {

void queue_shell::note_partition_request(const operation& what) {
  partitioned_ = true;
  const bool wants_messages = std::holds_alternative<queue::take>(what.what) && !is_claim_note(what);
  if (what.from_zone.empty() && wants_messages) watch_rule_.local_demand(now());
}

void queue_shell::on_look_request(key k, const queue::look_answer& a) {
  auto& r = at(k);
  // The rule is about takeable messages only.
  const bool matches_other = a.remembered || (a.maybe && std::get<queue::look>(r.what->what).match_hidden);
  if (!can_wait(*r.what) || matches_other) return finish(k, operation_result{a, {}, 0});
  partitioned_ = true;
  const auto notices_seen = r.notices_seen;
  hold(k);
  plan_look(a);
  note_takeable(a.maybe, notices_seen);
}

void queue_shell::note_takeable(bool takeable, std::uint64_t notices_seen) {
  if (!takeable) watch_rule_.emptied();
  // A notice may overtake a result that is older.
  if (takeable || notices_seen != notices_) watch_rule_.takeable(now());
  answer_watches();
}

void queue_shell::note_take(const queue_request& r, const queue::take_reply& reply) {
  if (reply.visible_left && !takeable_) return; // it matched nothing, which says nothing about other takes
  note_takeable(takeable_, r.notices_seen);
  // No notice comes when a message expires that holds back its group.
  if (!watches_.empty() && !look_at_) look_again_at(no_instant);
}

void queue_shell::answer_watches() {
  watches_due_.reset();
  const auto time = now();
  for (const bool own_zone : {true, false}) {
    const auto due = watch_rule_.due(own_zone);
    for (auto next = watches_.begin(); due && next != watches_.end();) {
      if (at(*next).what->from_zone.empty() != own_zone) {
        ++next;
        continue;
      }
      if (*due > time) {
        watches_due_ = due;
        break;
      }
      if (own_zone) watch_rule_.local_demand(time);
      finish(*next, operation_result{queue::look_answer{true, true, no_instant}, {}, 0});
      next = watches_.erase(next);
    }
  }
}

/// A held request is answered without the machine when its time runs out, so it must not outlive its revision.
void queue_shell::on_configured(const queue::settings_reply& reply) {
  const auto& layout = reply.layout;
  if (reply.problem != errc::ok || layout.revision == 0) return;
  ++notices_; // for the requests whose look is under way
  takeable_ = false;
  std::vector<key> outdated;
  for (const auto* const held : {&takers_, &readers_, &watches_}) {
    std::ranges::copy_if(*held, std::back_inserter(outdated), [&](key k) {
      const auto revision = at(k).what->layout_revision;
      return revision != layout.revision && (revision != 0 || !layout.is_tombstone());
    });
  }
  for (const auto k : outdated) {
    for (auto* const held : {&takers_, &readers_, &watches_}) held->erase(k);
  }
  for (const auto k : outdated) begin(k);
}

} // namespace burrow
