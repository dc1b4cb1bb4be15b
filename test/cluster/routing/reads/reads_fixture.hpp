// A queue with six partitions, two in each zone, and a dispatcher in zone "a" that knows its layout.
#pragma once

#include "test/support/routing/partitioned_cluster.hpp"

#include <algorithm>
#include <doctest/doctest.h>

namespace burrow::test {

struct reads_fixture {
  using texts = std::vector<std::string>;

  reads_fixture() { grow_to(6); }

  /// Changes the number of partitions through `by`; other dispatchers are not told.
  void grow_to(std::uint8_t partitions, partitioned_cluster::dispatcher* by = nullptr) {
    REQUIRE(cluster.run_body(by != nullptr ? *by : here, partitions_change(partitions)).failed() == nullptr);
    shards = cluster.layout().shards;
    REQUIRE(shards.size() == partitions);
  }

  /// Stores a message whose name and body are `text`.
  void put(shard_id shard, const std::string& text) {
    const auto outcome = cluster.run_at(shard, insert_operation({{.body = text, .name = text}}));
    REQUIRE(std::get<queue::insert_reply>(outcome.what).items.at(0).status == queue::insert_status::created);
  }
  /// Stores "0a", "0b", ... in partition 0, "1a", ... in partition 1 and so on. Returns them in that order.
  texts fill(char per_partition) {
    texts all;
    for (std::size_t i = 0; i < shards.size(); ++i) {
      for (char n = 0; n < per_partition; ++n) {
        all.push_back(std::to_string(i) + static_cast<char>('a' + n));
        put(shards[i], all.back());
      }
    }
    return all;
  }

  [[nodiscard]] shard_id shard_in(const zone_id& zone) const {
    const auto found = std::ranges::find_if(shards, [&](shard_id at) { return cluster.leader_of(at).zone == zone; });
    REQUIRE(found != shards.end());
    return *found;
  }

  static operation list_operation(std::uint32_t limit, std::optional<partition_cursor> cursor = std::nullopt) {
    operation whole;
    whole.what = queue::list_messages{};
    list_in(whole).limit = limit;
    whole.want_bodies = true;
    whole.cursor = std::move(cursor);
    return whole;
  }
  static queue::list_messages& list_in(operation& whole) { return std::get<queue::list_messages>(whole.what); }
  static queue::take& take_in(operation& whole) { return std::get<queue::take>(whole.what); }
  static const queue::take_reply& taken(const operation_result& of) { return std::get<queue::take_reply>(of.what); }
  static const queue::messages_answer& listed(const operation_result& of) {
    return std::get<queue::messages_answer>(of.what);
  }
  static errc code_of(const operation_result& of) { return of.failed() == nullptr ? errc::ok : of.failed()->code; }
  static texts bodies_of(const operation_result& of) {
    REQUIRE(code_of(of) == errc::ok);
    texts out;
    for (const auto& body : of.bodies) out.emplace_back(body.view());
    return out;
  }

  operation_result run(operation what) { return cluster.run(here, std::move(what)); }
  /// Submits a request and runs it as far as it gets without time passing.
  partitioning::request_number begin(operation what) {
    const auto request = cluster.submit(here, std::move(what));
    cluster.settle();
    return request;
  }
  [[nodiscard]] operation_result result_of(partitioning::request_number request) const {
    const auto outcome = cluster.result_of(request);
    REQUIRE(outcome.get() != nullptr);
    return *outcome;
  }
  [[nodiscard]] bool is_finished(partitioning::request_number request) const {
    return cluster.result_of(request) != nullptr;
  }

  partitioned_cluster cluster;
  partitioned_cluster::dispatcher& here = cluster.add_dispatcher("a");
  std::vector<shard_id> shards;
};

} // namespace burrow::test
