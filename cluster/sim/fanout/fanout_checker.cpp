#include "cluster/sim/fanout/fanout_checker.hpp"

#include "cluster/sim/fanout/fanout_queues.hpp"
#include "cluster/sim/history.hpp"

#include <algorithm>

namespace burrow::sim {

void fanout_checker::logged(const state_hashes::told& t, findings& found) {
  latest_ = std::max(latest_, t.at);
  if (t.command.queue.tenant != fanout_tenant) return;
  const std::string& name = t.command.queue.queue;
  const auto& what = t.command.what;
  if (const auto* const subscribe = std::get_if<queue::subscribe>(&what))
    take_subscribe(name, *subscribe, std::get<queue::subscription_reply>(t.reply));
  if (const auto* const insert = std::get_if<queue::insert>(&what)) take_insert(t, *insert);
  if (const auto* const configure = std::get_if<queue::configure>(&what);
      configure != nullptr && configure->deletes_queue)
    end_subscriptions(name, {});
  const auto* const take = std::get_if<queue::take>(&what);
  if (take == nullptr || take->action != queue::take_action::remove || is_fanout_source(name)) return;
  for (const auto& removed : std::get<queue::take_reply>(t.reply).items) take_removal(name, removed, found);
}

void fanout_checker::take_subscribe(const std::string& source, const queue::subscribe& what,
                                    const queue::subscription_reply& reply) {
  if (reply.problem != errc::ok) return;
  if (what.action == queue::subscribe_action::erase) end_subscriptions(source, what.id);
  if (what.action != queue::subscribe_action::create) return;
  const auto& options = what.options.value();
  sources_[source][what.id] = {options.url.empty() ? options.queue : queue::delivery_queue_name(source, what.id),
                               options.dead_letter, reply.item.value().record.expires};
}

void fanout_checker::take_insert(const state_hashes::told& t, const queue::insert& what) {
  const auto& results = std::get<queue::insert_reply>(t.reply).items;
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (results[i].status == queue::insert_status::failed) continue;
    const std::string& source = t.command.queue.queue;
    if (results[i].status == queue::insert_status::replaced)
      for (auto& [body, one] : owed_)
        if (one.source == source && one.original == results[i].place && one.due > t.at) one.may_be_lost = true;
    for (const auto& [id, one] : sources_[source]) {
      const bool expires = one.expires != no_instant;
      const bool is_for_url = one.destination == queue::delivery_queue_name(source, id);
      const instant due = is_for_url ? t.at + what.items[i].hide.value_or(duration{0}) : no_instant;
      if (!expires || one.expires > t.at)
        owed_.emplace(what.items[i].body_hash, copy{source, id, one, t.at, expires, results[i].place, due});
    }
  }
}

void fanout_checker::take_removal(const std::string& from, const queue::message& removed, findings& found) {
  const auto [first, last] = owed_.equal_range(removed.body.hash);
  const auto at = std::find_if(first, last, [&](const auto& one) {
    return one.second.to.destination == from || one.second.to.dead_letter == from;
  });
  if (at == last) return found.add("fanout", from + " has a copy twice, or one that it is not owed");
  owed_.erase(at);
  ++delivered_;
}

void fanout_checker::end_subscriptions(const std::string& source, const std::string& id) {
  std::erase_if(sources_[source], [&](const auto& one) { return id.empty() || one.first == id; });
  for (auto& [body, one] : owed_)
    if (one.source == source && (id.empty() || one.id == id)) one.may_be_lost = true;
}

std::vector<std::string> fanout_checker::ids_of(const std::string& source) const {
  std::vector<std::string> ids;
  if (const auto at = sources_.find(source); at != sources_.end())
    for (const auto& [id, one] : at->second) ids.push_back(id);
  return ids;
}

std::string fanout_checker::first_missing() const {
  for (const auto& [body, one] : owed_) {
    const bool has_expired = latest_ - one.made >= std::chrono::seconds(limits::default_ttl_s); // a clock jumped
    if (!one.may_be_lost && !has_expired)
      return "message " + std::to_string(body.low % 100'000) + " of " + one.source + " never reached " +
             one.to.destination;
  }
  return {};
}

} // namespace burrow::sim
