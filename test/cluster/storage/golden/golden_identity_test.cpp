// test/golden/format-1-identity: tenants, keys and what else identity keeps in shard 0.
// BURROW_GOLDEN_IDENTITY_WRITE=DIR writes the present form there instead.
#include "cluster/codec/identity_codec.hpp"
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/cluster/identity_golden.hpp"
#include "test/support/storage/rocks_golden.hpp"
#include "test/support/source_directory.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const replica_options metadata_shard{shard_id{0}, node_id{77}, false, nullptr};
const std::string golden_identity = source_directory() + "/test/golden/format-1-identity";

std::map<std::uint16_t, identity::page> golden_pages() {
  std::map<std::uint16_t, identity::page> out;
  for (const auto& one : golden_tenants()) out[identity::page_of(one.name)].tenants.push_back(one);
  for (const auto& one : golden_credentials()) out[identity::page_of(one.id)].credentials.push_back(one);
  for (auto& [index, page] : out) page.version = 1 + index;
  return out;
}

/// Never changed: what it leaves is in the directory.
void play_identity(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, metadata_shard);
  for (const auto& [index, page] : golden_pages())
    shard.run(
        {{}, {}, queue::registry_put{identity::page_key(index), codec::encode_identity_page(index, page).value()}});
  shard.run({{}, {}, queue::registry_put{"identity/on", "2023-11-14, when n1 started with it"}});
  shard.run({{}, {}, queue::registry_put{"identity/secret", golden_secret_key}});
  shard.finish();
}

/// The fields that 0.3.0 added to a tenant.
identity::page golden_origins_page() {
  auto tenant = golden_tenants().front();
  tenant.project_name = "Läden";
  tenant.is_local = true;
  tenant.urls_revoked = {1'700'000'001'000};
  return {1, {tenant}, {}};
}

void play_origins(store& s) {
  direct_shard shard(s, metadata_shard);
  const auto page = golden_origins_page();
  const auto index = identity::page_of(page.tenants.front().name);
  shard.run({{}, {}, queue::registry_put{identity::page_key(index), codec::encode_identity_page(index, page).value()}});
  shard.finish();
}

} // namespace

TEST_CASE("the origin of a tenant leaves the same bytes today, and is read back") {
  const auto golden = source_directory() + "/test/golden/format-1-queue-v6-tenants";
  check_golden("BURROW_GOLDEN_TENANTS_WRITE", golden, play_origins);
  const auto page = golden_origins_page();
  const auto index = identity::page_of(page.tenants.front().name);
  CHECK(codec::decode_identity_page(index, codec::encode_identity_page(index, page).value()).value() == page);
}

TEST_CASE("the records of identity leave the same bytes today") {
  check_golden("BURROW_GOLDEN_IDENTITY_WRITE", golden_identity, play_identity);
}

TEST_CASE("tenants and keys of the golden directory are read as they were written, and can be changed") {
  const temp_directory copy;
  copy_files(golden_identity, copy.path());
  const auto s = rocks_store::open(small_store(copy.path()));
  REQUIRE(s.ok());
  direct_shard shard(**s, metadata_shard);
  REQUIRE(shard.why_not == "");
  const auto found = shard.ask({{}, queue::registry_get{"identity/"}}).first;
  std::map<std::uint16_t, identity::page> pages;
  for (const auto& [key, value] : std::get<queue::registry_answer>(found).items) {
    const auto index = identity::page_in_key(key);
    if (!index) continue;
    const auto page = codec::decode_identity_page(*index, value);
    REQUIRE(page.ok());
    pages[*index] = *page;
  }
  CHECK(pages == golden_pages());
  auto& [index, page] = *pages.begin();
  ++page.version;
  const auto done = shard.run(
      {{}, {}, queue::registry_put{identity::page_key(index), codec::encode_identity_page(index, page).value()}});
  CHECK(std::get<queue::done_reply>(done).problem == errc::ok);
}

} // namespace burrow::test
