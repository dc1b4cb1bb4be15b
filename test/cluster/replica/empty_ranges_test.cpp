// The work of scans grows linearly with the keys that the machine deletes. The store counts the tombstones that RocksDB
// would step over if it never compacted.
#include "cluster/replica/state/empty_ranges.hpp"

#include "cluster/queue/machine.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/replica/state/state_view.hpp"
#include "cluster/storage/keys.hpp"
#include "cluster/storage/memory_store.hpp"

#include <doctest/doctest.h>

#include <set>

namespace burrow {
namespace {

class tombstone_store final : public store {
 public:
  result<void> write(const write_batch& batch) override {
    for (const auto& op : batch.operations) {
      if (op.where != family::queue) continue;
      if (op.what == write_batch::kind::erase) tombstones_.insert(op.key);
      if (op.what == write_batch::kind::put) tombstones_.erase(op.key);
    }
    if (auto written = data_.write(batch); !written) return written;
    return data_.sync();
  }
  [[nodiscard]] result<scan_page> scan(family f, const scan_request& request, read_tier tier) const override {
    auto visited = request; // up to the key behind the page, which tells whether the page is complete
    ++visited.items_max;
    const auto page = data_.scan(f, visited, tier).value();
    const bool up = request.order == direction::ascending;
    if (page.items.size() == visited.items_max) (up ? visited.to : visited.from) = page.items.back().first;
    passed += static_cast<std::size_t>(
        std::distance(tombstones_.lower_bound(visited.from), tombstones_.lower_bound(visited.to)));
    return data_.scan(f, request, tier);
  }
  result<void> sync() override { return data_.sync(); }
  [[nodiscard]] result<lookup> get(family f, std::string_view key, read_tier tier) const override {
    return data_.get(f, key, tier);
  }
  [[nodiscard]] result<std::shared_ptr<const pinned_state>> pin() const override { return data_.pin(); }
  [[nodiscard]] std::uint64_t sequence() const override { return data_.sequence(); }
  [[nodiscard]] disk_space space() const override { return data_.space(); }

  [[nodiscard]] std::size_t tombstones() const { return tombstones_.size(); }
  mutable std::size_t passed = 0;

 private:
  memory_store data_;
  std::set<std::string> tombstones_;
};

struct tombstone_shard {
  static constexpr std::size_t count = 20'000, batch = 100;

  tombstone_shard() { run({{{}, {}, queue::set_version{queue::version_supported}}}); }

  queue::outcome run(std::vector<queue::command> commands) {
    state_view view(data, above, loaded, prefix);
    auto out = queue::apply({{1}, {++index}, now}, {std::move(commands)}, view);
    REQUIRE(out.missing.empty());
    above.add({}, std::move(out.changes));
    write_batch changes;
    const auto number = above.write_to(changes, {{1}, {}}, {});
    REQUIRE(data.write(changes).ok());
    above.written(number, {});
    above.retire({});
    above.forget_recent(); // as on an idle shard
    return out;
  }
  /// Applies `count` commands, in entries of `batch`.
  template <class Make>
  void run_each(Make make) {
    for (std::size_t n = 0; n < count;) {
      std::vector<queue::command> commands;
      while (commands.size() < batch) commands.push_back(make(n++));
      run(std::move(commands));
    }
  }
  static queue::insert one_message() {
    queue::insert what;
    what.items.emplace_back();
    return what;
  }
  bool tick() { return std::get<queue::done_reply>(run({{{}, {}, queue::clock{}}}).replies[0]).changed; }
  void work_off(duration after) {
    now = now + after;
    for (std::size_t entries = 0; tick(); ++entries) REQUIRE(entries < 1000);
  }
  /// If scans restarted in front of the tombstones, this ratio would grow with `count`.
  void check_linear() const {
    REQUIRE(data.tombstones() >= count);
    CHECK(data.passed < 4 * data.tombstones());
  }

  tombstone_store data;
  overlay above;
  const loaded_set loaded{};
  const std::string prefix = keys::prefix({1}, {});
  const queue_ref jobs{"acme", "jobs"};
  std::uint64_t index = 0;
  instant now{1'700'000'000'000};
};

TEST_CASE_FIXTURE(tombstone_shard, "tombstones: a purge is linear, also after a restart") {
  run_each([&](std::size_t) { return queue::command{jobs, {}, one_message()}; });
  run({{jobs, {}, queue::purge{}}});
  for (int n = 0; n < 5; ++n) REQUIRE(tick());
  above = {};
  work_off(duration{0});
  check_linear();
}

TEST_CASE_FIXTURE(tombstone_shard, "tombstones: purges of many queues are linear") {
  const auto queue_of = [](std::size_t n) { return queue_ref{"acme", std::to_string(n)}; };
  run_each([&](std::size_t n) { return queue::command{queue_of(n), {}, one_message()}; });
  run_each([&](std::size_t n) { return queue::command{queue_of(n), {}, queue::purge{}}; });
  work_off(duration{0});
  check_linear();
}

TEST_CASE_FIXTURE(tombstone_shard, "tombstones: deadlines are linear") {
  bool many_queues = false;
  SUBCASE("of one queue") {}
  SUBCASE("of many queues") { many_queues = true; }
  run_each([&](std::size_t n) {
    auto what = one_message();
    what.items[0].hide = duration{1000 + n};
    return queue::command{many_queues ? queue_ref{"acme", std::to_string(n)} : jobs, {}, what};
  });
  work_off(std::chrono::hours{1});
  check_linear();
}

TEST_CASE_FIXTURE(tombstone_shard, "tombstones: idempotency keys and deduplication ids expire in linear time") {
  bool ids = false;
  SUBCASE("keys") {}
  SUBCASE("ids") { ids = true; }
  run_each([&](std::size_t n) {
    auto what = one_message();
    what.bounds.window = std::chrono::minutes{5};
    (ids ? what.items[0].attributes.producer : what.idempotency_key) = std::to_string(n);
    what.items[0].once = ids ? queue::once_in::queue : queue::once_in::always;
    return queue::command{jobs, {}, what};
  });
  work_off(std::chrono::hours{1});
  check_linear();
}

TEST_CASE_FIXTURE(tombstone_shard, "tombstones: arrivals are linear") {
  for (std::uint64_t number = 1; number <= count + batch;) {
    queue::arrive what{{2}, {1, number}, {}};
    while (what.items.size() < batch) {
      auto& item = what.items.emplace_back();
      item.number = {1, number++};
      item.to = jobs;
      item.what.id = message_id::make(now.ms, {2}, number);
    }
    run({{{}, {}, what}});
  }
  check_linear();
}

TEST_CASE_FIXTURE(tombstone_shard, "tombstones: short delays do not pass the deadlines of deleted messages again") {
  run_each([&](std::size_t n) {
    auto what = one_message();
    what.items[0].name = std::to_string(n);
    what.items[0].hide = std::chrono::hours{1};
    return queue::command{jobs, {}, what};
  });
  run({{jobs, {}, one_message()}}); // the queue keeps its number
  run_each([&](std::size_t n) { return queue::command{jobs, {}, queue::remove{{{std::to_string(n), {}}}}}; });
  auto delayed = one_message();
  delayed.items[0].hide = duration{15};
  for (int n = 0; n < 200; ++n) {
    run({{jobs, {}, delayed}});
    now = now + duration{10};
  }
  check_linear();
}

TEST_CASE("tombstones: deleting a key that does not exist hides no later insert") {
  const auto key = [](std::uint64_t n) { return queue::key::message({1}, {n}); };
  empty_ranges gaps;
  gaps.follow({key(1), std::nullopt, hash128{}});
  gaps.learn({key(0), key(100)}, {true, {}, true});
  gaps.follow({key(50), std::nullopt, hash128{}});
  gaps.follow({key(20), "", std::nullopt});
  scan_request request{key(0), key(200)};
  gaps.skip(request);
  CHECK(request.from == key(20));
  request = {key(0), key(100), direction::descending};
  gaps.skip(request);
  CHECK(request.to == key(20) + '\0');
}

TEST_CASE("tombstones: a range that is seldom scanned outlasts many deletions elsewhere") {
  const auto key = [](std::uint64_t n) { return queue::key::message({1}, {n}); };
  empty_ranges gaps;
  gaps.follow({key(1), std::nullopt, hash128{}});
  gaps.learn({key(0), key(100)}, {true, {}, true});
  for (std::uint64_t n = 0; n < 100 * empty_ranges::ranges_max; ++n)
    gaps.follow({key(200 + n), std::nullopt, hash128{}});
  scan_request request{key(0), key(200)};
  gaps.skip(request);
  CHECK(request.from == key(100));
}

TEST_CASE("tombstones: the number of ranges is bounded, and appended keys leave none behind") {
  const auto key = [](std::uint64_t n) { return queue::key::message({1}, {n}); };
  empty_ranges gaps;
  gaps.follow({key(1), std::nullopt, hash128{}});
  gaps.learn({key(0), key(1'000'000)}, {true, {}, true});
  for (std::uint64_t n = 2; n < 100; ++n) gaps.follow({key(n), "", std::nullopt});
  CHECK(gaps.size() == 2);
  for (std::uint64_t n = 0; n < 10 * empty_ranges::ranges_max; ++n) {
    gaps.follow({key(2'000'000 + n), std::nullopt, hash128{}});
    REQUIRE(gaps.size() <= empty_ranges::ranges_max);
  }
}

} // namespace
} // namespace burrow
