// The moves fixture with the commands that the SQS dialect sends.
#pragma once

#include "test/cluster/queue/moves/moves_fixture.hpp"

namespace burrow::test {

struct sqs_fixture : moves_fixture {
  static constexpr std::chrono::seconds day{86'400};
  queue_ref dead{"ann", "dead"};

  void upgrade(std::uint16_t version = queue::version_supported) { run({{{}, {}, queue::set_version{version}}}); }
  void configure(const queue_ref& which, queue::configure what) {
    what.fallback.ttl = 4 * day;
    run({{which, {}, std::move(what)}});
    REQUIRE(std::get<queue::settings_reply>(last.replies[0]).problem == errc::ok);
  }
  void create(const queue_ref& which, queue::group_mode groups = queue::group_mode::fair) {
    queue::configure what;
    what.action = queue::configure_action::merge;
    what.to.named = queue::bit_of(queue::setting::groups);
    what.to.values.rules.groups = groups;
    configure(which, what);
  }
  void delete_queue(const queue_ref& which) {
    queue::configure what;
    what.action = queue::configure_action::forget;
    what.deletes_queue = true;
    configure(which, what);
  }
  void set_retention(const queue_ref& which, std::chrono::seconds ttl, bool applies = true) {
    queue::configure what;
    what.action = queue::configure_action::merge;
    what.to.named = queue::bit_of(queue::setting::default_ttl);
    what.to.values.rules.default_ttl_s = static_cast<std::uint32_t>(ttl.count());
    what.applies_retention = applies;
    configure(which, what);
  }
  /// One receive, then the queue "dead" on that shard.
  void set_policy(shard_id where) {
    queue::configure what;
    what.action = queue::configure_action::merge;
    what.to.named = queue::bit_of(queue::setting::dead_letter);
    what.to.values.rules.dead_letter = {"dead", where, 1, false, true, false, (4 * day).count()};
    configure(ref, what);
  }
  void send(std::size_t count = 1, const std::string& group = {}, std::optional<duration> ttl = {}) {
    auto what = items(count, ttl);
    what.fallback.ttl = 4 * day;
    for (auto& item : what.items) {
      item.attributes.content_type = "text/plain; charset=utf-8";
      item.attributes.group = group;
    }
    put(what);
  }
  /// Receives a message and lets its visibility timeout pass.
  queue::message fail_one() {
    const auto got = claim(1, 1s);
    REQUIRE(got.count == 1);
    pass(2s);
    tick();
    return got.items[0];
  }
  /// The target refuses all that is leaving.
  void refuse_all() {
    queue::left what{far, {}};
    for (const auto& m : leaving().items) what.numbers.push_back(m.number);
    what.refused = what.numbers;
    run({{{}, {}, what}});
  }
  queue::queue_record record() { return queue::decode_queue(state.pairs.at(queue::key::queue(ref))).value(); }
};

} // namespace burrow::test
