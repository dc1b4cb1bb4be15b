#include "cluster/identity/credential.hpp"

#include "cluster/identity/token.hpp"

#include <doctest/doctest.h>

namespace burrow::identity {
namespace {
using names = std::vector<std::string>;

std::string counting(std::size_t size, unsigned char from = 0) {
  std::string out;
  for (std::size_t i = 0; i < size; ++i) out += static_cast<char>(from + i * 7);
  return out;
}

TEST_CASE("each role may what the contract says of it, and nothing else") {
  using enum right;
  const std::vector<right> all{open, known, read, insert, take, manage, watch, operate, entrust};
  const std::vector<std::pair<role, std::vector<right>>> table{
      {role::reader, {read}},
      {role::producer, {insert}},
      {role::consumer, {read, take}},
      {role::owner, {read, insert, take, manage}},
      {role::worker, {read, insert, take}},
      {role::monitor, {watch}},
      {role::operator_, {read, insert, take, manage, watch, operate, entrust}}};
  for (const auto& [who, rights] : table) {
    for (const auto one : all) {
      const auto name = to_string(who);
      CAPTURE(name);
      CAPTURE(static_cast<int>(one));
      const bool wanted = one == open || one == known || std::ranges::count(rights, one) > 0;
      CHECK(may(who, one) == wanted);
      // The documents tell people what the code does.
      if (one != open && one != known) CHECK((to_string(one).find(to_string(who)) != std::string_view::npos) == wanted);
    }
    CHECK(role_of(to_string(who)) == who);
  }
  CHECK_FALSE(role_of("root"));
  CHECK_FALSE(role_of(""));
}

TEST_CASE("a pattern is a name, or the beginning of names") {
  CHECK(matches({}, "anything"));
  CHECK(matches({"orders"}, "orders"));
  CHECK_FALSE(matches({"orders"}, "orders2"));
  CHECK(matches({"bills", "orders*"}, "orders2"));
  CHECK(matches({"orders*"}, "orders"));
  CHECK_FALSE(matches({"orders*"}, "order"));
  CHECK(matches({"*"}, "x"));
  CHECK(is_pattern("a*"));
  for (const std::string bad : {"", "a\n", "~settings"}) CHECK_FALSE(is_pattern(bad));
  CHECK_FALSE(is_pattern(std::string(256, 'a')));
}

TEST_CASE("what patterns let a list show comes in order, and once") {
  using list = std::vector<name_range>;
  CHECK(ranges_of({}, "") == list{{"", false}});
  CHECK(ranges_of({"b*", "a", "a*", "b1", "c"}, "") == list{{"a", false}, {"b", false}, {"c", true}});
  CHECK(ranges_of({"orders*", "bills"}, "ord") == list{{"orders", false}});
  CHECK(ranges_of({"orders*"}, "orders-eu") == list{{"orders-eu", false}});
  CHECK(ranges_of({"orders", "orders"}, "") == list{{"orders", true}});
  CHECK(ranges_of({"orders"}, "orders-eu").empty());
  CHECK(ranges_of({"ab", "a"}, "") == list{{"a", true}, {"ab", true}});
}

TEST_CASE("an id and a secret are made of chance, and a lost letter shows") {
  const auto id = make_id(counting(id_chance_bytes));
  CHECK(id.size() == 20);
  CHECK(id.starts_with("BK"));
  const auto secret = make_secret(counting(secret_chance_bytes));
  REQUIRE(secret);
  CHECK(secret->size() == secret_bytes);
  CHECK(is_whole(*secret));
  CHECK(*secret != *make_secret(counting(secret_chance_bytes, 1)));
  for (std::size_t i = 0; i < secret->size(); ++i) {
    auto wrong = *secret;
    wrong[i] = wrong[i] == 'x' ? 'y' : 'x';
    CHECK_FALSE(is_whole(wrong));
  }
  CHECK_FALSE(is_whole(secret->substr(1)));
  CHECK_FALSE(make_secret(std::string(secret_chance_bytes, '\xff')));
}

TEST_CASE("the check sum is the CRC-32 that everybody has") {
  // zlib.crc32(b"A" * 34) in six digits of base 62, the highest first.
  CHECK(is_whole("AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA2vrdcY"));
}

TEST_CASE("a token is read back, and nothing else is one") {
  const auto text = token_text("BKAAAAAAAAAAAAAAAAAA", "s3cret");
  const auto read = read_token(text);
  REQUIRE(read);
  CHECK(read->id == "BKAAAAAAAAAAAAAAAAAA");
  CHECK(read->secret == "s3cret");
  for (const std::string_view bad : {"", "brw_", "brw_x", "brw_x_", "brw__x", "BRW_x_y", "Bearer brw_x_y"})
    CHECK_FALSE(read_token(bad));
}

TEST_CASE("what is written like a token is found in any text, and its secret masked") {
  const auto secret = *make_secret(counting(secret_chance_bytes));
  const auto token = token_text("BKAAAAAAAAAAAAAAAAAA", secret);
  std::string line = "GET /v1.0/a/";
  line.append(token).append("?x=").append(token).append(" brw_short_x");
  CHECK(has_secret(line));
  mask_secrets(line);
  CHECK(line == "GET /v1.0/a/brw_BKAAAAAAAAAAAAAAAAAA_...?x=brw_BKAAAAAAAAAAAAAAAAAA_... brw_short_x");
  CHECK_FALSE(has_secret(line));
  CHECK_FALSE(has_secret("brw_BKAAAAAAAAAAAAAAAAAA"));
  std::string own = "GET /" + token_text("deployment0000000001", "a-secret/of.one's-own~that+is=long") + " 401";
  CHECK_FALSE(is_secret("a-secret/of.one's-own~that+is=long-enough"));
  own.erase(own.find('\''), 1);
  mask_secrets(own);
  CHECK(own == "GET /brw_deployment0000000001_... 401");
  CHECK_FALSE(has_secret("brw_BKAAAAAAAAAAAAAAAAAA_"));
}

TEST_CASE("a whole secret is known without its id, and nothing else that is as long") {
  const auto secret = *make_secret(counting(secret_chance_bytes));
  for (const std::string begin : {"", "/v1.0/a/q/", "/v1.0/a/q/burrow_", "x%5F", "BKAAAAAAAAAAAAAAAAAA:"})
    for (const std::string end : {"", "/", "%20x", "?a=b"}) {
      auto line = begin + secret + end;
      CHECK(has_secret(line));
      mask_secrets(line);
      CHECK(line == begin + "..." + end);
    }
  auto wrong = secret;
  wrong.back() = wrong.back() == 'x' ? 'y' : 'x';
  CHECK_FALSE(has_secret(wrong));
  CHECK_FALSE(has_secret(secret.substr(1)));
  CHECK_FALSE(has_secret("/v1.0/a/q/da39a3ee5e6b4b0d3255bfef95601890afd80709"));
}

TEST_CASE("records out of bounds are none") {
  credential good;
  good.id = "BKAAAAAAAAAAAAAAAAAA";
  good.tenant = tenant_number_min;
  CHECK(is_valid(good));
  const auto without = [&](auto change) {
    auto bad = good;
    change(bad);
    return !is_valid(bad);
  };
  CHECK(without([](auto& c) { c.id = "short"; }));
  CHECK(without([](auto& c) { c.id[3] = '_'; }));
  CHECK(without([](auto& c) { c.tenant = 0; }));
  CHECK(without([](auto& c) { c.role = role::operator_; }));
  CHECK(without([](auto& c) { c.role = static_cast<role>(9); }));
  CHECK(without([](auto& c) { c.queues.assign(17, "a"); }));
  CHECK(without([](auto& c) { c.queues = {""}; }));
  CHECK(without([](auto& c) { c.label = "a\nb"; }));
  good.tenant = 0;
  good.role = role::monitor;
  CHECK(is_valid(good));
  tenant t;
  t.name = "shop";
  CHECK_FALSE(is_valid(t));
  t.number = tenant_number_max;
  CHECK(is_valid(t));
  t.name.clear();
  CHECK_FALSE(is_valid(t));
}

} // namespace
} // namespace burrow::identity
