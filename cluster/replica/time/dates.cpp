#include "cluster/replica/time/dates.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

/// Has an overload for every reply and answer, so that a new one does not compile until it is handled.
class time_shift {
 public:
  explicit time_shift(duration by)
      : by_(by) {}

  void operator()(instant& time) const { time = shifted(time, by_); }
  template <class Item>
  void operator()(std::optional<Item>& item) const {
    if (item) all(*item);
  }
  template <class Item>
  void operator()(std::vector<Item>& items) const {
    for (Item& item : items) all(item);
  }

  void operator()(queue::message& item) const {
    all(item.created, item.expires, item.hidden_until, item.ttl_restarted, item.first_claimed, item.rerun_at);
    all(item.dead_letter, item.last_error, item.redriven.at, item.notes.holder, item.parent);
  }
  void operator()(queue::parent_link& link) const { all(link.progressed); }
  void operator()(queue::stalled_parent& parent) const { all(parent.link); }
  void operator()(queue::claim_holder& holder) const { all(holder.claimed, holder.heard, holder.started); }
  void
  operator()(queue::one_of<queue::dead_letter_origin, queue::job_error, queue::delivery_attempt> auto& event) const {
    all(event.at);
  }
  void operator()(queue::insert_item& item) const { all(item.due, item.origin, item.last_error); }
  void operator()(queue::insert_result& result) const { all(result.expires); }
  void operator()(queue::claim_view& claim) const { all(claim.renewed, claim.expires); }
  void operator()(queue::task_view& task) const { all(task.started, task.finished); }
  void operator()(queue::delivery_health& health) const { all(health.since, health.last); }
  /// The recent attempts have the sender's dates.
  void operator()(queue::subscription_view& view) const {
    queue::subscription& record = view.record;
    all(record.created, record.expires, record.previous_secret_expires, record.last_attempt, view.health);
  }
  void operator()(queue::queue_summary& summary) const {
    all(summary.oldest_created, summary.oldest_visible_since, summary.rate_due, summary.delivery);
    all(summary.endings.kept_since);
    all(summary.next_expiry.ttl_start, summary.next_expiry.expires, summary.discards.unexpected.last);
    for (auto& tally : summary.discards.by_reason) all(tally.last);
  }

  void operator()(queue::one_of<queue::take_reply, queue::targets_reply, queue::queues_answer,
                                queue::subscriptions_answer> auto& page) const {
    all(page.items, page.now);
  }
  void operator()(queue::one_of<queue::insert_reply, queue::tasks_answer, queue::purges_answer> auto& page) const {
    all(page.items);
  }
  void
  operator()(queue::one_of<queue::target_result, queue::subscription_reply, queue::task_answer> auto& found) const {
    all(found.item);
  }
  void operator()(queue::one_of<queue::task_reply, queue::purges_answer::item> auto& found) const { all(found.task); }
  void operator()(queue::messages_answer& page) const { all(page.items, page.now, page.claim); }
  void operator()(queue::message_answer& found) const {
    all(found.item, found.now, found.group.held_until, found.group.limited_until);
  }
  void operator()(queue::job_status& job) const {
    all(job.created, job.ended, job.due, job.first_claimed, job.last_error, job.parts);
  }
  void operator()(queue::jobs_answer& found) const { all(found.items, found.now, found.kept_since); }
  void operator()(queue::ending_position& position) const { all(position.ended); }
  void operator()(queue::listed_ending& ending) const { all(ending.position, ending.job); }
  void operator()(queue::endings_answer& page) const { all(page.items, page.next, page.kept_since); }
  void operator()(queue::listed_part& part) const { all(part.job); }
  void operator()(queue::parts_answer& page) const { all(page.items); }
  void operator()(queue::group_hold& hold) const { all(hold.until); }
  void operator()(queue::stats_answer& stats) const {
    all(stats.summary, stats.now, stats.groups.held.first_until, stats.groups.limited.first_until,
        stats.groups.backlog_since, stats.groups.first_holds, stats.groups.last_hold, stats.parts.stalled);
  }
  void operator()(queue::look_answer& peek) const { all(peek.next_visible); }
  /// The start of the parent identifies a part, so it must not change with a step.
  void operator()(queue::look_ahead_answer& next) const {
    if (!next.call || !next.call->change) return;
    auto* const start = std::get_if<queue::redrive>(&next.call->change->what);
    if (start != nullptr && start->plan && start->plan->part) start->plan->part->date_offset = by_;
  }
  /// These have no shard times, except for leaving messages, which their target converts.
  void operator()(
      queue::one_of<queue::purge_reply, queue::done_reply, queue::settings_reply, queue::arrive_reply,
                    queue::refused_reply, queue::layout_mismatch, queue::tenants_answer, queue::registry_answer,
                    queue::settings_answer, queue::names_answer, queue::schedules_answer, queue::due_schedules_answer,
                    queue::leaving_answer, queue::tallies_answer, queue::parents_answer> auto&) const {}

  template <class... Parts>
  void all(Parts&... parts) const {
    ((*this)(parts), ...);
  }

 private:
  duration by_;
};

/// Two shards do not notice a step at the same moment, so their dates can differ by all of it. Counting from the
/// sender's own time instead adds only the transit time to a ttl.
void convert_arrivals(queue::arrive& command, instant now, duration offset) {
  const auto sender = std::exchange(command.sender, std::nullopt);
  if (offset == duration{0} && !(sender && sender->has_offset)) return;
  for (auto& moved : command.items) {
    shift_times(moved, sender ? now - sender->now : -offset);
    queue::message& item = moved.what;
    if (item.due_date == no_instant || moved.delayed_until == no_instant) continue;
    const time_shift to_due_date(std::max(item.due_date - offset, now) - moved.delayed_until);
    if (item.ttl_restarted == moved.delayed_until) to_due_date.all(item.ttl_restarted, item.expires);
    to_due_date(moved.delayed_until);
  }
}

} // namespace

void shift_times(queue::moved_message& moved, duration by) { time_shift(by).all(moved.what, moved.delayed_until); }

void to_dates(queue::reply& reply, duration offset) {
  if (offset != duration{0}) std::visit(time_shift(offset), reply);
}

void to_dates(queue::answer& answer, duration offset) {
  if (offset != duration{0}) std::visit(time_shift(offset), answer);
}

void to_shard_time(queue::action& command, instant now, duration offset) {
  if (auto* const arrivals = std::get_if<queue::arrive>(&command)) return convert_arrivals(*arrivals, now, offset);
  if (offset == duration{0}) return;
  const time_shift convert(-offset);
  if (auto* const insert = std::get_if<queue::insert>(&command)) convert(insert->items);
  if (auto* const change = std::get_if<queue::change>(&command)) convert(change->due);
}

} // namespace burrow
