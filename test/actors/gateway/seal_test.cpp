// Receipts, cursors and names: what clients must not be able to make.
#include "actors/text/hex.hpp"
#include "actors/text/hmac.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/api/seal.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const queue_ref mine{"shop", "orders"};
const receipt sample_receipt{claim_id{77}, 3, burrow::place{123456}};

std::vector<seal_key> keys(std::initializer_list<std::uint32_t> numbers) {
  std::vector<seal_key> out;
  for (const auto n : numbers) out.push_back({n, std::string(32, static_cast<char>('a' + n))});
  return out;
}

TEST_CASE("a receipt opens where it was made, and says what it said") {
  const sealer seals{keys({1})};
  const auto text = seals.seal(mine, sample_receipt);
  CHECK(text.starts_with("r1."));
  CHECK(text.size() <= 128);
  CHECK(text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-") ==
      std::string::npos);
  CHECK(seals.open_receipt(mine, text) == sample_receipt);
  CHECK(seals.open_receipt(mine, seals.seal(mine, {claim_id{UINT64_MAX}, UINT32_MAX,
      burrow::place{UINT64_MAX}})).has_value());
}

// The values are those of Python's hmac.
TEST_CASE("receipts outlive the program: they are HMAC-SHA256 to the letter") {
  CHECK(sealer{keys({1})}.seal(mine, sample_receipt) == "r1.AU0DwMQHJkL3Zu6ufMl6mxCQd7p15A");
  const auto digits = [](std::size_t key_bytes) {
    std::string out;
    append_hex(out, hmac_sha256{std::string(key_bytes, 'k')}.of("text"));
    return out;
  };
  CHECK(digits(64) == "0414bb1d8c0c4556cdb2028727b16610ae377b1a194b6db1f853d4297f2329bc");
  CHECK(digits(65) == "5b69580123e3d7e788b7e8352ac37a3247b911c5ec0837147b74109a6382d3f5"); // the key is hashed
}

TEST_CASE("one changed, added or missing character spoils a receipt") {
  const sealer seals{keys({1})};
  const auto text = seals.seal(mine, sample_receipt);
  for (std::size_t i = 0; i < text.size(); ++i) {
    for (const char c : {'A', 'B', 'a', '0', '.', '-'}) {
      if (text[i] == c) continue;
      auto changed = text;
      changed[i] = c;
      CAPTURE(changed);
      CHECK_FALSE(seals.open_receipt(mine, changed).has_value());
    }
    CHECK_FALSE(seals.open_receipt(mine, text.substr(0, i)).has_value());
  }
  CHECK_FALSE(seals.open_receipt(mine, text + "A").has_value());
}

TEST_CASE("another queue's or tenant's receipt is invalid") {
  const sealer seals{keys({1})};
  const auto text = seals.seal(mine, sample_receipt);
  CHECK_FALSE(seals.open_receipt({"shop", "other"}, text).has_value());
  CHECK_FALSE(seals.open_receipt({"other", "orders"}, text).has_value());
  CHECK_FALSE(seals.open_receipt({"shopo", "rders"}, text).has_value());
}

TEST_CASE("what was sealed for an earlier tenant of the name does not open for the next one") {
  std::uint64_t life = 0;
  const sealer seals{keys({1}), [&](std::string_view tenant) { return tenant == "shop" ? life : 0; }};
  const auto text = seals.seal(mine, sample_receipt), page = seals.seal_name("shop", "orders");
  CHECK(sealer{keys({1})}.open_receipt(mine, text) ==
        sample_receipt); // the first life is that of accounts without a tenant
  life = 123456789012;
  CHECK_FALSE(seals.open_receipt(mine, text).has_value());
  CHECK_FALSE(seals.open_name("shop", page).has_value());
  CHECK(seals.open_receipt(mine, seals.seal(mine, sample_receipt)) == sample_receipt);
}

TEST_CASE("a cursor is no receipt, nor the other way round") {
  const sealer seals{keys({1})};
  const auto cursor = seals.seal(mine, place_cursor{burrow::place{9}, true});
  CHECK(seals.open_cursor(mine, cursor) == place_cursor{burrow::place{9}, true});
  CHECK_FALSE(seals.open_receipt(mine, "r" + cursor.substr(1)).has_value());
  CHECK_FALSE(seals.open_cursor(mine, "c" + seals.seal(mine, sample_receipt).substr(1)).has_value());
  CHECK(seals.open_name("shop", seals.seal_name("shop", "last")) == "last");
  CHECK_FALSE(seals.open_name("other", seals.seal_name("shop", "last")).has_value());
  CHECK_FALSE(seals.open_name("shop", cursor).has_value());
}

TEST_CASE("what an older key sealed stays good until that key is dropped") {
  const sealer before{keys({1})}, rotated{keys({1, 2})}, after{keys({2})};
  const auto old = before.seal(mine, sample_receipt);
  CHECK(rotated.open_receipt(mine, old) == sample_receipt);
  CHECK_FALSE(after.open_receipt(mine, old).has_value());
  CHECK(after.open_receipt(mine, rotated.seal(mine, sample_receipt)) == sample_receipt);
}

TEST_CASE("names follow native.md section 2.2") {
  for (const char* good : {"a", "é", "a b", "%", "...", "a~", "-"}) CHECK(name_problem(good).empty());
  CHECK(name_problem(std::string(255, 'x')).empty());
  using namespace std::string_literals;
  for (const auto& bad : {""s, "."s, ".."s, "~"s, "~a"s, "a/b"s, "a\0"s, "a\x1F"s, "\x7F"s, "\xFF"s, std::string(256,
      'x')}) {
    CAPTURE(bad);
    CHECK_FALSE(name_problem(bad).empty());
  }
}

TEST_CASE("percent-decoding is strict") {
  CHECK(percent_decoded("a%20%C3%A9%25") == "a é%");
  CHECK(percent_decoded("a+b") == "a+b");
  CHECK(percent_decoded("a+b", true) == "a b");
  for (const char* bad : {"%", "%1", "%zz", "a%4", "%G0"}) CHECK_FALSE(percent_decoded(bad).has_value());
  std::string out;
  percent_append(out, "a é%/");
  CHECK(percent_decoded(out) == "a é%/");
}

} // namespace
} // namespace burrow::test
