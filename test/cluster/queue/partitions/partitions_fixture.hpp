// The queue machines of four shards, with short ways to partition a queue over them. Shard 1 is its home.
#pragma once

#include "cluster/queue/types/copy_command.hpp"
#include "test/cluster/queue/subscriptions/subscriptions_fixture.hpp"

#include <array>

namespace burrow::test {

inline queue::configure growth_to(std::uint8_t partitions) {
  queue::configure what;
  what.action = queue::configure_action::merge;
  what.to.named = queue::bit_of(queue::setting::partitions);
  what.to.values.rules.partitions = partitions;
  what.new_shards = {{0}, {1}, {2}, {3}, {4}};
  return what;
}

template <class Value, class Given>
queue::configure rule_change(queue::setting which, std::optional<Value> queue::queue_rules::*field, Given value) {
  queue::configure what;
  what.action = queue::configure_action::merge;
  what.to.named = queue::bit_of(which);
  what.to.values.rules.*field = static_cast<Value>(value);
  return what;
}

struct partitions_fixture {
  static constexpr std::uint16_t shard_count = 4;
  std::array<subscriptions_fixture, shard_count> machines;
  queue_ref ref{"ann", "one"};

  partitions_fixture() {
    for (std::uint16_t n = 1; n <= shard_count; ++n) on(n).shard = {n};
  }
  subscriptions_fixture& on(std::uint16_t shard) { return machines.at(shard - 1U); }

  /// Runs a command, and checks the shard's whole state after it.
  queue::reply send(std::uint16_t shard, std::uint64_t revision, queue::action what, queue::request_id id = {}) {
    queue::reply reply = on(shard).run({{ref, id, std::move(what), revision}}).replies[0];
    REQUIRE(on(shard).check() == "");
    return reply;
  }
  /// With the shard's own revision.
  template <class Reply>
  Reply routed(std::uint16_t shard, queue::action what) {
    return std::get<Reply>(send(shard, stored(shard).layout.revision, std::move(what)));
  }
  template <class What>
  queue::answer read(std::uint16_t shard, std::uint64_t revision, What what) {
    return queue::ask({shard}, on(shard).now, {ref, std::move(what), revision}, on(shard).state).result;
  }
  queue::settings_answer stored(std::uint16_t shard) {
    return std::get<queue::settings_answer>(read(shard, 0, queue::get_settings{}));
  }
  queue::queue_summary summary(std::uint16_t shard) {
    return std::get<queue::stats_answer>(read(shard, queue::any_revision, queue::queue_stats{})).summary;
  }
  queue::tenants_answer total(std::uint16_t shard) {
    return std::get<queue::tenants_answer>(read(shard, 0, queue::tenant_total{ref.tenant}));
  }

  queue::settings_reply change_home(queue::configure what) { return routed<queue::settings_reply>(1, std::move(what)); }
  errc copy_to(std::uint16_t shard, const queue::settings_reply& of_home) {
    return std::get<queue::settings_reply>(send(shard, 0, queue::copy_of(of_home.value, of_home.layout))).problem;
  }
  /// Changes the home and all copies, and completes an end. Returns the layout in the home's reply.
  queue::layout change_all(queue::configure what) {
    const auto reply = change_home(std::move(what));
    REQUIRE(reply.problem == errc::ok);
    for (const shard_id shard : reply.layout.shards)
      if (shard.value != 1) REQUIRE(copy_to(shard.value, reply) == errc::ok);
    if (reply.layout.ending) REQUIRE(copy_to(1, reply) == errc::ok);
    return reply.layout;
  }
};

/// `ok` if the request ran.
template <class Result>
errc mismatch_in(const Result& result) {
  const auto* const mismatch = std::get_if<queue::layout_mismatch>(&result);
  return mismatch == nullptr ? errc::ok : mismatch->problem;
}

} // namespace burrow::test
