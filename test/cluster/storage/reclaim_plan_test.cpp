// When the space of erased bodies is worth a compaction.
#include "cluster/storage/rocks/blobs/reclaim_plan.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using limits::gib;
using limits::mib;

TEST_CASE("a shard is compacted when that frees at least half of what it rewrites") {
  const shard_garbage drained{{1}, 800 * mib, mib}, deep{{2}, 300 * mib, 10 * gib};
  CHECK(shards_to_compact({drained, deep}, 10 * gib) == std::vector{drained.shard});
  CHECK(shards_to_compact({deep}, 10 * gib).empty());
}

TEST_CASE("little garbage waits, and waits longer beside large tables") {
  CHECK(shards_to_compact({{{1}, mib, 0}}, 0).empty());
  CHECK(shards_to_compact({{{1}, 8 * mib, 0}}, mib).size() == 1);
  CHECK(shards_to_compact({{{1}, 8 * mib, 0}}, gib).empty());
  CHECK(shards_to_compact({{{1}, 256 * mib, 0}}, 100 * gib).size() == 1);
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
