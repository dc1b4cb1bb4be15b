#include "node/base/files/durable_file.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>

TEST_CASE("a file that goes to the disk in slices is whole") {
  std::string directory = (std::filesystem::temp_directory_path() / "burrow-file-XXXXXX").string();
  REQUIRE(::mkdtemp(directory.data()) != nullptr);
  constexpr std::size_t slice = std::size_t{256} << 10U;
  for (const std::size_t size : {3 * slice + 7, slice - 1, slice, slice + 1, std::size_t{0}}) {
    CAPTURE(size);
    std::string bytes(size, '\0');
    for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>(i % 251);
    REQUIRE(burrow::replace_file(directory, "object", bytes).ok());
    REQUIRE(burrow::append_to_file(directory, "object", bytes).ok());
    const auto stored = burrow::read_file(directory + "/object");
    REQUIRE(stored.ok());
    const bool is_whole = *stored == bytes + bytes;
    CHECK(is_whole);
  }
  std::filesystem::remove_all(directory);
}
