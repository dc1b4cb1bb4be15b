// What one part of a replica works with, without the replica around it: a shard that is alone in its group and leads,
// over an empty store in memory.
#pragma once

#include "cluster/replica/context.hpp"
#include "cluster/replica/state/reading.hpp"
#include "cluster/storage/memory_store.hpp"

#include <doctest/doctest.h>

namespace burrow::test {

struct replica_part {
  explicit replica_part(node_id self = {1})
      : in(options(self), disk, **load_replica(disk, options(self)), {duration{1000}, {1'000'000}}) {
    in.core.tick();
    // Its vote, then its first entry: each is on disk when it is told.
    for (int i = 0; i < 2; ++i) in.core.persisted(in.core.take_output().persist.ticket);
    const auto out = in.core.take_output();
    REQUIRE(in.core.status().leads);
    REQUIRE(out.committed.size() == 1);
    in.applied.index = out.committed[0].index;
    in.leads = in.serves = true;
  }

  static replica_options options(node_id self) {
    replica_options out;
    out.shard = {1};
    out.self = self;
    return out;
  }

  /// Effects of one kind since the last call; the others are dropped.
  template <class T>
  std::vector<T> take() {
    std::vector<T> out;
    for (auto& e : std::exchange(in.effects, {}))
      if (auto* const found = std::get_if<T>(&e)) out.push_back(std::move(*found));
    return out;
  }
  /// As a reader does it.
  std::vector<loaded_item> read(const load_effect& what) const {
    std::vector<loaded_item> out;
    for (const auto& item : what.items) out.push_back(read_item(disk, item));
    return out;
  }

  memory_store disk;
  replica_context in;
};

} // namespace burrow::test
