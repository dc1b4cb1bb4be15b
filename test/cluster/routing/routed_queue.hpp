// A partitioned queue and the dispatcher that created it, for the tests of writes.
#pragma once

#include "test/support/routing/partitioned_cluster.hpp"

#include <doctest/doctest.h>

namespace burrow::test {

struct routed_queue : partitioned_cluster {
  explicit routed_queue(std::uint8_t partitions = 6) {
    if (partitions > 1) REQUIRE(configure(own, partitions_change(partitions)).problem == errc::ok);
  }

  template <class Reply>
  static Reply expect(const operation_result& outcome) {
    REQUIRE(error_code(outcome) == errc::ok);
    REQUIRE(std::holds_alternative<Reply>(outcome.what));
    return std::get<Reply>(outcome.what);
  }
  static errc error_code(const operation_result& outcome) {
    return outcome.failed() != nullptr ? outcome.failed()->code : errc::ok;
  }

  queue::settings_reply configure(dispatcher& by, queue::configure change) {
    return expect<queue::settings_reply>(run_body(by, std::move(change)));
  }
  void set_rule(dispatcher& by, queue::setting which, const queue::queue_rules& rules) {
    REQUIRE(configure(by, rule_change(which, rules)).problem == errc::ok);
  }
  static queue::configure rule_change(queue::setting which, const queue::queue_rules& rules) {
    queue::configure change;
    change.action = queue::configure_action::merge;
    change.to.named = queue::bit_of(which);
    change.to.values.rules = rules;
    return change;
  }
  void pause_inserts(dispatcher& by, bool paused) {
    queue::queue_rules rules;
    rules.pause_insert = paused;
    set_rule(by, queue::setting::pause_insert, rules);
  }
  queue::insert_reply insert(dispatcher& by, const std::vector<routed_item>& items) {
    return expect<queue::insert_reply>(run(by, insert_operation(items)));
  }

  /// The first of "k0", "k1", ... that hashes to this partition.
  std::string key_in(std::size_t partition) {
    const std::size_t keyed = layout().keyed;
    REQUIRE(partition < keyed);
    for (int n = 0;; ++n)
      if (auto key = "k" + std::to_string(n); queue::partition_of(key, keyed) == partition) return key;
  }
  shard_id shard(std::size_t partition) { return layout().shards.at(partition); }
  /// Messages on all shards, whether or not the layout names them.
  std::size_t stored() {
    std::size_t count = 0;
    for (std::uint16_t n = 1; n <= 12; ++n) count += bodies_at(shard_id{n}).size();
    return count;
  }
  /// Parts of this kind that are sent to the shard fail from now on.
  template <class Body>
  void fail_at(shard_id where, fault how) {
    fault_for = [where, how](const operation& part) {
      return part.shard == where && std::holds_alternative<Body>(part.what) ? std::optional(how) : std::nullopt;
    };
  }

  dispatcher& own = add_dispatcher("a");
};

using body_list = std::vector<std::string>;

} // namespace burrow::test
