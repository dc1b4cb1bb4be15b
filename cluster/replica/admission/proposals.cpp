#include "cluster/replica/admission/proposals.hpp"

#include "cluster/replica/time/dates.hpp"

namespace burrow {
namespace {

/// Gives each message a body of its own number, so that removing one never takes another's away.
void number_bodies(queue::insert& insert, const std::vector<shared_bytes>& from, std::vector<raft::body_part>& to) {
  for (auto& item : insert.items) {
    if (item.refused != errc::ok) {
      item.body = item.body_size = 0;
      item.body_hash = {};
      continue;
    }
    const auto& bytes = from[item.body];
    if (item.body_hash == hash128{}) item.body_hash = hash_of(bytes.view());
    item.body = static_cast<std::uint32_t>(to.size());
    to.push_back({bytes.present() ? bytes : shared_bytes(std::string()), item.body_size, item.body_hash});
  }
}

void number_bodies(queue::arrive& arrive, const std::vector<shared_bytes>& from, std::vector<raft::body_part>& to) {
  for (auto& item : arrive.items) {
    auto& body = item.what.body;
    const auto& bytes = from[body.n];
    body.index = {};
    body.n = static_cast<std::uint32_t>(to.size());
    to.push_back({bytes.present() ? bytes : shared_bytes(std::string()), body.size, body.hash});
  }
}

} // namespace

void proposal_queue::refuse_waiting(errc why) {
  for (const auto& p : waiting_.drop_all()) in_.effects.push_back(reply_effect{p.from, why, {}});
}

bool proposal_queue::is_open() const {
  const auto s = in_.core.status();
  return s.leads && !s.transferring;
}

raft::command_bytes proposal_queue::build_entry(std::vector<proposal> items) {
  auto local = std::make_shared<local_entry>();
  raft::command_bytes out;
  local->command = in_.stamp_entry();
  local->command.what.commands.reserve(items.size());
  local->origins.reserve(items.size());
  for (auto& p : items) {
    if (auto* const insert = std::get_if<queue::insert>(&p.what.what)) number_bodies(*insert, p.bodies, out.bodies);
    if (auto* const arrive = std::get_if<queue::arrive>(&p.what.what)) number_bodies(*arrive, p.bodies, out.bodies);
    to_shard_time(p.what.what, local->command.now, local->command.offsets.date);
    local->command.what.commands.push_back(std::move(p.what));
    local->origins.push_back({p.from, p.want_bodies, p.by_ref_above});
  }
  return encode(std::move(local), std::move(out));
}

raft::command_bytes proposal_queue::encode(std::shared_ptr<local_entry> local, raft::command_bytes with) {
  with.command = shared_bytes(codec::encode_command(local->command));
  local->bytes = with.size();
  bytes_ += local->bytes;
  open_.push_back({local, {}});
  with.decoded = std::move(local);
  return with;
}

void proposal_queue::written(const open_entry& what) {
  const auto& local = *what.local;
  for (std::size_t i = 0; i < local.origins.size(); ++i) waiting_.written(local.command.what.commands[i].queue.tenant);
}

void proposal_queue::count_written() {
  const auto on_disk = in_.core.status().persisted;
  for (; written_ < open_.size() && open_[written_].index <= on_disk; ++written_) written(open_[written_]);
}

void proposal_queue::propose_waiting() {
  count_written();
  std::vector<raft::command_bytes> entries;
  while (has_room() && bytes_ < limits::inflight_bytes_max) {
    auto items = waiting_.take_entry();
    if (items.empty()) break;
    entries.push_back(build_entry(std::move(items)));
  }
  if (!entries.empty()) propose(std::move(entries));
}

/// The last so many of `open_`.
void proposal_queue::propose(std::vector<raft::command_bytes> entries) {
  const auto count = entries.size();
  const auto last = in_.core.propose(std::move(entries));
  BURROW_ASSERT(last.ok()); // it leads and hands nothing over, and nothing else refuses
  for (std::size_t i = 0; i < count; ++i) open_[open_.size() - 1 - i].index = {last->value - i};
}

bool proposal_queue::propose_own(queue::command what) {
  if (!is_open()) return false;
  has_clock_ = has_clock_ || std::holds_alternative<queue::clock>(what.what);
  auto local = std::make_shared<local_entry>();
  local->command = in_.stamp_entry();
  local->command.what.commands.push_back(std::move(what));
  std::vector<raft::command_bytes> entries;
  entries.push_back(encode(std::move(local), {}));
  propose(std::move(entries));
  return true;
}

std::shared_ptr<const local_entry> proposal_queue::finish(const local_entry& applied) {
  if (open_.empty() || open_.front().local.get() != &applied) return nullptr;
  if (written_ > 0)
    --written_;
  else
    written(open_.front());
  auto out = std::move(open_.front().local);
  open_.pop_front();
  bytes_ -= applied.bytes;
  if (applied.is_own_clock()) has_clock_ = false;
  for (std::size_t i = 0; i < applied.origins.size(); ++i) waiting_.done(applied.command.what.commands[i].queue.tenant);
  return out;
}

void proposal_queue::give_up(const open_entry& what) {
  const auto& local = *what.local;
  if (written_ == open_.size())
    --written_;
  else
    written(what);
  for (std::size_t i = 0; i < local.origins.size(); ++i) {
    waiting_.done(local.command.what.commands[i].queue.tenant);
    in_.effects.push_back(reply_effect{local.origins[i].from, errc::unknown_outcome, {}});
  }
  bytes_ -= local.bytes;
  if (local.is_own_clock()) has_clock_ = false;
}

/// Of what is committed and on our own disk the outcome is about to be known. What is committed but waits for the disk
/// may wait for as long as that is stuck, or stand in another leader's entry: who leads by now answers to its repeat.
void proposal_queue::give_up(bool all) {
  const auto now_of_core = in_.core.status();
  const auto known = all ? log_index{} : std::min(now_of_core.committed, now_of_core.persisted);
  for (; !open_.empty() && open_.back().index > known; open_.pop_back()) give_up(open_.back());
}

} // namespace burrow
