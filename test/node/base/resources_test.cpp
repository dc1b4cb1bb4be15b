// Detection of cgroup limits from fixture files, the sizes that follow from them, and the memory guard.
#include "cluster/replica/replica_limits.hpp"
#include "node/base/resources/disk_reserve.hpp"
#include "node/base/resources/machine.hpp"
#include "node/base/resources/memory_guard.hpp"
#include "node/base/resources/sizing.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <map>

using namespace burrow;

namespace {

constexpr const char* v2_mount = "25 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
                                 "31 25 0:27 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n";

cgroup_limits limits_of_fixture(const std::map<std::string, std::string>& files) {
  const test::temp_directory root;
  for (const auto& [path, text] : files) {
    std::filesystem::create_directories(std::filesystem::path(root.path() + path).parent_path());
    std::ofstream(root.path() + path) << text;
  }
  return read_cgroup_limits(root.path());
}

settings sized_for(const std::string& cores, const std::string& memory, std::vector<std::string> flags = {}) {
  flags.insert(flags.end(), {"--resources-cores", cores, "--resources-memory", memory});
  return load_settings(flags, {}).value().values;
}

} // namespace

TEST_CASE("cgroup v2: a container sees its limits at the root, and a quota is rounded up") {
  const auto found = limits_of_fixture({{"/proc/self/cgroup", "0::/\n"},
                                        {"/proc/self/mountinfo", v2_mount},
                                        {"/sys/fs/cgroup/cpu.max", "250000 100000\n"},
                                        {"/sys/fs/cgroup/memory.high", "max\n"},
                                        {"/sys/fs/cgroup/memory.max", "268435456\n"}});
  CHECK(found.cores.value_or(0) == 3);
  CHECK(found.memory_bytes.value_or(0) == 256 * limits::mib);
}

TEST_CASE("cgroup v2: the strictest limit of a service and its slices applies") {
  const auto found = limits_of_fixture({{"/proc/self/cgroup", "0::/a.slice/b:c.service\n"},
                                        {"/proc/self/mountinfo", v2_mount},
                                        {"/sys/fs/cgroup/a.slice/cpu.max", "400000 100000\n"},
                                        {"/sys/fs/cgroup/a.slice/memory.max", "2000\n"},
                                        {"/sys/fs/cgroup/a.slice/b:c.service/cpu.max", "max 100000\n"},
                                        {"/sys/fs/cgroup/a.slice/b:c.service/memory.high", "1000\n"}});
  CHECK(found.cores.value_or(0) == 4);
  CHECK(found.memory_bytes.value_or(0) == 1000);
}

TEST_CASE("cgroup v1: a container has only its own part of each hierarchy mounted") {
  std::map<std::string, std::string> files{
      {"/proc/self/cgroup", "5:cpuset:/other\n4:memory:/docker/abc\n3:cpu,cpuacct:/docker/abc\n0::/\n"},
      {"/proc/self/mountinfo", "40 30 0:30 /other /cg/cpuset ro - cgroup cgroup rw,cpuset\n"
                               "41 30 0:31 /docker/abc /cg/cpu,cpuacct ro master:1 - cgroup cgroup rw,cpu,cpuacct\n"
                               "42 30 0:32 /docker/ab /cg/neighbour ro - cgroup cgroup rw,memory\n"
                               "43 30 0:32 /docker/abc /cg/memory ro - cgroup cgroup rw,memory\n"},
      {"/cg/cpu,cpuacct/cpu.cfs_quota_us", "50000\n"},
      {"/cg/cpu,cpuacct/cpu.cfs_period_us", "100000\n"},
      {"/cg/neighbour/memory.limit_in_bytes", "1\n"},
      {"/cg/memory/memory.limit_in_bytes", "536870912\n"}};
  CHECK(limits_of_fixture(files).cores.value_or(0) == 1);
  CHECK(limits_of_fixture(files).memory_bytes.value_or(0) == 512 * limits::mib);
  files["/cg/cpu,cpuacct/cpu.cfs_quota_us"] = "-1\n";
  files["/cg/memory/memory.limit_in_bytes"] = "9223372036854771712\n";
  CHECK_FALSE(limits_of_fixture(files).cores.has_value());
  CHECK_FALSE(limits_of_fixture(files).memory_bytes.has_value());
}

TEST_CASE("missing or malformed cgroup files impose no limit") {
  CHECK_FALSE(limits_of_fixture({}).cores.has_value());
  for (const std::string path : {"/", "", "relative", "/../outside"}) {
    for (const std::string text : {"", "0 0", "5", "x y", "100 0", "99999999999999999999999 1"}) {
      CHECK_FALSE(limits_of_fixture({{"/proc/self/cgroup", "0::" + path + "\n"},
                                     {"/proc/self/mountinfo", std::string("short line\n") + v2_mount},
                                     {"/sys/fs/cgroup/cpu.max", text}})
                      .cores.has_value());
    }
  }
}

TEST_CASE("threads follow the cores") {
  const auto threads = [](const std::string& cores, const std::string& memory = "64GiB") {
    const auto s = sized_for(cores, memory);
    return std::vector<std::uint64_t>{s.http_threads, s.actor_threads, sizing_of(s, 64).readers};
  };
  using counts = std::vector<std::uint64_t>;
  CHECK(threads("1") == counts{1, 2, 2});
  CHECK(threads("3") == counts{1, 2, 2});
  CHECK(threads("4") == counts{2, 3, 2});
  CHECK(threads("16") == counts{8, 8, 4});
  CHECK(threads("192") == counts{16, 16, 8});
  CHECK(threads("192", "256MiB") == counts{2, 3, 2});
}

TEST_CASE("buffers follow the memory, up to the sizes of release 0.1.0") {
  const auto small = sized_for("2", "256MiB"), large = sized_for("2", "64GiB");
  CHECK(small.block_cache == 8 * limits::mib);
  CHECK(small.write_buffer == 16 * limits::mib);
  CHECK(small.wal == 32 * limits::mib);
  CHECK(small.http_connections == 2048);
  CHECK(sizing_of(small, 64).shard_cache_bytes == 512 * limits::kib);
  CHECK(sizing_of(sized_for("2", "128MiB"), 64).http_buffer_bytes > limits::entry_bytes_max);
  CHECK(settings_text(large).empty());
  CHECK(sizing_of(large, 64).http_buffer_bytes == limits::http_buffered_bytes_max);
  CHECK(sizing_of(large, 64).shard_cache_bytes == limits::shard_cache_bytes_max);
}

TEST_CASE("the disk reserve follows the volume and the store, unless it is set") {
  using mebibytes = std::vector<std::uint64_t>;
  const auto low_stop_wal = [](std::uint64_t volume_mib, std::uint64_t tables_mib,
                               std::vector<std::string> flags = {}) {
    auto loaded = load_settings(flags, {}).value();
    if (!loaded.is_set("disk.low")) loaded.values.disk_low = automatic_value;
    resolve_automatic_settings(loaded, {2, 8 * limits::gib}, volume_mib << 20U);
    const auto& with = loaded.values;
    return mebibytes{disk_reserve_of(with, volume_mib << 20U, tables_mib << 20U) >> 20U, with.disk_stop >> 20U,
                     with.wal >> 20U};
  };
  CHECK(low_stop_wal(1'000'000, 0) == mebibytes{1024, 256, 128});
  CHECK(low_stop_wal(1'000'000, 200'000) == mebibytes{11'024, 256, 128});
  CHECK(low_stop_wal(0, 0) == mebibytes{1024, 256, 128});
  CHECK(low_stop_wal(512, 200) == mebibytes{264, 32, 8});
  CHECK(low_stop_wal(2048, 0) == mebibytes{512, 128, 32});
  CHECK(low_stop_wal(512, 0) == mebibytes{128, 32, 8});
  CHECK(low_stop_wal(512, 0, {"--store-wal=128MiB"}) == mebibytes{288, 32, 128});
  CHECK(low_stop_wal(1'000'000, 200'000, {"--disk-low=300MiB"}) == mebibytes{300, 256, 128});
  CHECK(low_stop_wal(1'000'000, 200'000, {"--disk-low=100MiB"}) == mebibytes{100, 25, 128});
  CHECK(low_stop_wal(1'000'000, 200'000, {"--disk-low-per-cent=5"}) == mebibytes{50'000, 256, 128});
  CHECK(low_stop_wal(1'000'000, 200'000, {"--disk-low-per-cent=0"}) == mebibytes{1024, 256, 128});
  CHECK(low_stop_wal(1'000'000, 0, {"--disk-stop=2GiB"}) == mebibytes{2688, 2048, 128});
}

TEST_CASE("an explicit value overrides auto, and auto overrides an earlier value") {
  CHECK(sized_for("16", "8GiB", {"--http-threads", "1"}).http_threads == 1);
  const auto loaded = load_settings({"--resources-cores=8", "--resources-memory=8GiB", "--http-threads=auto"},
                                    {"BURROW_HTTP_THREADS=1"});
  CHECK(loaded.value().values.http_threads == 4);
  CHECK_FALSE(loaded.value().is_set("http.threads"));
  CHECK(load_settings({"--resources-cores=auto"}, {}).value().values.cores == detect_resources().cores);
  CHECK_FALSE(load_settings({"--http-threads=0"}, {}).ok());
  CHECK_FALSE(load_settings({"--shards=auto"}, {}).ok());
}

TEST_CASE("memory is short above 65 % of the limit, or earlier if the limit is small") {
  using namespace std::chrono_literals;
  for (const auto& row : std::map<std::uint64_t, std::uint64_t>{{256, 128}, {300, 172}, {1000, 650}}) {
    const auto limit = row.first, threshold = row.second;
    CAPTURE(limit);
    std::uint64_t used = 0;
    memory_guard guard(limit * limits::mib, [&used] { return used * limits::mib; });
    auto now = memory_guard::clock::now();
    const auto after_using = [&](std::uint64_t mib) {
      used = mib;
      return now += 1s;
    };
    CHECK_FALSE(guard.check_short(after_using(threshold - 1)));
    CHECK(guard.check_short(after_using(threshold + 1)));
    CHECK(guard.read_delay(now) == 0ms);
    CHECK(guard.read_delay(after_using(threshold + limit * 7 / 100)) == 100ms);
    CHECK(guard.read_delay(after_using(threshold + limit * 12 / 100)) == 1s);
    CHECK(guard.read_delay(now += 2s) == 1s);
    CHECK(guard.read_delay(now += 2s) == 100ms);
    CHECK_FALSE(guard.check_short(after_using(threshold - 1)));
  }
  CHECK(anonymous_memory_bytes() > 0);
}
