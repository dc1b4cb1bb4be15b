// `key reseal` for the signing secrets and headers of webhooks, which the shards of their queues store.
#pragma once

#include "actors/webhooks/rules/policy.hpp"

namespace burrow {

class shard_client;

struct resealed_webhooks {
  std::size_t changed = 0, locked = 0;
  bool has_more = false; ///< it has stopped after a few seconds; `locked` is then incomplete
};

/// It can be repeated. Errors: not_leader, or whatever a shard refuses the change with.
[[nodiscard]] result<resealed_webhooks> reseal_webhooks(const shard_client& shards, const webhooks::policy& keys);

} // namespace burrow
