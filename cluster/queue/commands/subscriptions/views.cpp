#include "cluster/queue/commands/subscriptions/views.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/sweep.hpp"

namespace burrow::queue {

std::optional<stored_subscription> read_subscription(work& w, std::string_view key) {
  const auto bytes = w.state().get(key);
  if (!bytes) return std::nullopt;
  auto read = decode_subscription(key, *bytes);
  BURROW_ASSERT(read);
  return read;
}

std::vector<stored_subscription> read_subscriptions(work& w, const queue_state& source) {
  std::vector<stored_subscription> all;
  for (const auto& one : source.record.fanout.subscribers)
    if (auto read = read_subscription(w, key::subscription(source.ref, one.id.text26())))
      all.push_back(std::move(*read));
  return all;
}

delivery_health health_of(const queue_record& delivery) {
  const auto& target = delivery.fanout.target;
  if (delivery.rules.pause_take.value_or(false) && !delivery.fanout.health.is_gone) return {};
  if (!target || target->missing_since == no_instant) return delivery.fanout.health;
  return {.since = target->missing_since, .last = target->last_refused, .failures = delivery_health::failing_after};
}

subscription_view view_of(work& w, const stored_subscription& x) {
  const queue_record& r = w.open(x.delivery_queue()).record;
  subscription shown = x.record;
  if (const auto& target = r.fanout.target; target && target->missing_since != no_instant) {
    shown.last_attempt = {target->last_refused, 0,
                          target->skips_missing ? "the target queue does not exist, has no settings, or is a topic; "
                                                  "create it with CreateQueue or give it settings"
                                                : "the target queue was deleted through SQS, or is a topic; create it "
                                                  "with CreateQueue or give it settings"};
  }
  return {.source = x.source,
          .record = std::move(shown),
          .revision = r.settings_revision,
          .paused = r.rules.pause_take.value_or(false),
          .ordered = r.rules.grouping() == group_mode::fifo,
          .visible = r.visible,
          .delayed = r.delayed - r.retrying,
          .claimed = r.claimed + r.retrying + r.moves.moving,
          .rate = r.rules.rate.value_or(0),
          .rate_period_s = r.rules.rate_period_s.value_or(1),
          .health = health_of(r)};
}

subscriptions_answer list_of(work& w, const queue_state& source, const list_subscriptions& what) {
  subscriptions_answer out{.now = w.now()};
  if (source.record.rules.is_topic()) out.topic_revision = source.record.settings_revision;
  for (const auto& one : read_subscriptions(w, source)) {
    if (has_expired(one, w.now()) || (!what.id.empty() && what.id != one.record.id)) continue;
    queue_state& q = w.open(one.delivery_queue());
    if (w.ok()) work_off(w, q, w.budget());
    out.items.push_back(view_of(w, one));
  }
  return out;
}

subscriptions_answer list_of(work& w, const list_shard_subscriptions& what) {
  subscriptions_answer out{.now = w.now()};
  std::string from = key::subscription(what.after_source, what.after_id) + '\0';
  // Each entry deletes expired ones, so this passes few of them.
  for (bool complete = false; !complete && w.ok();) {
    const auto page = w.state().scan({.from = from,
                                      .to = key::family_end(key::subscription_family),
                                      .order = direction::ascending,
                                      .items_max = subscriptions_per_queue_max + 1});
    for (const auto& [key, bytes] : page.items) {
      from = key + '\0';
      const auto one = decode_subscription(key, bytes);
      BURROW_ASSERT(one);
      if (has_expired(*one, w.now())) continue;
      out.more = out.items.size() == subscriptions_per_queue_max;
      if (out.more) return out;
      out.items.push_back(view_of(w, *one));
    }
    complete = page.complete;
  }
  return out;
}

} // namespace burrow::queue
