#include "node/admin/common/shard_questions.hpp"

#include "actors/common/messages.hpp"
#include "actors/common/timed_receive.hpp"

#include <caf/all.hpp>

namespace burrow {
namespace {

using namespace std::chrono_literals;
constexpr auto reply_time = 5s;
constexpr std::size_t asked_at_once = 256; ///< a shard's mailbox is for clients, too

void send_to_shard(caf::scoped_actor& self, const shard_reach& shards, shard_id shard, shard_work work) {
  work.from = caf::actor_cast<caf::actor>(self);
  if (shards.router)
    self->send(shards.router, routed_work{shard, std::move(work)});
  else
    self->send(shards.shards[shard.value], std::move(work));
}

/// Sends a query about tenants to every shard. False if one of them failed.
bool ask_shards(caf::actor_system& system, const shard_reach& shards, const queue::query& query,
                const std::function<void(const queue::tenants_answer&)>& take) {
  std::vector<shard_question> queries;
  queries.reserve(shards.shards.size());
  for (std::size_t i = 0; i < shards.shards.size(); ++i) queries.push_back({{static_cast<std::uint16_t>(i)}, query});
  return ask_all(system, shards, queries, [&](std::size_t, answer_effect& page) {
    if (const auto* const tenants = std::get_if<queue::tenants_answer>(&*page.outcome)) take(*tenants);
  });
}

void add(usage_page& to, const queue::tenant_summary& t) {
  auto& sum = to.accounts[t.name];
  sum.queues += t.queues;
  sum.messages += t.messages;
  sum.bytes += t.bytes;
}

} // namespace

std::optional<node_status> ask_status(caf::actor_system& system, const caf::actor& supervisor) {
  caf::scoped_actor self(system);
  std::optional<node_status> out;
  self->send(supervisor, get_status{caf::actor_cast<caf::actor>(self)});
  receive_within(self, reply_time, [&](node_status& status) { out = std::move(status); });
  return out;
}

bool ask_all(caf::actor_system& system, const shard_reach& shards, const std::vector<shard_question>& what,
             const std::function<void(std::size_t, answer_effect&)>& take) {
  caf::scoped_actor self(system);
  std::size_t sent = 0, answered = 0;
  bool good = true, late = false;
  while (answered < what.size() && !late) {
    std::map<shard_id, shard_work> next;
    if (sent - answered <= asked_at_once / 2)
      for (; sent < what.size() && sent - answered < asked_at_once; ++sent) {
        auto& work = next[what[sent].shard];
        work.questions.push_back({correlation_id{sent}, what[sent].what, what[sent].want_bodies});
      }
    for (auto& [shard, work] : next) send_to_shard(self, shards, shard, std::move(work));
    late = !receive_within(self, reply_time, [&](shard_results& results) {
      for (auto& one : results.answers) {
        ++answered;
        if (one.outcome)
          take(one.to.value, one);
        else
          good = false;
      }
    });
  }
  return good && !late;
}

std::vector<result<queue::reply>> propose_all(caf::actor_system& system, const shard_reach& shards,
                                              std::vector<shard_proposal> commands, duration patience) {
  caf::scoped_actor self(system);
  std::map<shard_id, shard_work> by_shard;
  for (std::size_t i = 0; i < commands.size(); ++i)
    by_shard[commands[i].shard].proposals.push_back(
        {correlation_id{i}, std::move(commands[i].command), std::move(commands[i].bodies)});
  for (auto& [shard, work] : by_shard) send_to_shard(self, shards, shard, std::move(work));
  std::vector<result<queue::reply>> replies(commands.size(), errc::timed_out);
  bool late = false;
  for (std::size_t received = 0; received < replies.size() && !late;) {
    late = !receive_within(self, patience, [&](shard_results& results) {
      for (auto& one : results.replies) replies[one.to.value] = std::move(one.outcome);
      received += results.replies.size();
    });
  }
  return replies;
}

result<queue::reply> order_one(caf::actor_system& system, const shard_reach& shards, shard_id shard,
                               queue::command what) {
  return std::move(propose_all(system, shards, {shard_proposal{shard, std::move(what)}}, reply_time).front());
}

usage_page ask_usage(caf::actor_system& system, const shard_reach& shards, const std::string& after,
                     std::uint32_t limit, bool include_empty) {
  queue::list_tenants all;
  all.include_empty = include_empty;
  all.after = after;
  all.limit = limit;
  usage_page out;
  std::optional<std::string> end; // beyond it a shard may have more that it has not told
  out.exact = ask_shards(system, shards, {{}, all}, [&](const queue::tenants_answer& a) {
    for (const auto& t : a.items) add(out, t);
    if (a.more && !a.items.empty() && (!end || a.items.back().name < *end)) end = a.items.back().name;
  });
  if (end) out.accounts.erase(out.accounts.upper_bound(*end), out.accounts.end());
  if (out.accounts.size() > limit) {
    out.accounts.erase(std::next(out.accounts.begin(), limit), out.accounts.end());
    end = out.accounts.rbegin()->first;
  }
  out.next = end.value_or("");
  return out;
}

usage_page ask_usage_of(caf::actor_system& system, const shard_reach& shards, const std::string& account) {
  usage_page out;
  out.exact =
      ask_shards(system, shards, {{account, {}}, queue::tenant_total{account}}, [&](const queue::tenants_answer& a) {
        for (const auto& t : a.items) add(out, t);
      });
  return out;
}

} // namespace burrow
