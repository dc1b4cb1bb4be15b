#include "node/admin/identity/webhook_secrets.hpp"

#include "node/admin/common/shard_client.hpp"
#include "node/base/node_process.hpp"

namespace burrow {
namespace {

constexpr duration reseal_round_max{5000};

class webhook_resealer {
 public:
  webhook_resealer(const shard_client& shards, const webhooks::policy& keys)
      : shards_(shards)
      , keys_(keys) {}

  [[nodiscard]] result<void> reseal_shard(shard_id shard) {
    queue::list_shard_subscriptions next;
    for (bool more = true; more;) {
      const auto page = shards_.read_one<queue::subscriptions_answer>({shard, {{}, next}});
      if (!page) return error{errc::not_leader, "A shard did not respond, so some webhooks may be unchanged. Retry."};
      for (const auto& view : page->items) {
        next = {view.source, view.record.id};
        if (auto done = reseal_one(shard, view, page->now); !done) return done;
        if (totals.changed == 0 || read_clocks().steady < deadline_) continue;
        totals.has_more = true;
        return {};
      }
      more = page->more;
    }
    return {};
  }

  resealed_webhooks totals;

 private:
  [[nodiscard]] result<void> reseal_one(shard_id shard, const queue::subscription_view& view, instant now) {
    auto plan = keys_.reseal(view, now);
    totals.locked += plan.locked;
    if (!plan.command) return {};
    const auto reply = shards_.propose_one(shard, {view.source, {}, std::move(*plan.command)});
    if (!reply) return reply.error();
    const auto* const changed = std::get_if<queue::subscription_reply>(&*reply);
    if (changed != nullptr && changed->problem == errc::subscription_not_found) return {};
    if (changed == nullptr || changed->problem != errc::ok)
      return error{errc::busy, "A subscription was changed at the same time. Retry."};
    totals.changed += plan.changed;
    return {};
  }

  const shard_client& shards_;
  const webhooks::policy& keys_;
  const duration deadline_ = read_clocks().steady + reseal_round_max;
};

} // namespace

result<resealed_webhooks> reseal_webhooks(const shard_client& shards, const webhooks::policy& keys) {
  webhook_resealer resealer(shards, keys);
  for (std::size_t shard = 1; shard <= shards.routing().shards && !resealer.totals.has_more; ++shard)
    if (auto done = resealer.reseal_shard({static_cast<std::uint16_t>(shard)}); !done) return done.error();
  return resealer.totals;
}

} // namespace burrow
