#include "node/admin/backup/leased_job.hpp"

#include "actors/common/messages.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/common/shard_client.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/node_process.hpp"

#include <caf/all.hpp>
#include <spdlog/spdlog.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr duration renewal_interval{1'000}, cancel_check_interval{100};
constexpr duration proposal_patience{5'000}, checkpoint_patience{10'000};
constexpr int scan_tries_max = 2, final_store_tries_max = 20;

} // namespace

leased_job::leased_job(leased_job_parts parts, nlohmann::ordered_json status)
    : parts_(parts)
    , status_(std::move(status)) {
  lease_.job = random_number();
  lease_.node = parts_.self;
  lease_.began = read_clocks().wall;
  status_.update({{"state", "running"}, {"bytes", 0}, {"bytes_done", 0}, {"bytes_copied", 0}});
}

instant leased_job::now() { return read_clocks().wall; }

nlohmann::ordered_json leased_job::status() const {
  const std::lock_guard lock(mutex_);
  auto out = status_;
  if (!out.contains("seconds")) out["seconds"] = std::chrono::duration<double>(job::clock::now() - started_).count();
  return out;
}

// ---- the lease

result<void> leased_job::acquire() {
  auto values = parts_.registry.read();
  if (!values) return values.error();
  const auto& stored = (*values)[backup::lease_key];
  if (!backup::decode_lease(stored).may_be_taken(parts_.self, now())) return errc::busy;
  lease_.until = now() + backup::lease_length;
  lease_.status = status().dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
  auto written = parts_.registry.write(backup::lease_key, backup::encode(lease_), stored);
  return written.code() == errc::etag_mismatch ? errc::busy : written;
}

result<void> leased_job::store_lease() {
  const auto began = tried_ = job::clock::now();
  auto values = parts_.registry.read();
  if (!values) return values.error();
  const auto& stored = (*values)[backup::lease_key];
  lost_ = lost_ || backup::decode_lease(stored).job != lease_.job;
  if (lost_) return error{backup::stopped, "another node has taken over the lease"};
  if ((*values)[backup::cancel_key] == std::to_string(lease_.job)) cancel();
  lease_.until = lease_.finished ? now() : now() + backup::lease_length;
  lease_.status = status().dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
  auto written = parts_.registry.write(backup::lease_key, backup::encode(lease_), stored);
  if (written) renewed_ = began;
  return written;
}

bool leased_job::keep_lease() {
  if (thread_->is_cancelled()) return false;
  if (job::clock::now() >= tried_ + renewal_interval) static_cast<void>(store_lease()); // tried again until it expires
  return !lost_ && job::clock::now() < renewed_ + backup::lease_length;
}

result<void> leased_job::check_running() {
  if (!keep_lease())
    return error{backup::stopped, thread_->is_cancelled()
                                      ? "the node is stopping"
                                      : "this node could not renew its lease in the metadata shard"};
  if (cancelled_) return error{backup::stopped, "an operator cancelled it"};
  return {};
}

result<void> leased_job::confirm_lease() {
  // This ends when the lease expires, at the latest.
  while (!store_lease())
    if (auto waited = pause(renewal_interval); !waited) return waited;
  return check_running();
}

void leased_job::finish(const nlohmann::ordered_json& fields) {
  const auto seconds = status()["seconds"];
  {
    const std::lock_guard lock(mutex_);
    status_.update(fields);
    status_["seconds"] = seconds;
  }
  lease_.finished = true;
  for (int tries = 0; tries < final_store_tries_max && !lost_; ++tries) {
    if (store_lease()) return;
    if (thread_ == nullptr || !thread_->sleep_for(renewal_interval / 4)) break;
  }
  spdlog::warn("cannot record the end of the backup job; the next one can start when its lease has expired");
}

// ---- waiting

result<void> leased_job::wait_until(job::clock::time_point deadline) {
  for (auto running = check_running();; running = check_running()) {
    if (!running || job::clock::now() >= deadline) return running;
    thread_->sleep_until(std::min(deadline, job::clock::now() + cancel_check_interval));
  }
}

result<void> leased_job::pause(duration length) { return wait_until(job::clock::now() + length); }

result<void> leased_job::report(const backup::job_progress& amounts) {
  {
    const std::lock_guard lock(mutex_);
    status_["bytes"] = std::max(amounts.total, amounts.done);
    status_["bytes_done"] = amounts.done;
    status_["bytes_copied"] = amounts.transferred;
  }
  if (auto allowed = guard ? guard() : result<void>{}; !allowed) return allowed;
  const auto read = amounts.transferred + amounts.checked;
  const auto bytes = read - std::exchange(transferred_, read);
  if (parts_.bytes_per_s == 0) return check_running();
  // Only a short delay is made up for, so that a stall is not followed by a burst.
  paced_ = std::max(paced_, job::clock::now() - cancel_check_interval) +
           std::chrono::microseconds(bytes * 1'000'000 / parts_.bytes_per_s);
  return wait_until(paced_);
}

// ---- shards and nodes

std::vector<result<queue::reply>> leased_job::propose(std::vector<backup::shard_command> commands) {
  std::vector<shard_proposal> proposals;
  proposals.reserve(commands.size());
  for (auto& one : commands) proposals.push_back({one.shard, std::move(one.command), std::move(one.bodies)});
  return parts_.shards.propose(std::move(proposals), proposal_patience);
}

result<queue::answer> leased_job::read(shard_id shard, const queue::query& query) {
  result<queue::answer> found = errc::timed_out;
  parts_.shards.read({{shard, query}}, [&](std::size_t, answer_effect& one) { found = std::move(one.outcome); });
  return found;
}

std::map<node_id, std::string> leased_job::ask_other_nodes(const codec::admin_query& query) const {
  const auto seen = parts_.others.groups();
  auto nodes = seen ? other_nodes::answering(*seen) : std::vector<node_id>{};
  std::erase(nodes, parts_.self);
  std::map<node_id, std::string> replies;
  for (auto& [node, shown] : parts_.others.ask(nodes, query, checkpoint_patience))
    replies.emplace(node, std::move(shown.text));
  return replies;
}

std::map<node_id, std::string> leased_job::ask_every_node(const codec::checkpoint_query& query) {
  auto replies = ask_other_nodes(query);
  replies.emplace(parts_.self, parts_.checkpoints.reply_to(query));
  return replies;
}

backup::holders leased_job::checkpoint(std::uint64_t cut_id, const backup::barriers& reached) {
  backup::holders nodes;
  for (const auto& [node, reply] : ask_every_node({checkpoint_action::create, cut_id, reached}))
    for (const auto shard : checkpointed_shards(reply)) nodes.emplace(shard, node);
  return nodes;
}

void leased_job::drop_checkpoints(std::uint64_t cut_id) {
  if (!thread_->is_cancelled()) ask_every_node({checkpoint_action::drop, cut_id});
}

result<scan_page> leased_job::scan(node_id node, std::uint64_t cut_id, family where, const std::string& from,
                                   const std::string& to) {
  const checkpoint_channel ask = [&](const codec::checkpoint_query& query) {
    if (node == parts_.self) return parts_.checkpoints.reply_to(query);
    return std::move(parts_.others.ask({node}, query, checkpoint_patience)[node].text);
  };
  for (int tries = 1;; ++tries) {
    auto page = scan_checkpoint(ask, cut_id, where, from, to);
    if (page) return page;
    if (auto running = check_running(); !running) return running.error();
    if (page.code() == errc::timed_out && tries < scan_tries_max) continue;
    const auto seen = parts_.others.groups();
    return error{page.code() == errc::corrupt ? errc::corrupt : errc::unavailable,
                 "cannot read from " + (seen ? name_of(seen->view.nodes, node) : "this node") + ": " +
                     page.error().context};
  }
}

} // namespace burrow
