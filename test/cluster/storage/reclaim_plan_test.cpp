// When the space of erased bodies is worth a compaction.
#include "cluster/storage/rocks/blobs/reclaim_plan.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using limits::gib;
using limits::mib;

TEST_CASE("a range is compacted when that frees at least half of what it rewrites") {
  const range_garbage drained{800 * mib, mib}, deep{300 * mib, 10 * gib};
  CHECK(ranges_to_compact({deep, drained}, 10 * gib) == std::vector<std::size_t>{1});
  CHECK(ranges_to_compact({deep}, 10 * gib).empty());
}

TEST_CASE("little garbage waits, and waits longer beside large tables") {
  CHECK(ranges_to_compact({range_garbage{mib, 0}}, 0).empty());
  CHECK(ranges_to_compact({range_garbage{8 * mib, 0}}, mib).size() == 1);
  CHECK(ranges_to_compact({range_garbage{8 * mib, 0}}, gib).empty());
  CHECK(ranges_to_compact({range_garbage{256 * mib, 0}}, 100 * gib).size() == 1);
}

TEST_CASE("erasures at both ends of a backlog do not cover the backlog") {
  std::vector<erased_interval> intervals;
  for (std::uint64_t n = 0; n < 1000; ++n)
    for (const auto index : {3 * n, 1'000'000 + 7 * n}) add_erased_interval(intervals, {index, index, 2, 1});
  CHECK(intervals.size() == erased_intervals_max);
  for (const auto& one : intervals) CHECK((one.last < 3000 || one.first >= 1'000'000));

  add_erased_interval(intervals, {1, 2'000'000, 0, 0});
  REQUIRE(intervals.size() == 1);
  CHECK(intervals[0].first == 0);
  CHECK(intervals[0].last == 2'000'000);
  CHECK(intervals[0].blob_bytes == 4000);
  CHECK(intervals[0].inline_bytes == 2000);
}

TEST_CASE("blob files are emptied as far as that frees more than it copies") {
  const blob_file_garbage sparse{mib, 63 * mib}, full{64 * mib, 0}, draining{mib, 63 * mib, 0, true};
  CHECK(blob_files_to_empty({}, gib) == 0);
  CHECK(blob_files_to_empty({sparse, sparse, full}, gib) == 2);
  CHECK(blob_files_to_empty({full, sparse}, gib) == 0);
  CHECK(blob_files_to_empty({full, sparse, sparse}, gib) == 3);
  CHECK(blob_files_to_empty({draining, full}, gib) == 0);
  CHECK(blob_files_to_empty({{mib, 63 * mib, 100 * mib}}, gib) == 0);
}

TEST_CASE("one step copies no more than its limit") {
  const blob_file_garbage sparse{mib, 63 * mib}, full{64 * mib, 0};
  const std::vector files{full, full, sparse, sparse, sparse};
  CHECK(blob_files_to_empty(files, gib) == 5);
  CHECK(blob_files_to_empty(files, 100 * mib) == 1);
  CHECK(blob_files_to_empty(files, 10 * mib) == 0);
}

TEST_CASE("small blob files are merged once there are hundreds, and large ones never") {
  const blob_file_garbage tiny{4096, 0}, full{64 * mib, 0};
  CHECK(blob_files_to_empty(std::vector(256, tiny), gib) == 0);
  CHECK(blob_files_to_empty(std::vector(257, tiny), gib) == 257);
  CHECK(blob_files_to_empty(std::vector(5000, full), gib) == 0);
}
