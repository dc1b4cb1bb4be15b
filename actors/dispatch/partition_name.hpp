// Names a queue actor: a queue and one of its partitions. Lookups take a view, so that they copy no strings.
#pragma once

#include "cluster/base/ids.hpp"

namespace burrow {

struct partition_name {
  queue_ref queue;
  shard_id shard; ///< 0 = the home
};
struct partition_name_view {
  const queue_ref& queue;
  shard_id shard;
};

struct partition_name_hash {
  using is_transparent = void;
  template <class Name>
  std::size_t operator()(const Name& name) const {
    return std::hash<queue_ref>{}(name.queue) + name.shard.value;
  }
};
struct partition_name_equal {
  using is_transparent = void;
  template <class A, class B>
  bool operator()(const A& a, const B& b) const {
    return a.shard == b.shard && a.queue == b.queue;
  }
};

} // namespace burrow
