#include "cluster/backup/tenant_restore.hpp"

#include "cluster/backup/tenant_copy.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/queue/types/copy_command.hpp"
#include "cluster/queue/types/item_key.hpp"

#include <algorithm>
#include <map>

namespace burrow::backup {
namespace {

constexpr duration resend_pause{250};
/// Enough for an election, and for a hold that a dead coordinator left behind.
constexpr int sends_max = 120;
/// Of the batches that are being filled for all shards.
constexpr std::size_t pending_bytes_max = 16 * limits::move_batch_bytes_max;

errc problem_in(const result<queue::reply>& reply) {
  if (!reply) return reply.code();
  if (const auto* const configured = std::get_if<queue::settings_reply>(&*reply)) return configured->problem;
  if (const auto* const subscribed = std::get_if<queue::subscription_reply>(&*reply)) return subscribed->problem;
  if (const auto* const mismatch = std::get_if<queue::layout_mismatch>(&*reply)) return mismatch->problem;
  const auto* const arrived = std::get_if<queue::arrive_reply>(&*reply);
  if (arrived == nullptr) return errc::busy;
  const auto failed = std::ranges::find_if(arrived->items, [](errc item) { return item != errc::ok; });
  return failed == arrived->items.end() ? errc::ok : *failed;
}

bool is_temporary(errc problem) {
  constexpr errc temporary[] = {errc::not_leader,      errc::busy,      errc::transferring,
                                errc::unknown_outcome, errc::timed_out, errc::draining};
  return std::ranges::find(temporary, problem) != std::end(temporary);
}

/// Shards for the partitions that `current` lacks: first those of the backup, which were spread over the nodes, and
/// then those that follow the home.
std::vector<shard_id> shards_to_add(const std::vector<shard_id>& current, const std::vector<shard_id>& original,
                                    std::size_t partitions, std::uint16_t shards) {
  std::vector<shard_id> added;
  const auto consider = [&](shard_id shard) {
    const bool is_used = std::ranges::count(current, shard) + std::ranges::count(added, shard) > 0;
    if (!is_used && shard.value <= shards && current.size() + added.size() < partitions) added.push_back(shard);
  };
  for (const auto shard : original) consider(shard);
  for (unsigned n = 0; n < shards; ++n)
    consider({static_cast<std::uint16_t>((current.front().value + n) % shards + 1)});
  return added;
}

class tenant_sender {
 public:
  tenant_sender(cluster_access& cluster, const tenant_restore_options& options, job_progress& progress)
      : cluster_(cluster)
      , options_(options)
      , progress_(progress) {}

  /// Under another tenant's name or another routing, a delivery queue needs a new id to lie beside its source.
  void plan_subscription(const queue::stored_subscription& original) {
    const queue_ref source{options_.as, original.source.queue};
    const auto id = placement::colocated_id(source, queue::delivery_queue_name(source.queue, {}),
                                            message_id::parse26(original.record.id).value(), options_.routing);
    const auto& record = original.record;
    const bool keeps_expiry = record.expires != no_instant && !options_.restarts_ttl;
    const duration ttl = keeps_expiry ? std::min(record.ttl, record.expires - cluster_.now()) : record.ttl;
    queue::subscribe command{.id = id.text26(),
                             .options = record.options,
                             .ttl = ttl,
                             .paused = true,
                             .confirmed = record.confirmed,
                             .secret = record.secret};
    command.options->shard = shard_of(record.options.url.empty() ? record.options.queue : record.options.dead_letter);
    command.fallback.ttl = std::chrono::seconds(original.fallback_ttl_s);
    subscriptions_[original.delivery_queue().queue] = {source.queue, std::move(command),
                                                       keeps_expiry && ttl <= duration{0}};
  }

  /// `shards` are those of the queue's partitions in the backup, if it had several.
  result<void> configure(const queue_ref& original, queue::settings settings, const std::vector<shard_id>& shards) {
    if (const auto planned = subscriptions_.find(original.queue); planned != subscriptions_.end())
      return subscribe(planned->second, std::move(settings));
    if (auto& rule = settings.rules.dead_letter) rule->shard = shard_of(rule->queue);
    queue::configure command;
    // All of them but `partitions`, because an existing queue cannot get fewer.
    command.to.named = queue::bit_of(queue::setting::partitions) - 1;
    command.to.values = std::move(settings);
    command.to.values.rules.partitions.reset();
    auto stored = configure_home(original.queue, command);
    if (!stored) return stored.error();
    if (stored->problem != errc::ok) return refusal(shard_of(original.queue), stored->problem);
    const auto wanted = std::min({shards.size(), options_.partitions_max, std::size_t{options_.routing.shards}});
    if (wanted > stored->layout.partitions()) {
      // If the existing queue has subscriptions, this is refused, and its one partition gets all messages.
      stored = configure_home(original.queue, growth(original.queue, stored->layout, shards, wanted));
      if (!stored) return stored.error();
    }
    if (!stored->layout.is_partitioned()) return {};
    layouts_[original.queue] = {stored->layout, std::clamp<std::size_t>(wanted, 1, stored->layout.partitions()),
                                shards};
    return send_copies(original.queue, stored->value, stored->layout);
  }

  /// A lost message uses up its number, like an expired one.
  void skip() { ++last_number_; }

  void enter_partition(std::size_t index) { partition_ = index; }

  result<void> add(queue::moved_message message, bool is_due_to_move, std::string body) {
    const bool has_queue = rename_delivery_queue(message.to.queue);
    const auto shard = shard_of(message.to.queue, message.what, partition_);
    // An expired message uses up its number too, so that a later run numbers all others the same.
    message.number = {options_.life, ++last_number_};
    progress_.done += body.size();
    if (!has_queue || !adjust_expiry(message, is_due_to_move)) {
      ++counts.expired;
      return {};
    }
    if (pending_bytes_ > pending_bytes_max)
      if (auto sent = flush(); !sent) return sent;
    auto& batch = batches_[shard];
    if (batch.arrival.items.size() == limits::move_batch_messages_max ||
        batch.bytes + body.size() > limits::move_batch_bytes_max)
      if (auto sent = send_batch(shard, batch); !sent) return sent;
    message.to.tenant = options_.as;
    message.needs_queue = false;
    if (auto& origin = message.what.dead_letter) {
      rename_delivery_queue(origin->queue);
      origin->shard = shard_of(origin->queue, message.what, original_partition(origin->queue, origin->shard));
    }
    message.what.body.n = static_cast<std::uint32_t>(batch.bodies.size());
    batch.bytes += body.size();
    pending_bytes_ += body.size();
    batch.arrival.items.push_back(std::move(message));
    batch.bodies.emplace_back(std::move(body));
    ++counts.messages;
    return {};
  }

  result<void> flush() {
    for (auto& entry : batches_)
      if (auto sent = send_batch(entry.first, entry.second); !sent) return sent;
    return {};
  }

  tenant_restore_counts counts;

 private:
  struct planned_subscription {
    std::string source;
    queue::subscribe command;
    bool has_expired = false;
    [[nodiscard]] std::string delivery_queue() const { return queue::delivery_queue_name(source, command.id); }
  };

  struct pending_batch {
    queue::arrive arrival;
    std::vector<shared_bytes> bodies;
    std::size_t bytes = 0;
  };
  struct restored_layout {
    queue::layout layout;
    /// Messages without a key use this many partitions. A repeated restore must send each message to the same shard,
    /// even if the queue has grown meanwhile.
    std::size_t spread = 1;
    std::vector<shard_id> original; ///< the shards in the backup
  };

  result<void> send_batch(shard_id shard, pending_batch& pending) {
    if (pending.arrival.items.empty()) return {};
    auto batch = std::exchange(pending, pending_batch());
    batch.arrival.done_below = batch.arrival.items.front().number;
    pending_bytes_ -= batch.bytes;
    progress_.transferred += batch.bytes;
    if (auto sent = send({shard, {{}, {}, std::move(batch.arrival)}, std::move(batch.bodies)}); !sent) return sent;
    return cluster_.report(progress_);
  }

  /// The reply may be a refusal. If the queue is being deleted, that is completed first.
  result<queue::settings_reply> configure_home(const std::string& name, const queue::configure& change) {
    const shard_command command{shard_of(name), {{options_.as, name}, {}, change, queue::any_revision}};
    auto reply = exchange(command);
    if (const auto* const mismatch = reply ? std::get_if<queue::layout_mismatch>(&*reply) : nullptr;
        mismatch != nullptr && mismatch->current.ending) {
      if (auto ended = send_copies(name, {}, mismatch->current); !ended) return ended.error();
      reply = exchange(command);
    }
    if (!reply) return reply.error();
    if (const auto* const stored = std::get_if<queue::settings_reply>(&*reply)) return *stored;
    return refusal(command.shard, problem_in(reply));
  }

  queue::configure growth(const std::string& name, const queue::layout& current, const std::vector<shard_id>& original,
                          std::size_t partitions) {
    queue::configure command;
    command.action = queue::configure_action::merge;
    command.to.named = queue::bit_of(queue::setting::partitions);
    command.to.values.rules.partitions = static_cast<std::uint8_t>(partitions);
    const auto used = current.is_partitioned() ? current.shards : std::vector<shard_id>{shard_of(name)};
    command.new_shards = shards_to_add(used, original, partitions, options_.routing.shards);
    return command;
  }

  /// The home comes last, and only if the layout is ending.
  result<void> send_copies(const std::string& name, const queue::settings& value, const queue::layout& layout) {
    const queue::command copy{{options_.as, name}, {}, queue::copy_of(value, layout)};
    for (std::size_t i = 1; i < layout.shards.size(); ++i)
      if (auto sent = send({layout.shards[i], copy}); !sent) return sent;
    return layout.ending ? send({layout.shards.front(), copy}) : result<void>{};
  }

  result<void> subscribe(planned_subscription& planned, queue::settings settings) {
    if (planned.has_expired) return {};
    const auto shard = shard_of(planned.source);
    const queue_ref source{options_.as, planned.source};
    const auto created = exchange({shard, {source, {}, planned.command}});
    if (!created) return created.error();
    const errc problem = problem_in(created);
    // The account still has one with this target or id, or an earlier run created it. That one gets the backlog.
    if (problem == errc::subscription_exists || problem == errc::already_exists) {
      if (const auto& same = std::get<queue::subscription_reply>(*created).item) planned.command.id = same->record.id;
      const queue::subscribe pause{.action = queue::subscribe_action::change, .id = planned.command.id, .paused = true};
      if (auto sent = send({shard, {source, {}, pause}}); !sent) return sent;
    } else if (problem != errc::ok) {
      return refusal(shard, problem);
    }
    queue::configure command;
    command.action = queue::configure_action::merge;
    command.to.named = queue::bit_of(queue::setting::default_ttl) | queue::bit_of(queue::setting::max_claimed);
    command.to.values = std::move(settings);
    return send({shard, {{options_.as, planned.delivery_queue()}, {}, std::move(command)}});
  }

  /// Returns false if the name is that of a delivery queue whose subscription has expired.
  bool rename_delivery_queue(std::string& name) const {
    const auto planned = subscriptions_.find(name);
    if (planned == subscriptions_.end()) return true;
    name = planned->second.delivery_queue();
    return !planned->second.has_expired;
  }

  shard_id shard_of(const std::string& name) {
    if (name != routed_name_) routed_shard_ = placement::shard_of({options_.as, name}, options_.routing);
    routed_name_ = name;
    return routed_shard_;
  }

  [[nodiscard]] std::size_t original_partition(const std::string& name, shard_id shard) const {
    const auto found = layouts_.find(name);
    if (found == layouts_.end()) return 0;
    const auto& shards = found->second.original;
    const auto at = std::ranges::find(shards, shard);
    return at == shards.end() ? 0 : static_cast<std::size_t>(at - shards.begin());
  }

  /// A queue that had no settings in the backup gets its messages at its home, like dead letters. `partition` is
  /// where the message was in the backup.
  shard_id shard_of(const std::string& name, const queue::message& message, std::size_t partition) {
    const auto found = layouts_.find(name);
    if (found == layouts_.end()) return shard_of(name);
    const auto& layout = found->second.layout;
    const auto keyed = queue::keyed_partition(layout, message.attributes.group, message.name);
    return layout.shards[keyed.value_or(partition % found->second.spread)];
  }

  /// Returns false if the message has expired and is left out.
  bool adjust_expiry(queue::moved_message& moved, bool is_due_to_move) {
    auto& message = moved.what;
    const auto now = cluster_.now();
    const bool restarts_ttl = options_.restarts_ttl && message.ttl_start() <= now; // else it starts after a delay
    if (restarts_ttl) moved.keeps_ttl_start = false;
    if (moved.ttl || message.expires == no_instant) return true; // with `ttl`, its queue sets the expiry
    if (restarts_ttl) {
      message.expires = now + (message.expires - message.ttl_start());
      message.ttl_restarted = now;
    }
    return is_due_to_move || !message.is_gone(now);
  }

  static error refusal(shard_id shard, errc problem) {
    if (problem == errc::partitioned || problem == errc::invalid_settings)
      return {errc::unavailable, about(shard) +
                                     "an existing queue cannot take the backup's settings or subscriptions, "
                                     "for example because it has partitions; restore with --as into a new account"};
    return {errc::unavailable, about(shard) + "the restore was refused (" + std::string(to_string(problem)) +
                                   "); repeat the command to continue"};
  }

  /// Sends it until the shard gives a final reply, which may be a refusal.
  result<queue::reply> exchange(const shard_command& command) {
    errc problem = errc::ok;
    for (int sends = 0; sends < sends_max; ++sends) {
      auto reply = std::move(cluster_.propose({command}).front());
      problem = problem_in(reply);
      if (!is_temporary(problem)) {
        if (reply) return reply;
        break;
      }
      if (auto waited = cluster_.pause(resend_pause); !waited) return waited.error();
    }
    return refusal(command.shard, problem);
  }

  result<void> send(const shard_command& command) {
    const auto reply = exchange(command);
    if (!reply) return reply.error();
    const errc problem = problem_in(reply);
    return problem == errc::ok ? result<void>{} : refusal(command.shard, problem);
  }

  cluster_access& cluster_;
  const tenant_restore_options& options_;
  job_progress& progress_;
  std::map<std::string, planned_subscription> subscriptions_; ///< by the old name of the delivery queue
  std::uint64_t last_number_ = 0;
  std::string routed_name_; ///< routing sorts all shards, so the last result is kept
  shard_id routed_shard_;
  std::map<std::string, restored_layout> layouts_; ///< of the partitioned queues, in the running cluster
  std::size_t partition_ = 0;                      ///< of the backup, from which the current messages come
  std::map<shard_id, pending_batch> batches_;
  std::size_t pending_bytes_ = 0;
};

} // namespace

result<tenant_restore_counts> restore_tenant(cluster_access& cluster, target& from, const manifest& backup,
                                             store& scratch, const tenant_restore_options& options) {
  job_progress progress;
  damage_report damage{options.accepts_loss};
  tenant_copy copy(scratch, options.tenant, placement::shards_of(options.tenant, backup.routing), damage);
  const auto loaded = copy.load(from, backup, [&](std::uint64_t bytes) {
    progress.transferred += bytes;
    progress.total = copy.body_bytes();
    return cluster.report(progress);
  });
  if (!loaded) return loaded.error();
  if (copy.queues() == 0 && !damage.shards.empty())
    return error{errc::corrupt, "no queue of this tenant is left in the backup: " + damage.objects.front()};
  if (copy.queues() == 0)
    return error{errc::config_invalid,
                 "backup " + backup.id + " has no queue of this tenant; burrow restore --dry-run lists its tenants"};
  tenant_sender sender(cluster, options, progress);
  sender.counts.queues = copy.queues();
  for (const auto& one : copy.subscriptions()) sender.plan_subscription(one);
  tenant_copy::visitor each;
  each.settings = [&](const queue_ref& name, queue::settings values) {
    return sender.configure(name, std::move(values), copy.partitions_of(name.queue));
  };
  each.partition = [&](std::size_t index) { sender.enter_partition(index); };
  each.message = [&](queue::moved_message message, bool is_due_to_move, std::string body) {
    return sender.add(std::move(message), is_due_to_move, std::move(body));
  };
  each.lost = [&] { sender.skip(); };
  if (auto visited = copy.visit(each); !visited) return visited.error();
  if (auto sent = sender.flush(); !sent) return sent.error();
  sender.counts.damage = std::move(damage);
  return sender.counts;
}

} // namespace burrow::backup
