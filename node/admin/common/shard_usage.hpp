// What accounts hold, and where a queue is. Handlers can use these reads, because their results need no types of the
// queue machine. They block their caller.
#pragma once

#include "cluster/base/ids.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace burrow {

class shard_client;

struct account_holdings {
  std::uint64_t queues = 0, messages = 0, bytes = 0;

  account_holdings& operator+=(const account_holdings& more) {
    queues += more.queues;
    messages += more.messages;
    bytes += more.bytes;
    return *this;
  }
};
/// A page of all accounts of the node, in order of name, summed over the shards.
struct usage_page {
  std::map<std::string, account_holdings> accounts;
  std::string next;  ///< ask again after this name; empty = that was all
  bool exact = true; ///< every shard answered
};
[[nodiscard]] usage_page ask_usage(const shard_client& shards, const std::string& after, std::uint32_t limit,
                                   bool include_empty = false);
/// The same of one account.
[[nodiscard]] usage_page ask_usage_of(const shard_client& shards, const std::string& account);

/// The shards of a queue, in the order of its partitions. Nothing if its home did not respond.
[[nodiscard]] std::optional<std::vector<shard_id>> ask_shards_of(const shard_client& shards, const queue_ref& name);

} // namespace burrow
