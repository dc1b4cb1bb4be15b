#include "cluster/queue/commands/arrivals/entry.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/size_limits.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"
#include "cluster/queue/commands/subscriptions/delayed_copies.hpp"
#include "cluster/queue/commands/subscriptions/originals.hpp"
#include "cluster/queue/commands/subscriptions/upkeep.hpp"
#include "cluster/queue/commands/takes/attempts.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/commands/topics/publish.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/types/retention.hpp"
#include "cluster/queue/types/stored_size.hpp"

#include <algorithm>
#include <vector>

namespace burrow::queue {
namespace {

/// One message on its way in. The steps of run() keep their order, which decides the error of a refused insert.
class queue_entry {
 public:
  queue_entry(work& txn, queue_state& queue, arrival& in, arrival_outcome& out)
      : txn_(txn)
      , queue_(queue)
      , in_(in)
      , out_(out) {}

  errc run() {
    if (const errc problem = in_.request != nullptr ? admit_request(*in_.request) : errc::ok; problem != errc::ok)
      return problem;
    const bool has_limits = queue_.record.has_settings() && audience() == nullptr;
    if (const errc problem = has_limits ? make_room() : errc::ok; problem != errc::ok) return problem;
    std::uint8_t& priority = in_.item.attributes.priority;
    if (lowers_priority()) priority = std::min(priority, rules().priority_max());
    apply_delay();
    if (const topic_audience* const listed = audience()) {
      publish(txn_, queue_, recipients_, listed->subscriptions.size() + listed->omitted, in_.item);
      out_.stored.emplace().item() = std::move(in_.item);
      return errc::ok;
    }
    apply_ttl();
    if (repeats_waiting_parent()) return renew_waiting_parent();
    const bool was_shared = in_.item.body.shared;
    if (in_.request == nullptr && obeys(arrival_rule::arrival_subscriptions)) {
      delivery_queues_ = open_arrival_queues(txn_, queue_);
      in_.item.body.shared = was_shared || !delivery_queues_.empty();
    }
    const bool is_republished = in_.item.notes.republished = reports_failure();
    if (const errc problem = store(); problem != errc::ok) return problem;
    ++queue_.did.inserted;
    if (is_republished) note_republished(queue_);
    if (queue_.record.fanout.is_delivery) schedule_trim(txn_, queue_);
    if (delivery_queues_.empty() || !txn_.ok()) return errc::ok;
    if (in_.request != nullptr)
      make_copies(txn_, delivery_queues_, out_.stored.value().item());
    else
      copy_arrival(txn_, delivery_queues_, out_.stored.value().item(), was_shared);
    return errc::ok;
  }

 private:
  [[nodiscard]] const queue_rules& rules() const { return queue_.record.rules; }
  [[nodiscard]] bool obeys(arrival_rule rule) const {
    return applies(rule, in_.kind) && (in_.kind == arrival_kind::insert || txn_.version() >= version_arrivals);
  }
  /// Null unless this is an insert into a topic. check_audience() has accepted it.
  [[nodiscard]] const topic_audience* audience() const {
    if (in_.request == nullptr) return nullptr;
    const auto& listed = in_.request->command.audience;
    return listed ? &*listed : nullptr;
  }
  /// The message that this one replaces, or null.
  [[nodiscard]] const held* previous() const { return out_.stored ? &*out_.stored : nullptr; }
  /// Whether it replaces a message that stays with its worker. One that waits to move has none.
  [[nodiscard]] bool waits_for_claim() const {
    const held* const old = previous();
    if (old == nullptr || !old->item().claimed || old->item().hidden_until <= txn_.now() || old->now.lined)
      return false;
    const insert& command = in_.request->command;
    if (command.waits_for_claim) return true;
    // A worker without a receipt would delete the new body unprocessed.
    return command.waits_for_receipt && txn_.version() >= version_0_10 && !old->item().notes.lacks_receipt &&
           old->item().attributes.group == in_.request->item.attributes.group;
  }
  [[nodiscard]] bool backs_off_with_parts(const message& job) const {
    return job.parent && job.parent->state == parent_state::resumed && !job.claimed && job.hidden_until > txn_.now();
  }
  /// Whether it only sends a job again that waits for its parts. A replacement would cancel them all, which is what
  /// `if_claimed` and a delay ask for.
  [[nodiscard]] bool repeats_waiting_parent() const {
    const held* const old = previous();
    if (old == nullptr || !in_.request->command.waits_for_receipt) return false;
    if (!old->item().waits_for_parts() && !backs_off_with_parts(old->item())) return false;
    const insert_item& item = in_.request->item;
    if (item.due || item.hide.value_or(duration{0}) != duration{0}) return false;
    const message_attributes &sent = in_.item.attributes, &stored = old->item().attributes;
    return item.body_hash == old->item().body.hash && sent.content_type == stored.content_type &&
           sent.meta == stored.meta && sent.group == stored.group && sent.priority == stored.priority;
  }
  [[nodiscard]] bool lowers_priority() const {
    if (!obeys(arrival_rule::priorities) || audience() != nullptr) return false;
    return !rules().accepts_any_priority() || txn_.version() < version_0_10;
  }

  /// Whether a worker sends it in place of a job that has failed.
  [[nodiscard]] bool reports_failure() const {
    const auto& meta = in_.item.attributes.meta;
    return in_.request != nullptr && !in_.item.dead_letter && txn_.version() >= version_0_9 &&
           std::ranges::any_of(meta, [](const auto& field) { return field.first == retry_error_meta; });
  }

  /// The rules that can refuse a message need a client to report to.
  errc admit_request(const insert_request& request) {
    const insert_item& item = request.item;
    const std::uint32_t body_max = rules().max_body.value_or(request.command.fallback.body_bytes_max);
    if (obeys(arrival_rule::message_limits) && body_max > 0 &&
        item.body_size - item.attributes.trailer_bytes > body_max)
      return errc::body_too_large;
    if (const topic_audience* const listed = audience()) {
      recipients_ = open_recipients(txn_, queue_, *listed, item);
    } else if (!queue_.record.fanout.subscribers.empty() && obeys(arrival_rule::subscriptions) &&
               !request.command.skips_copies) {
      delivery_queues_ = open_delivery_queues(txn_, queue_);
      in_.item.body.shared = !delivery_queues_.empty();
    }
    if (!txn_.spend(1 + delivery_queues_.size() + recipients_.size())) return errc::busy;
    if (!item.name.empty() && obeys(arrival_rule::replacement) && audience() == nullptr)
      out_.stored = find(txn_, queue_, item.name);
    if (!txn_.ok()) return errc::not_here;
    if (const errc problem = check(item.guard, out_.stored ? &out_.stored->item() : nullptr); problem != errc::ok)
      return problem;
    if (waits_for_claim() && previous()->item().attributes.group != item.attributes.group)
      return errc::invalid_parameter;
    if (const held* const old = previous(); old != nullptr && !replaced_copies_.find(txn_, queue_, old->item()))
      return txn_.ok() ? errc::busy : errc::not_here;
    if (const errc problem = obeys(arrival_rule::account_limits) ? check_account(request) : errc::ok;
        problem != errc::ok)
      return problem;
    return queue_.record.has_settings() && obeys(arrival_rule::message_limits) ? check_message(request) : errc::ok;
  }

  errc check_account(const insert_request& request) {
    const std::uint64_t copies = delivery_queues_.size(), others = queue_.record.messages() - (out_.stored ? 1 : 0);
    std::uint64_t size = txn_.version() >= version_counts_copies ? counted_bytes(request.item, copies, others)
                                                                 : request.item.body_size * (1 + copies);
    if (audience() != nullptr) size = published_bytes(queue_, request.item, recipients_.size());
    if (request.sequence != nullptr) {
      const errc problem = room_for(txn_, queue_, *request.sequence, request.command.bounds, size);
      if (problem != errc::ok) return problem;
    }
    const held* const old = previous();
    const std::uint64_t freed = old != nullptr ? std::uint64_t{old->item().body.size} + old->now.surcharge : 0;
    return admit(txn_, queue_, request.command.fallback, size, freed);
  }

  errc check_message(const insert_request& request) {
    const insert_item& item = request.item;
    if (item.ttl && rules().too_long(bounded_ttl(item.ttl, {}))) return errc::ttl_too_long;
    if (rules().durability == durability_level::memory && item.attributes.persistent.value_or(false))
      return errc::durability_unavailable;
    return check_body_fits(txn_, queue_.record, request.command.fallback, item.body_size);
  }

  /// Errors: queue_full, busy, not_here.
  errc make_room() {
    const bool drops = rules().overflow == overflow_rule::drop_oldest;
    if (!obeys(drops ? arrival_rule::drop_oldest : arrival_rule::reject)) return errc::ok;
    const std::uint64_t size = in_.item.body.size;
    if (in_.request == nullptr) {
      out_.dropped += drop_oldest_for_copy(txn_, queue_, size);
      return txn_.ok() ? errc::ok : errc::not_here;
    }
    const size_limits limits = size_limits_of(queue_.record, in_.request->command.fallback);
    const held* const old = previous();
    if (drops) return drop_oldest(txn_, queue_, limits, size, old != nullptr ? &old->item() : nullptr, out_.dropped);
    if (old == nullptr && queue_.record.messages() >= limits.messages) return errc::queue_full;
    const std::uint64_t freed = old != nullptr ? old->item().body.size : 0;
    return size > freed && queue_.record.bytes - freed + size > limits.bytes ? errc::queue_full : errc::ok;
  }

  void apply_delay() {
    if (!in_.fallback_delay || !obeys(arrival_rule::default_hide)) return;
    const auto own = rules().default_hide_s;
    const duration delay = own ? duration(std::chrono::seconds(*own)) : *in_.fallback_delay;
    const instant until = txn_.now() + bounded_hide(std::nullopt, delay);
    if (delay.count() <= 0 || until <= in_.item.hidden_until) return;
    in_.item.hidden_until = until;
    in_.item.due_date = no_instant;
  }

  /// Whether a default ttl starts at the end of the delay, so that it cannot expire the message before it is due.
  [[nodiscard]] bool starts_ttl_late(duration ttl) const {
    const instant due = in_.item.hidden_until;
    if (due == no_instant || txn_.version() < version_ttl_after_delay) return false;
    return in_.kind == arrival_kind::copy || (in_.kind == arrival_kind::insert && is_long_delay(due - txn_.now(), ttl));
  }

  void apply_ttl() {
    if (!in_.fallback_ttl) return;
    if (!delivery_queues_.empty() && in_.request != nullptr)
      in_.fallback_ttl = default_ttl_of_original(txn_, queue_, in_.request->command.fallback);
    message& item = in_.item;
    const duration ttl = retention_of(rules(), in_.fallback_ttl.value());
    if (!in_.keeps_ttl_start) item.ttl_restarted = txn_.now();
    if (starts_ttl_late(ttl)) item.ttl_restarted = item.hidden_until;
    item.expires = not_yet_due(expiry_under(item, ttl), txn_.now());
    if (txn_.version() < version_retention)
      item.ttl_restarted = no_instant;
    else if (item.ttl_from != ttl_source::presumed)
      item.ttl_from = ttl_source::queue;
  }

  /// It keeps its parts, but lives as long as the insert has promised.
  errc renew_waiting_parent() {
    not_stored(txn_, in_.request->item);
    out_.replaced = true;
    held& parent = out_.stored.value();
    parent.item().ttl_from = in_.item.ttl_from;
    parent.item().ttl_restarted = txn_.now();
    ++parent.item().revision;
    set_expiry(txn_, queue_, parent, in_.item.expires);
    save(txn_, queue_, parent);
    return errc::ok;
  }

  errc store() {
    out_.replaced = out_.stored.has_value();
    if (out_.stored) {
      out_.leaves_copies = replaced_copies_.has_others();
      replaced_copies_.cancel(txn_);
      if (waits_for_claim()) in_.item.rerun_at = std::max(in_.item.hidden_until, txn_.now());
      if (!delivery_queues_.empty()) note_next_copies(txn_, in_.item);
      replace_message(txn_, queue_, *out_.stored, std::move(in_.item));
      return errc::ok;
    }
    if (!in_.keeps_id) return append(txn_, queue_, std::move(in_.item), out_.stored.emplace());
    append_moved(txn_, queue_, std::move(in_.item), out_.stored.emplace());
    return errc::ok;
  }

  work& txn_;
  queue_state& queue_;
  arrival& in_;
  arrival_outcome& out_;
  std::vector<queue_state*> delivery_queues_;
  std::vector<topic_recipient> recipients_;
  delayed_copies replaced_copies_;
};

} // namespace

errc enter_queue(work& txn, queue_state& queue, arrival& in, arrival_outcome& out) {
  BURROW_ASSERT((in.kind == arrival_kind::insert) == (in.request != nullptr));
  return queue_entry(txn, queue, in, out).run();
}

} // namespace burrow::queue
