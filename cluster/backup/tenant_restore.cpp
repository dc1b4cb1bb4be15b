#include "cluster/backup/tenant_restore.hpp"

#include "cluster/backup/present_messages.hpp"
#include "cluster/backup/restored_queues.hpp"
#include "cluster/backup/shard_requests.hpp"
#include "cluster/backup/tenant_copy.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/queue/ttl_restart.hpp"

#include <algorithm>
#include <set>

namespace burrow::backup {
namespace {

/// Of the batches that are being filled for all shards.
constexpr std::size_t pending_bytes_max = 16 * limits::move_batch_bytes_max;
/// A report keeps the lease while messages are only examined.
constexpr std::uint64_t messages_per_report = 1024;

bool was_present(const restore_plan& plan, std::uint64_t number) {
  const auto range = std::ranges::lower_bound(plan.present, number, {}, &restore_plan::number_range::last);
  return range != plan.present.end() && range->first <= number;
}

void add_present(restore_plan& plan, std::uint64_t number) {
  if (!plan.present.empty() && plan.present.back().last + 1 == number)
    plan.present.back().last = number;
  else
    plan.present.push_back({number, number});
}

class running_restore {
 public:
  running_restore(restore_access& cluster, store& scratch, const tenant_restore_options& options)
      : cluster_(cluster)
      , options_(options)
      , counts_{.damage = {options.accepts_loss}}
      , copy_(scratch, {options.tenant, options.queue}, counts_.damage)
      , queues_(cluster, options)
      , present_(cluster, scratch, {options.as, options.as_queue}, options.routing) {}

  result<tenant_restore_counts> run(target& from, const manifest& backup) {
    BURROW_ASSERT(options_.queue.empty() == options_.as_queue.empty() && (is_one_queue() || !options_.is_dry_run));
    // This comes first, because a message that workers consume while the backup is read would seem to be missing.
    auto done = is_one_queue() ? present_.read_queue() : result<void>{};
    if (done) done = load(from, backup);
    if (done) done = is_one_queue() ? prepare_queue() : prepare_tenant();
    if (done) done = make_plan();
    if (done) done = for_each_message(&running_restore::restore_message);
    if (done) done = flush();
    if (!done) return done.error();
    return std::move(counts_);
  }

 private:
  struct routed_message {
    staged_message staged;
    std::uint64_t number = 0;
    std::string queue{}; ///< in the running cluster, like `shard`
    shard_id shard{};
    bool has_queue = true; ///< false if its subscription has expired
  };
  struct pending_batch {
    queue::arrive arrival;
    std::vector<shared_bytes> bodies;
    std::size_t bytes = 0;
  };

  [[nodiscard]] bool is_one_queue() const { return !options_.queue.empty(); }

  result<void> load(target& from, const manifest& backup) {
    auto loaded = copy_.load(from, backup, [&](std::uint64_t bytes) {
      progress_.transferred += bytes;
      progress_.total = copy_.body_bytes();
      return cluster_.report(progress_);
    });
    counts_.queues = copy_.queues();
    if (!loaded || counts_.queues > 0) return loaded;
    const auto& damage = counts_.damage;
    const std::string wanted = is_one_queue() ? "message or setting of this queue" : "queue of this tenant";
    if (!damage.shards.empty())
      return error{errc::corrupt, "no " + wanted + " is left in the backup: " + damage.objects.front()};
    return error{errc::config_invalid, "backup " + backup.id + " has no " + wanted +
                                           (is_one_queue() ? "; check the name, or choose an earlier backup with --id"
                                                           : "; burrow restore --dry-run lists its tenants")};
  }

  result<void> prepare_tenant() {
    for (const auto& one : copy_.subscriptions()) queues_.plan_subscription(one);
    // Before the settings, which may have become stricter since a schedule was stored.
    auto added = copy_.for_each_schedule([&](queue::schedule item) { return queues_.add_schedule(std::move(item)); });
    if (!added) return added;
    return copy_.for_each_settings([&](const queue_ref& name, queue::settings values) {
      return queues_.configure(name.queue, std::move(values), copy_.partitions_of(name.queue));
    });
  }

  result<void> prepare_queue() {
    const auto& name = options_.as_queue;
    const auto original = copy_.partitions_of(options_.queue);
    const auto current = queues_.read_layout(name, original);
    if (!current) return current.error();
    const bool has_settings = current->revision != 0;
    if (!has_settings && queue::looks_like_delivery_queue(name) && copy_.has_delivery_queue())
      return error{errc::config_invalid, "the subscription of this delivery queue does not exist; restore its "
                                         "messages into another queue with --as"};
    if (current->value.rules.is_topic() && name != options_.queue)
      return error{errc::config_invalid, "a topic stores no messages; restore them into an ordinary queue with --as"};
    if (current->layout.is_partitioned() && !options_.is_dry_run)
      if (auto sent = queues_.send_copies(name, current->value, current->layout); !sent) return sent;
    std::set<std::string> dead_letter_queues;
    // The operator may be restoring that queue's messages into their origin.
    if (auto rejected = queue::default_dead_letter_queue(name); !rejected.empty() && rejected != options_.queue)
      dead_letter_queues.insert(std::move(rejected));
    if (const auto& rule = current->value.rules.dead_letter) dead_letter_queues.insert(rule->queue);
    bool is_missing_topic = false;
    auto done = copy_.for_each_settings([&](const queue_ref&, queue::settings values) {
      is_missing_topic = values.rules.is_topic() && !has_settings && name == options_.queue;
      if (const auto& rule = values.rules.dead_letter) {
        dead_letter_queues.insert(rule->queue);
        counts_.drops_dead_letter_rule = !has_settings && rule->queue == name;
      }
      return has_settings || options_.is_dry_run ? result<void>{}
                                                 : queues_.configure(name, std::move(values), original);
    });
    if (done) done = is_missing_topic ? restore_subscriptions() : find_missing_subscriptions();
    if (done) done = find_missing_schedules();
    for (const auto& one : dead_letter_queues)
      if (done) done = present_.read_dead_letters(one);
    return done ? present_.read_queue() : done;
  }

  /// Without them, the topic would accept messages and deliver none.
  result<void> restore_subscriptions() {
    counts_.paused_subscriptions = copy_.subscriptions().size();
    if (options_.is_dry_run) return {};
    for (const auto& one : copy_.subscriptions()) queues_.plan_subscription(one);
    return copy_.for_each_delivery_settings([&](const queue_ref& name, queue::settings values) {
      return queues_.configure(name.queue, std::move(values), {});
    });
  }

  result<void> find_missing_subscriptions() {
    if (copy_.subscriptions().empty()) return {};
    const queue_ref source{options_.as, options_.as_queue};
    const auto current = read_from<queue::subscriptions_answer>(cluster_, placement::shard_of(source, options_.routing),
                                                                {source, queue::list_subscriptions{}});
    if (!current) return current.error();
    for (const auto& one : copy_.subscriptions()) {
      const auto& wanted = one.record.options;
      const auto has_same_target = [&](const queue::subscription_view& view) {
        return view.record.options.url == wanted.url && view.record.options.queue == wanted.queue;
      };
      // A URL can contain a token.
      if (std::ranges::none_of(current->items, has_same_target))
        counts_.missing_subscriptions.push_back(wanted.url.empty() ? "queue " + wanted.queue
                                                                   : "webhook " + one.record.id);
    }
    return {};
  }

  result<void> find_missing_schedules() {
    const queue_ref name{options_.as, options_.as_queue};
    return copy_.for_each_schedule([&](const queue::schedule& item) -> result<void> {
      const auto current = read_from<queue::schedules_answer>(cluster_, placement::shard_of(name, options_.routing),
                                                              {name, queue::list_schedules{.name = item.name}});
      if (!current) return current.error();
      if (current->items.empty()) counts_.missing_schedules.push_back(item.name);
      return cluster_.report(progress_);
    });
  }

  /// Every message has a number, even one that is left out, so that each run numbers all others the same.
  result<void> for_each_message(result<void> (running_restore::*visit)(routed_message&)) {
    std::uint64_t last_number = 0;
    return copy_.for_each_message([&](staged_message staged) {
      routed_message message{std::move(staged), ++last_number};
      const auto& moved = message.staged.moved;
      message.queue = is_one_queue() ? options_.as_queue : moved.to.queue;
      message.has_queue = queues_.rename_delivery_queue(message.queue);
      message.shard = queues_.shard_for(message.queue, moved.what, message.staged.partition);
      auto done = (this->*visit)(message);
      return done && last_number % messages_per_report == 0 ? cluster_.report(progress_) : done;
    });
  }

  [[nodiscard]] bool was_delivered(const routed_message& message) const {
    const auto highest = options_.delivered.find(message.shard);
    return highest != options_.delivered.end() && message.number <= highest->second;
  }

  result<void> make_plan() {
    if (auto done = for_each_message(&running_restore::plan_message); !done) return done;
    plan_.placement = placement_;
    plan_.is_truncated = options_.earlier_plan.is_truncated;
    if (options_.earlier_plan.placement.value_or(placement_) != placement_)
      return error{errc::config_invalid,
                   "the interrupted restore cannot continue, because the partitions of a queue or the readable part "
                   "of the backup have changed; --start-over restores everything again"};
    return options_.before_sending && !options_.is_dry_run ? options_.before_sending(plan_) : result<void>{};
  }

  result<void> plan_message(routed_message& message) {
    placement_ = placement_ + hash_of(std::to_string(message.number), std::to_string(message.shard.value));
    if (!is_one_queue()) return {};
    const auto& stored = message.staged.moved.what;
    if (stored.dead_letter)
      if (auto done = read_origin(stored.dead_letter->queue); !done) return done;
    result<bool> is_present = was_present(options_.earlier_plan, message.number);
    if (!*is_present && !was_delivered(message)) is_present = present_.contains(stored, message.shard);
    if (!is_present) return is_present.error();
    if (*is_present) add_present(plan_, message.number);
    return {};
  }

  result<void> read_origin(const std::string& origin) {
    if (origin == options_.as_queue || !origins_.insert(origin).second) return {};
    if (const auto found = queues_.read_layout(origin, copy_.partitions_of(origin)); !found) return found.error();
    // Under another name, the operator wants a copy of the dead letters wherever the originals are.
    return options_.queue == options_.as_queue ? present_.read_origin(origin) : result<void>{};
  }

  result<void> restore_message(routed_message& message) {
    auto& moved = message.staged.moved;
    progress_.done += moved.what.body.size;
    if (was_present(plan_, message.number)) {
      ++counts_.present;
      return {};
    }
    auto read = copy_.read_body(message.staged);
    if (!read) return read.error();
    auto& body = *read;
    if (!body) return {};
    const auto now = cluster_.now();
    if (options_.restarts_ttl) queue::renew_ttl(moved, now);
    // With `ttl`, its queue sets the expiry.
    if (!message.has_queue || (!moved.ttl && !message.staged.is_due_to_move && moved.what.is_gone(now))) {
      ++counts_.expired;
      return {};
    }
    ++counts_.messages;
    counts_.restored_earlier += was_delivered(message) ? 1 : 0;
    if (was_delivered(message) || options_.is_dry_run) return {};
    moved.number = {options_.life, message.number};
    moved.to = {options_.as, std::move(message.queue)};
    moved.needs_queue = false;
    moved.route = {}; // it was chosen by a layout of the old cluster
    auto& origin = moved.what.dead_letter;
    if (origin && origin->queue == options_.as_queue && options_.queue != options_.as_queue) origin.reset();
    queues_.place_origin(moved.what);
    return add_to_batch(message.shard, std::move(moved), std::move(*body));
  }

  result<void> add_to_batch(shard_id shard, queue::moved_message moved, std::string body) {
    if (pending_bytes_ > pending_bytes_max)
      if (auto sent = flush(); !sent) return sent;
    auto& batch = batches_[shard];
    if (batch.arrival.items.size() == limits::move_batch_messages_max ||
        batch.bytes + body.size() > limits::move_batch_bytes_max)
      if (auto sent = send_batch(shard, batch); !sent) return sent;
    moved.what.body.n = static_cast<std::uint32_t>(batch.bodies.size());
    batch.bytes += body.size();
    pending_bytes_ += body.size();
    batch.arrival.items.push_back(std::move(moved));
    batch.bodies.emplace_back(std::move(body));
    return {};
  }

  result<void> flush() {
    for (auto& entry : batches_)
      if (auto sent = send_batch(entry.first, entry.second); !sent) return sent;
    return {};
  }

  result<void> send_batch(shard_id shard, pending_batch& pending) {
    if (pending.arrival.items.empty()) return {};
    auto batch = std::exchange(pending, pending_batch());
    batch.arrival.done_below = batch.arrival.items.front().number;
    pending_bytes_ -= batch.bytes;
    progress_.transferred += batch.bytes;
    const auto sent = send_command(cluster_, {shard, {{}, {}, std::move(batch.arrival)}, std::move(batch.bodies)});
    return sent ? cluster_.report(progress_) : sent;
  }

  restore_access& cluster_;
  const tenant_restore_options& options_;
  job_progress progress_;
  tenant_restore_counts counts_;
  tenant_copy copy_;
  restored_queues queues_;
  present_messages present_;
  std::set<std::string> origins_; ///< the queues from which the dead letters so far came
  hash128 placement_;
  restore_plan plan_;
  std::map<shard_id, pending_batch> batches_;
  std::size_t pending_bytes_ = 0;
};

} // namespace

result<tenant_restore_counts> restore_tenant(restore_access& cluster, target& from, const manifest& backup,
                                             store& scratch, const tenant_restore_options& options) {
  return running_restore(cluster, scratch, options).run(from, backup);
}

} // namespace burrow::backup
