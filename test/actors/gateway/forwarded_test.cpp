// What a trusted proxy says about the URL of a request.
#include "actors/gateway/access/forwarded.hpp"

#include "actors/gateway/access/session.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using proxy_headers = std::vector<std::pair<std::string_view, std::string_view>>;

http_request proxied(proxy_headers headers, std::string_view host = "node:8080") {
  http_request request;
  request.fields = std::move(headers);
  request.host = host;
  request.path = "/v1.0";
  request.forwarded = forwarded_url_of(request);
  return request;
}

std::string public_url(proxy_headers headers, std::string_view host = "node:8080") {
  const auto request = proxied(std::move(headers), host);
  return (request.is_public_https() ? "https://" : "http://") + std::string{request.public_host()} +
         request.public_path();
}

TEST_CASE("a proxy's headers give the scheme, host, port and prefix") {
  CHECK(public_url({}) == "http://node:8080/v1.0");
  CHECK(public_url({{"X-Forwarded-Proto", "HTTPS, http"}, {"X-Forwarded-Host", "a.example, b.example"}}) ==
        "https://a.example/v1.0");
  CHECK(public_url({{"Forwarded", "for=1.2.3.4; Proto=https;host=\"[::1]:8443\", proto=http"}}) ==
        "https://[::1]:8443/v1.0");
  CHECK(public_url({{"Forwarded", "proto=https"}, {"X-Forwarded-Proto", "http"}}) == "http://node:8080/v1.0");
  CHECK(public_url({{"X-Forwarded-Host", "a"}, {"X-Forwarded-Port", "81"}}) == "http://a:81/v1.0");
  CHECK(public_url({{"X-Forwarded-Host", "node"}, {"X-Forwarded-Port", "80"}}) == "http://node/v1.0");
  CHECK(public_url({{"X-Forwarded-Port", "81"}}, "a") == "http://a:81/v1.0");
  CHECK(public_url({{"X-Forwarded-Port", "81"}}) == "http://node:8080/v1.0");
  CHECK(public_url({{"X-Forwarded-Host", "node"}}) == "http://node:8080/v1.0");
  CHECK(public_url({{"X-Forwarded-Prefix", "/"}}) == "http://node:8080/v1.0");
  for (const char* const prefix : {"/a/b", "/a/b/"})
    CHECK(public_url({{"X-Forwarded-Prefix", prefix}}) == "http://node:8080/a/b/v1.0");
}

TEST_CASE("malformed values from a proxy are ignored") {
  const std::string too_long = "/" + std::string(255, 'a');
  for (const char* const prefix :
       {"a", "//evil.example", "//", "/a//b", "/..", "/a/./b", "/a;Domain=x", "/a\"", "/a>", "/a b", "/\\x", "/a?b"})
    CHECK(public_url({{"X-Forwarded-Prefix", prefix}}) == "http://node:8080/v1.0");
  CHECK(public_url({{"X-Forwarded-Prefix", too_long}}) == "http://node:8080/v1.0");
  for (const char* const value : {"a/b", "a@b", "<a>", "a b"})
    CHECK(public_url({{"X-Forwarded-Host", value}, {"X-Forwarded-Proto", value}}) == "http://node:8080/v1.0");
  for (const char* const port : {"0", "65536", "-1", "8x"})
    CHECK(public_url({{"X-Forwarded-Port", port}}, "a") == "http://a/v1.0");
}

TEST_CASE("the session cookie is limited to the proxy's prefix, and the one with the longest path counts") {
  const auto request = proxied({{"X-Forwarded-Proto", "https"},
                                {"X-Forwarded-Prefix", "/live"},
                                {"Cookie", "__Secure-burrow-account=ours; __Secure-burrow-account=outer"}});
  CHECK(session_field("", request) ==
        "__Secure-burrow-account=; Path=/live/; HttpOnly; SameSite=Strict; Max-Age=0; Secure");
  CHECK(session_cookie(request) == "ours");
  CHECK(session_field("v", proxied({{"X-Forwarded-Proto", "https"}})).starts_with("__Host-burrow-account=v; Path=/;"));
}

} // namespace
} // namespace burrow::test
