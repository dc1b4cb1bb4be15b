// When a member gives up its store and begins anew: on proven loss, where others vote on all that it holds. Never else.
#include "node/base/files/data_directory.hpp"

#include "cluster/placement/join.hpp"
#include "cluster/storage/format.hpp"
#include "cluster/storage/keys.hpp"
#include "cluster/storage/rocks/rocks_marker.hpp"
#include "node/base/files/cluster_files.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <vector>

using namespace burrow;
namespace fs = std::filesystem;

namespace {

constexpr node_id own{11}, other{12}, third{13};

/// The directory of a node "n1" of three, with a synced and marked store; shard 1 has the voters given.
struct member_directory {
  settings with;
  std::string path;

  explicit member_directory(const std::vector<node_id>& voters) {
    std::string name = (fs::temp_directory_path() / "burrow-member-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = with.data = name;
    auto opened = rocks_store::open(store_options(with));
    REQUIRE(opened.ok());
    for (int n = 0; n < 5; ++n) {
      write_batch batch;
      batch.put(family::queue, "key" + std::to_string(n), std::string(5000, 'v'));
      REQUIRE((*opened)->write(batch).ok());
    }
    REQUIRE((*opened)->flush_idle().ok());
    write_batch batch;
    batch.put(family::queue, "later", std::string(5000, 'v'));
    REQUIRE((*opened)->write(batch).ok());
    REQUIRE((*opened)->close().ok());
    REQUIRE(write_cluster_file(path, known(voters)).ok());
  }
  ~member_directory() { fs::remove_all(path); }
  member_directory(const member_directory&) = delete;
  member_directory& operator=(const member_directory&) = delete;

  static placement::map_order known(const std::vector<node_id>& voters) {
    placement::map_order out{{1, 2}, {}, {}};
    for (const auto node : {own, other, third}) {
      const auto name = "n" + std::to_string(node.value - 10);
      out.nodes.push_back({node, name, "z" + name, "127.0.0.1:" + std::to_string(7000 + node.value), "", "", "1"});
    }
    out.map.epoch = 4;
    out.map.shards.resize(2);
    std::uint64_t replica = 1;
    for (auto& shard : out.map.shards) {
      const auto& of = &shard == out.map.shards.data() ? std::vector{own, other, third} : voters;
      for (const auto node : of) shard.voters.push_back({{replica++}, node});
      shard.leaders = of;
    }
    out.map.next_replica = {replica};
    return out;
  }

  void for_each(const std::string& extension, const std::function<void(const fs::path&)>& what) const {
    int met = 0;
    for (const auto& file : fs::directory_iterator(path + "/rocks"))
      if (file.path().extension() == extension) what(file.path()), ++met;
    REQUIRE(met > 0);
  }
  void lose_synced_writes() const {
    for_each(".log", [](const fs::path& wal) { fs::resize_file(wal, fs::file_size(wal) / 2); });
  }

  /// What a start comes to, as far as the store goes.
  [[nodiscard]] errc start() const {
    const auto opened = data_directory::open(with, [](node_id drawn) -> result<codec::node_record> {
      return codec::node_record{drawn, {1, 2}, 1, 1, keys::format_version};
    });
    if (opened) ::close(opened->lock);
    return opened.code();
  }
  [[nodiscard]] bool set_aside() const { return last_set_aside(path).ms != 0; }
};

} // namespace

TEST_CASE("a member that has lost synced writes begins anew, with its store set aside") {
  const member_directory d({own, other, third});
  d.lose_synced_writes();
  CHECK(d.start() == errc::ok);
  CHECK(d.set_aside());
}

TEST_CASE("the only voter of a shard keeps its store, whatever it has lost") {
  const member_directory d({own});
  d.lose_synced_writes();
  CHECK(d.start() == errc::lost_writes);
  CHECK_FALSE(d.set_aside());
}

TEST_CASE("a member that the map does not name keeps its store") {
  member_directory d({own, other, third});
  d.with.node = "renamed";
  d.lose_synced_writes();
  CHECK(d.start() == errc::lost_writes);
  CHECK_FALSE(d.set_aside());
}

TEST_CASE("a member rolled back to a version that cannot read its store keeps it") {
  const member_directory d({own, other, third});
  d.for_each(".sst", [](const fs::path& path) {
    std::fstream table(path, std::ios::in | std::ios::out | std::ios::binary);
    table.seekp(-12, std::ios::end); // the version of the table's format
    table.put('\xff');
  });
  CHECK(d.start() == errc::config_invalid);
  CHECK_FALSE(d.set_aside());
}

TEST_CASE("a member whose mark is missing keeps its store: nothing is proven") {
  const member_directory d({own, other, third});
  fs::remove(d.path + "/SYNCED");
  CHECK(d.start() == errc::corrupt);
  CHECK_FALSE(d.set_aside());
}

TEST_CASE("a directory says from when on older programs cannot read its shards") {
  const auto format = [](const settings& with, const node_former& form) {
    const auto opened = data_directory::open(with, form);
    REQUIRE(opened.ok());
    ::close(opened->lock);
    return opened->identity.format;
  };
  const auto joins = [](node_id drawn) -> result<codec::node_record> {
    return codec::node_record{drawn, {1, 2}, 1, 1, keys::format_version};
  };
  const member_directory member({own, other, third});
  fs::remove_all(member.path + "/rocks");
  fs::remove(member.path + '/' + synced_marker::file_name);
  CHECK(format(member.with, joins) == keys::format_version);
  CHECK(format(member.with, nullptr) == keys::format_version); // opening does not raise it
  fs::remove_all(member.path);
  CHECK(format(member.with, nullptr) == keys::format_latest); // a new node has nothing to go back to
}
