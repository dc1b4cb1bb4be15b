#include "node/base/text.hpp"

#include <doctest/doctest.h>

#include <array>

using namespace burrow;

TEST_CASE("an exact size reads back as itself") {
  for (const std::uint64_t n : {0ULL, 1ULL, 1023ULL, 1024ULL, 1536ULL, 1ULL << 20, 3ULL << 30, (1ULL << 40) + 1})
    CHECK(parse_size(exact_size(n)) == n);
  CHECK(exact_size(64ULL << 20) == "64 MiB");
}

TEST_CASE("numbers are digits only, and do not overflow") {
  CHECK(parse_number("18446744073709551615") == 18446744073709551615ULL);
  for (const auto* bad : {"18446744073709551616", "", "-1", "+1", " 1", "1 ", "0x1", "1e3"}) CHECK(!parse_number(bad));
  CHECK(!parse_size("99999999999999 TiB"));
}

TEST_CASE("counts, sizes and durations have their usual spellings") {
  for (const std::string text : {"100000", "100_000", "1e5", "1E+05", "100000.0", "1.000e5"})
    CHECK_MESSAGE(parse_count(text) == 100'000U, text);
  for (const std::string text : {"1536MiB", "1.5Gi", "1.5 gib", "1_572_864 KiB", "1610612736 B", "1.610612736e+09"})
    CHECK_MESSAGE(parse_size(text) == 1'610'612'736U, text);
  for (const std::string text : {"5GB", "5G", "5000 mb", "5e6kB"})
    CHECK_MESSAGE(parse_size(text) == 5'000'000'000U, text);
  for (const std::string text :
       {"5_400", "1h30m", "1h30m0s", "1.5h", "90 min", "1 hour 30 minutes", "PT1H30M", "5400000ms"})
    CHECK_MESSAGE(parse_seconds(text) == 5400U, text);
  CHECK(parse_seconds("P1DT1M") == 86'460U);
  CHECK(parse_seconds("2w") == 1'209'600U);
  for (const std::string text :
       {"", "-1", "1.5", "1.000", "1,000", "_1", "1_", "1__0", "1e", "1e30", "1.", "1 1", "1x"})
    CHECK_MESSAGE(!(parse_count(text) || parse_size(text) || parse_seconds(text)), text);
  for (const std::string text : {"1M", "P1M", "1y", "1h30", "1m1h", "500ms", "P", "h", "99999999999999999w"})
    CHECK_MESSAGE(!parse_seconds(text), text);
}

TEST_CASE("a nearest name is offered only if it is near") {
  const std::array<std::string, 3> names{"status", "version", "bench"};
  CHECK(nearest("statsu", names) == "status");
  CHECK(nearest("verson", names) == "version");
  CHECK(!nearest("quarterly-report", names));
}

TEST_CASE("a table has one line a row and no trailing spaces") {
  CHECK(table_text({"NAME", "N"}, {{"a", "1"}, {"long", "20"}}, true) == "NAME   N\na      1\nlong  20\n");
  CHECK(table_text({"NAME", "N"}, {{"a", "1"}}, false) == "a  1\n");
}

TEST_CASE("what a client stored is harmless on a terminal") {
  CHECK(one_line("a\x1b[31mb\nc", 20) == "a.[31mb.c");
  CHECK(one_line("abcdef", 3) == "abc...");
}

TEST_CASE("names are encoded as one segment of a path") {
  CHECK(url_segment("a/b c?") == "a%2Fb%20c%3F");
  CHECK(url_segment("\xc3\xa4~-._") == "%C3%A4~-._");
}
