// Our comparison and hints in RocksDB's memtables, against a plain map.
#include "cluster/base/random.hpp"
#include "cluster/storage/rocks/rocks_internal.hpp"
#include "test/support/storage/rocks_directory.hpp"

#include <doctest/doctest.h>

namespace burrow::test {

TEST_CASE("memtables keep keys of any bytes and length in the order of tables") {
  const temp_directory directory;
  const auto s = std::move(rocks_store::open(small_store(directory.path())).value());
  random chance(3);
  std::map<std::string, std::string> plain;
  for (int n = 0; n < 5000; ++n) {
    // Many are the beginning of others, and written several times.
    std::string key(chance.chance(100) ? chance.between(115, 135) : chance.between(1, 26), 'k');
    for (auto left = chance.below(3); left > 0; --left) key[chance.below(key.size())] = "\0\xFF"[chance.below(2)];
    write_batch batch;
    if (chance.chance(200)) {
      batch.erase(family::queue, key);
      plain.erase(key);
    } else {
      batch.put(family::queue, key, plain[key] = std::to_string(n));
    }
    REQUIRE(s->write(batch).ok());
  }
  const decltype(scan_page::items) expected(plain.begin(), plain.end());
  for (int flushes = 0; flushes < 2; ++flushes) {
    REQUIRE(s->scan(family::queue, {"", "", direction::ascending, 10'000}, read_tier::disk)->items == expected);
    for (const auto& [key, value] : plain) REQUIRE(s->get(family::queue, key, read_tier::disk)->value == value);
    REQUIRE(s->internals().db->Flush({}, s->internals().handle(family::queue)).ok());
  }
}

} // namespace burrow::test
