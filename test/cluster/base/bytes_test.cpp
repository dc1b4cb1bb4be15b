#include "cluster/base/bytes.hpp"

#include "cluster/base/key_order.hpp"
#include "cluster/base/random.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace std::string_view_literals;

TEST_CASE("numbers have the bytes of the disk format") {
  std::string bytes;
  byte_writer out(bytes);
  out.u16(0x0102);
  out.u32(0x83040506);
  out.u64(0xF708090A0B0C0D0E);
  out.varint(300);
  out.varint(~std::uint64_t{0});
  CHECK(bytes == "\1\2\x83\4\5\6\xF7\x08\x09\x0A\x0B\x0C\x0D\x0E\xAC\2\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\1");
  byte_reader in(bytes);
  CHECK(in.u16() == 0x0102);
  CHECK(in.u32() == 0x83040506);
  CHECK(in.u64() == 0xF708090A0B0C0D0E);
  CHECK(in.varint() == 300);
  CHECK(in.varint() == ~std::uint64_t{0});
  CHECK(in.done());
}

TEST_CASE("a varint that is cut off or has more than 64 bits is none") {
  for (const auto bytes : {""sv, "\x80"sv, "\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\2"sv}) {
    byte_reader in(bytes);
    CHECK(in.varint() == 0);
    CHECK_FALSE(in.ok());
  }
}

TEST_CASE("keys are ordered as strings are") {
  burrow::random chance(1);
  const auto any = [&] {
    std::string key(chance.below(28), 'k');
    for (auto n = key.empty() ? 0 : chance.below(3); n > 0; --n) key[chance.below(key.size())] = "\0\xFF"[n - 1];
    return key;
  };
  for (int n = 0; n < 20'000; ++n) {
    const auto a = any(), b = any();
    REQUIRE(key_order{}(a, b) == (a < b));
  }
}
