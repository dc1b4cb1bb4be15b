#include "cluster/backup/tenant_restore.hpp"

#include "cluster/backup/tenant_copy.hpp"
#include "cluster/base/limits.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

constexpr duration resend_pause{250};
/// Enough for an election, and for a hold that a dead coordinator left behind.
constexpr int sends_max = 120;

errc problem_in(const result<queue::reply>& reply) {
  if (!reply) return reply.code();
  if (const auto* const configured = std::get_if<queue::settings_reply>(&*reply)) return configured->problem;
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

  result<void> configure(const queue_ref& original, queue::settings settings) {
    if (auto& rule = settings.rules.dead_letter) rule->shard = shard_of(rule->queue);
    queue::configure command;
    command.to.named = 2 * queue::bit_of(queue::setting::max_group_claimed) - 1; // all of them
    command.to.values = std::move(settings);
    return send({shard_of(original.queue), {{options_.as, original.queue}, {}, std::move(command)}});
  }

  result<void> add(queue::moved_message message, bool is_due_to_move, std::string body) {
    const auto shard = shard_of(message.to.queue);
    // An expired message uses up its number too, so that a later run numbers all others the same.
    message.number = {options_.life, ++last_number_};
    progress_.done += body.size();
    if (!adjust_expiry(message, is_due_to_move)) {
      ++counts.expired;
      return {};
    }
    if (shard != batch_shard_ || batch_.items.size() == limits::move_batch_messages_max ||
        batch_bytes_ + body.size() > limits::move_batch_bytes_max)
      if (auto sent = flush(); !sent) return sent;
    message.to.tenant = options_.as;
    message.needs_queue = false;
    if (auto& origin = message.what.dead_letter) origin->shard = shard_of(origin->queue);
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

  result<void> send(const shard_command& command) {
    errc problem = errc::ok;
    for (int sends = 0; sends < sends_max; ++sends) {
      problem = problem_in(cluster_.propose({command}).front());
      if (problem == errc::ok) return {};
      if (!is_temporary(problem)) break;
      if (auto waited = cluster_.pause(resend_pause); !waited) return waited;
    }
    return error{errc::unavailable, about(command.shard) + "the restore was refused (" +
                                        std::string(to_string(problem)) + "); repeat the command to continue"};
  }

  cluster_access& cluster_;
  const tenant_restore_options& options_;
  job_progress& progress_;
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
