#include "actors/queue/lookup_table.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace burrow {
namespace {

using lookup_keys = std::vector<lookup_table::key>;

/// Lets every lookup in line read, and holds it until its key, in milliseconds.
lookup_keys read_and_hold(lookup_table& table) {
  lookup_keys readers;
  while (const auto next = table.start_read()) readers.push_back(*next);
  for (const auto reader : readers) table.hold(reader, duration{static_cast<std::int64_t>(reader)});
  return readers;
}

TEST_CASE("job lookup table: an event wakes only the lookups that it concerns") {
  lookup_table table;
  table.add(1, {7, 1}, "a");
  table.add(2, {8, 1}, "ab");
  table.add(3, {7, 2}, "a");
  CHECK(read_and_hold(table) == lookup_keys{1, 2, 3});
  table.wake_job("a");
  CHECK(read_and_hold(table) == lookup_keys{1, 3});
  CHECK(table.wake_request({8, 1}));
  CHECK_FALSE(table.wake_request({8, 2}));
  CHECK(read_and_hold(table) == lookup_keys{2});
  table.wake_due(duration{2});
  CHECK(table.next_due() == duration{3});
  CHECK(read_and_hold(table) == lookup_keys{1, 2});
  table.remove(2);
  table.wake_all();
  CHECK(read_and_hold(table) == lookup_keys{1, 3});
}

TEST_CASE("job lookup table: an ending that overtakes a read is not lost") {
  lookup_table table;
  table.add(1, {7, 1}, "a");
  REQUIRE(table.start_read());
  table.wake_job("a");
  CHECK_FALSE(table.start_read());
  table.hold(1, duration{1});
  CHECK(read_and_hold(table) == lookup_keys{1});
  CHECK(read_and_hold(table).empty());
}

TEST_CASE("job lookup table: reads are limited, and a removal in any stage leaves nothing behind") {
  constexpr std::size_t count = 3 * lookup_table::reads_max;
  lookup_table table;
  for (int round = 0; round < 2; ++round) {
    for (lookup_table::key n = 1; n <= count; ++n) table.add(n, {7, n}, "a");
    CHECK(read_and_hold(table).size() == lookup_table::reads_max);
    CHECK(table.start_read() == lookup_table::reads_max + 1);
    for (lookup_table::key n = 1; n <= count; ++n) table.remove(n);
    CHECK_FALSE(table.start_read());
    CHECK_FALSE(table.has_waiters());
    CHECK(table.next_due() == duration::max());
  }
}

} // namespace
} // namespace burrow
