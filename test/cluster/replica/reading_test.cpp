#include "cluster/replica/state/reading.hpp"

#include "cluster/storage/memory_store.hpp"

#include <doctest/doctest.h>

using namespace burrow;

TEST_CASE("many items are read as each of them is, and in their order") {
  memory_store disk;
  write_batch batch;
  for (const char* const key : {"a", "b", "d"}) batch.put(family::body, key, std::string("body ") + key);
  batch.put(family::queue, "a", "record a");
  REQUIRE(disk.write(batch).ok());

  const auto key = [](family where, std::string what) { return load_item{where, std::move(what)}; };
  const std::vector<load_item> wanted{key(family::body, "d"),
                                      key(family::body, "a"),
                                      key(family::body, "c"),
                                      key(family::queue, "a"),
                                      {family::body, scan_request{"a", "c", direction::ascending, 5}},
                                      key(family::body, "b")};
  std::vector<std::string> got;
  for (auto& item : read_items(disk, wanted)) {
    REQUIRE(item.value.ok());
    if (const auto* const one = std::get_if<store::lookup>(&*item.value))
      got.push_back(one->found ? one->value : "-");
    else
      got.push_back(std::to_string(std::get<scan_page>(*item.value).items.size()) + " pairs");
  }
  CHECK(got == std::vector<std::string>{"body d", "body a", "-", "record a", "2 pairs", "body b"});
}
