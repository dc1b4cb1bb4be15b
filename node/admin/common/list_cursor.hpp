// Pages through the lists of tenants and queues on any number of shards. It blocks its caller.
#pragma once

#include "node/admin/common/shard_client.hpp"

#include <set>

namespace burrow {

class list_cursor {
 public:
  /// Either may be empty if no such list is added. They may add further lists.
  struct visitor {
    std::function<void(shard_id, const queue::tenants_answer&)> tenants{};
    std::function<void(shard_id, const tenant_id&, const queue::queues_answer&)> queues{};
  };

  explicit list_cursor(const shard_client& shards)
      : shards_(shards) {}

  void add(shard_id shard, const queue::list_tenants& list) { pending_.push_back({shard, {{}, list}}); }
  void add(shard_id shard, const queue::list_queues& list) { pending_.push_back({shard, {{list.tenant, {}}, list}}); }

  [[nodiscard]] bool is_done() const { return pending_.empty(); }
  /// Reads the next page of every unfinished list.
  void advance(const visitor& visit);
  /// The shards that failed a read. Their lists are incomplete, and are not continued.
  [[nodiscard]] const std::set<shard_id>& failed() const { return failed_; }

 private:
  template <class List, class Page>
  void continue_after(shard_id shard, List list, const Page& page);

  const shard_client& shards_;
  std::vector<shard_read> pending_;
  std::set<shard_id> failed_;
};

} // namespace burrow
