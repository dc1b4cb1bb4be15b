#include "cluster/backup/tenant_restore.hpp"

#include "cluster/backup/tenant_copy.hpp"
#include "cluster/base/limits.hpp"

#include <algorithm>
#include <map>

namespace burrow::backup {
namespace {

constexpr duration resend_pause{250};
/// Enough for an election, and for a hold that a dead coordinator left behind.
constexpr int sends_max = 120;

errc problem_in(const result<queue::reply>& reply) {
  if (!reply) return reply.code();
  if (const auto* const configured = std::get_if<queue::settings_reply>(&*reply)) return configured->problem;
  if (const auto* const subscribed = std::get_if<queue::subscription_reply>(&*reply)) return subscribed->problem;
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

  result<void> configure(const queue_ref& original, queue::settings settings) {
    if (const auto planned = subscriptions_.find(original.queue); planned != subscriptions_.end())
      return subscribe(planned->second, std::move(settings));
    if (auto& rule = settings.rules.dead_letter) rule->shard = shard_of(rule->queue);
    queue::configure command;
    command.to.named = 2 * queue::bit_of(queue::setting::max_group_claimed) - 1; // all of them
    command.to.values = std::move(settings);
    return send({shard_of(original.queue), {{options_.as, original.queue}, {}, std::move(command)}});
  }

  result<void> add(queue::moved_message message, bool is_due_to_move, std::string body) {
    const bool has_queue = rename_delivery_queue(message.to.queue);
    const auto shard = shard_of(message.to.queue);
    // An expired message uses up its number too, so that a later run numbers all others the same.
    message.number = {options_.life, ++last_number_};
    progress_.done += body.size();
    if (!has_queue || !adjust_expiry(message, is_due_to_move)) {
      ++counts.expired;
      return {};
    }
    if (shard != batch_shard_ || batch_.items.size() == limits::move_batch_messages_max ||
        batch_bytes_ + body.size() > limits::move_batch_bytes_max)
      if (auto sent = flush(); !sent) return sent;
    message.to.tenant = options_.as;
    message.needs_queue = false;
    if (auto& origin = message.what.dead_letter) {
      rename_delivery_queue(origin->queue);
      origin->shard = shard_of(origin->queue);
    }
    message.what.body.n = static_cast<std::uint32_t>(bodies_.size());
    batch_shard_ = shard;
    batch_bytes_ += body.size();
    batch_.items.push_back(std::move(message));
    bodies_.emplace_back(std::move(body));
    ++counts.messages;
    return {};
  }

  result<void> flush() {
    if (batch_.items.empty()) return {};
    batch_.done_below = batch_.items.front().number;
    progress_.transferred += std::exchange(batch_bytes_, 0);
    if (auto sent = send({batch_shard_, {{}, {}, std::exchange(batch_, {})}, std::exchange(bodies_, {})}); !sent)
      return sent;
    return cluster_.report(progress_);
  }

  tenant_restore_counts counts;

 private:
  struct planned_subscription {
    std::string source;
    queue::subscribe command;
    bool has_expired = false;
    [[nodiscard]] std::string delivery_queue() const { return queue::delivery_queue_name(source, command.id); }
  };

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

  /// Returns false if the message has expired and is left out.
  bool adjust_expiry(queue::moved_message& moved, bool is_due_to_move) {
    auto& message = moved.what;
    const auto now = cluster_.now();
    if (options_.restarts_ttl) moved.keeps_ttl_start = false;
    if (moved.ttl || message.expires == no_instant) return true; // with `ttl`, its queue sets the expiry
    if (options_.restarts_ttl) {
      message.expires = now + (message.expires - message.ttl_start());
      message.ttl_restarted = now;
    }
    return is_due_to_move || !message.is_gone(now);
  }

  static error refusal(shard_id shard, errc problem) {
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
  shard_id routed_shard_, batch_shard_;
  queue::arrive batch_;
  std::vector<shared_bytes> bodies_;
  std::size_t batch_bytes_ = 0;
};

} // namespace

result<tenant_restore_counts> restore_tenant(cluster_access& cluster, target& from, const manifest& backup,
                                             store& scratch, const tenant_restore_options& options) {
  job_progress progress;
  tenant_copy copy(scratch, options.tenant, placement::shards_of(options.tenant, backup.routing));
  const auto loaded = copy.load(from, backup, [&](std::uint64_t bytes) {
    progress.transferred += bytes;
    progress.total = copy.body_bytes();
    return cluster.report(progress);
  });
  if (!loaded) return loaded.error();
  if (copy.queues() == 0)
    return error{errc::config_invalid,
                 "backup " + backup.id + " has no queue of this tenant; burrow restore --dry-run lists its tenants"};
  tenant_sender sender(cluster, options, progress);
  sender.counts.queues = copy.queues();
  for (const auto& one : copy.subscriptions()) sender.plan_subscription(one);
  tenant_copy::visitor each;
  each.settings = [&](const queue_ref& name, queue::settings values) {
    return sender.configure(name, std::move(values));
  };
  each.message = [&](queue::moved_message message, bool is_due_to_move, std::string body) {
    return sender.add(std::move(message), is_due_to_move, std::move(body));
  };
  if (auto visited = copy.visit(each); !visited) return visited.error();
  if (auto sent = sender.flush(); !sent) return sent.error();
  return sender.counts;
}

} // namespace burrow::backup
