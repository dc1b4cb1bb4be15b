// The cookie that keeps a browser signed in: sealed, opened and found in a request.
#include "actors/gateway/access/session.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

http_request with_fields(std::vector<std::pair<std::string_view, std::string_view>> fields = {}) {
  http_request r;
  r.fields = std::move(fields);
  return r;
}

TEST_CASE("a session opens with the cluster's key until it is over, and not changed in a letter") {
  const secret_keys keys({{0, std::string(32, 'k')}}), others({{0, std::string(32, 'o')}});
  const hash128 here{1, 2}, restored{1, 3}; // which has the same keys
  const instant now{1'900'000'000'000};
  const std::string nonce(secret_nonce_bytes, 'n');
  const auto value = seal_session(keys, here, {"BKID", "s3cret", now + session_time}, nonce);
  const auto open = open_session(keys, here, value, now);
  REQUIRE(open.has_value());
  CHECK(open->id == "BKID");
  CHECK(open->secret == "s3cret");
  CHECK(value.find("s3cret") == std::string::npos);
  CHECK_FALSE(open_session(keys, here, value, now + session_time).has_value());
  CHECK_FALSE(open_session(others, here, value, now).has_value());
  CHECK_FALSE(open_session(keys, restored, value, now).has_value());
  for (std::size_t i = 0; i + 1 < value.size(); ++i) { // the last letter has bits that mean nothing
    auto wrong = value;
    wrong[i] = wrong[i] == '7' ? '8' : '7';
    CAPTURE(i);
    CHECK_FALSE(open_session(keys, here, wrong, now).has_value());
  }
  for (const char* text :
       {"", ".", "..", "1", "x.y.z", "9999999999.", "9999999999.a", "9999999999..", "99999999999999999999.a.b"})
    CHECK_FALSE(open_session(keys, here, text, now).has_value());
  CHECK(seal_session(secret_keys({}), here, {"a", "b", now}, nonce).empty());
}

TEST_CASE("the cookie counts for pages of the same origin, by the name that fits the connection") {
  using cookie_fields = std::vector<std::pair<std::string_view, std::string_view>>;
  const std::string_view cookies = "a=1; burrow=plain; burrow-account=people; __Host-burrow=safe";
  auto plain = with_fields(cookie_fields{{"Cookie", cookies}});
  CHECK(session_cookie(plain) == "people"); // those of an account have another one, on listeners of their own
  plain.admin = true;
  CHECK(session_cookie(plain) == "plain");
  auto safe = with_fields(cookie_fields{{"Cookie", cookies}, {"Sec-Fetch-Site", "same-origin"}});
  safe.tls = safe.admin = true;
  CHECK(session_cookie(safe) == "safe");
  CHECK(session_cookie(with_fields(cookie_fields{{"Cookie", cookies}, {"Sec-Fetch-Site", "same-site"}})).empty());
  CHECK(session_cookie(with_fields(cookie_fields{{"Cookie", "xburrow=1; burrowx=2"}})).empty());
  CHECK(session_field("v", safe) == "__Host-burrow=v; Path=/; HttpOnly; SameSite=Strict; Max-Age=43200; Secure");
  CHECK(session_field("", plain) == "burrow=; Path=/; HttpOnly; SameSite=Strict; Max-Age=0");
}

} // namespace
} // namespace burrow::test
