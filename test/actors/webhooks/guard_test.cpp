// Which addresses and URLs are allowed. Only pure functions are called: nothing here opens a socket.
#include "actors/webhooks/rules/policy.hpp"
#include "actors/webhooks/rules/target.hpp"

#include <doctest/doctest.h>

namespace burrow::webhooks {
namespace {

ip_address ip(std::string_view text) {
  const auto parsed = parse_ip_address(text);
  REQUIRE(parsed.has_value());
  return parsed.value_or(ip_address{});
}
bool allowed_by(std::string_view setting, std::string_view address) {
  return address_guard::parse(setting).value().allows(ip(address));
}
bool fails_with(const result<void>& outcome, std::string_view words) {
  return outcome.code() == errc::invalid_parameter && outcome.error().context.find(words) != std::string::npos;
}

TEST_CASE("webhook guard: public excludes both ends of each special range, and not their neighbours") {
  for (const std::string text : {"0.0.0.0",
                                 "0.255.255.255",
                                 "10.0.0.0",
                                 "10.255.255.255",
                                 "100.64.0.0",
                                 "100.127.255.255",
                                 "127.0.0.0",
                                 "127.255.255.255",
                                 "168.63.129.16",
                                 "169.254.0.0",
                                 "169.254.255.255",
                                 "172.16.0.0",
                                 "172.31.255.255",
                                 "192.0.0.0",
                                 "192.0.0.255",
                                 "192.0.2.0",
                                 "192.0.2.255",
                                 "192.88.99.1",
                                 "192.168.0.0",
                                 "192.168.255.255",
                                 "198.18.0.0",
                                 "198.19.255.255",
                                 "198.51.100.7",
                                 "203.0.113.7",
                                 "224.0.0.0",
                                 "239.255.255.255",
                                 "240.0.0.0",
                                 "255.255.255.255",
                                 "::",
                                 "::1",
                                 "::8.8.8.8",
                                 "::ffff:0:8.8.8.8",
                                 "64:ff9b:1::1",
                                 "100::1",
                                 "2001::1",
                                 "2001:1ff::1",
                                 "2001:db8::1",
                                 "3fff::1",
                                 "4000::1",
                                 "fc00::",
                                 "fdff::1",
                                 "fe80::1%eth0",
                                 "febf::1",
                                 "fec0::1",
                                 "ff02::1"}) {
    CAPTURE(text);
    CHECK_FALSE(allowed_by("public", text));
  }
  for (const std::string text :
       {"1.0.0.0", "9.255.255.255", "11.0.0.0", "100.63.255.255", "100.128.0.0", "126.255.255.255", "128.0.0.0",
        "169.253.255.255", "169.255.0.0", "172.15.255.255", "172.32.0.0", "192.0.1.0", "192.167.255.255", "192.169.0.0",
        "198.17.255.255", "198.20.0.0", "223.255.255.255", "2001:200::1", "2a00::1"}) {
    CAPTURE(text);
    CHECK(allowed_by("public", text));
  }
}

TEST_CASE("webhook guard: IPv4 inside IPv6 is judged as IPv4") {
  for (const std::string text : {"::ffff:10.0.0.1", "::ffff:a00:1", "64:ff9b::10.0.0.1", "2002:a00:1::5"}) {
    CAPTURE(text);
    CHECK_FALSE(allowed_by("public, ::/0", text));
    CHECK(allowed_by("10.0.0.0/8", text));
  }
  for (const std::string text : {"::ffff:11.0.0.1", "64:ff9b::11.0.0.1", "2002:b00:1::5"})
    CHECK(allowed_by("public", text));
}

TEST_CASE("webhook guard: a link-local address needs an entry within its range") {
  CHECK_FALSE(allowed_by("public, 0.0.0.0/0, 169.0.0.0/8, 169.254.0.0/15", "169.254.1.1"));
  CHECK_FALSE(allowed_by("::/0, fe80::/9", "fe80::1"));
  CHECK(allowed_by("169.254.0.0/16", "169.254.1.1"));
  CHECK(allowed_by("169.254.1.1", "169.254.1.1"));
  CHECK(allowed_by("fe80::/64", "fe80::1"));
  CHECK(allowed_by("0.0.0.0/0", "10.1.2.3"));
}

TEST_CASE("webhook guard: the setting is none, or a list") {
  CHECK(address_guard::parse("none")->allows_nothing());
  CHECK_FALSE(allowed_by("none", "11.0.0.1"));
  CHECK_FALSE(allowed_by("10.0.0.0/8", "11.0.0.1"));
  CHECK(allowed_by(" public , fd00::/8 ", "fd00::1"));
  CHECK_FALSE(allowed_by("10.0.0.0/25", "10.0.0.128"));
  for (const char* const wrong :
       {"", "all", "public,", "none, public", "10.0.0.0/33", "10.0.0/8", "::/129", "10.0.0.0/"})
    CHECK(address_guard::parse(wrong).code() == errc::config_invalid);
}

TEST_CASE("webhook guard: every spelling of a literal address is judged, and names are not") {
  const policy rules{{}};
  for (const std::string host :
       {"127.0.0.1", "127.1", "2130706433", "0x7f000001", "0x7f.0.0.1", "0177.0.0.1", "0", "%31%32%37.0.0.1", "[::1]",
        "[0:0:0:0:0:0:0:1]", "[::ffff:127.0.0.1]", "[::FFFF:7F00:1]", "[fe80::1%25eth0]"}) {
    CAPTURE(host);
    CHECK(fails_with(rules.check_url("http://" + host + ":81/x"), "webhooks.allow"));
  }
  CHECK(rules.check_url("https://receiver.invalid/a@b?c=d#e").ok());
  CHECK(rules.check_url("http://11.0.0.1").ok());
  const policy disabled{{.guard = address_guard::parse("none").value()}};
  CHECK(fails_with(disabled.check_url("https://receiver.invalid/"), "webhooks.allow = none"));
}

TEST_CASE("webhook guard: no setting allows the cluster's listeners") {
  const auto is_listener = [](const ip_address& address, std::uint16_t port) {
    return port == 443 && reaches_host(address, {ip("10.0.0.2")});
  };
  const policy rules{{.guard = address_guard::parse("0.0.0.0/0, ::/0").value(), .is_listener = is_listener}};
  for (const std::string host : {"10.0.0.2", "[64:ff9b::a00:2]", "127.0.0.9", "0.0.0.0", "[::]", "[::1]"}) {
    CAPTURE(host);
    CHECK(fails_with(rules.check_url("https://" + host + "/"), "listener"));
    CHECK(rules.check_url("https://" + host + ":444/").ok());
  }
  CHECK(rules.check_url("https://10.0.0.3/").ok());
}

TEST_CASE("webhook target: a URL is plain http or https") {
  for (const std::string url :
       {"", "a.invalid", "ftp://a.invalid/", "file:///x", "http://", "http:///x", "http://u:p@a.invalid/",
        "http://a.invalid\\@b.invalid/", "http://a.invalid/a b", "http://a.invalid/\r\nX: y", "http://a.invalid:0/",
        "http://a.invalid:65536/", "http://[::1/", "http://\xC3\xA4.invalid/"}) {
    CAPTURE(url);
    CHECK(parse_http_url(url).code() == errc::invalid_parameter);
  }
  const auto longest = "http://a.invalid/" + std::string(2048 - 17, 'x');
  CHECK(parse_http_url(longest)->port == 80);
  CHECK(parse_http_url(longest + 'x').error().context.find("2048") != std::string::npos);
}

TEST_CASE("webhook target: headers cannot add or replace what the sender sets") {
  CHECK(check_headers({{"Authorization", "Bearer a\tb"}, {"Content-Type", "text/plain"}, {"X-Empty", ""}}).ok());
  for (const std::string name :
       {"HOST", "content-length", "Transfer-Encoding", "Webhook-Id", "", "a b", "a:b", "a\r\nb"})
    CHECK_FALSE(check_headers({{name, "x"}}).ok());
  for (const auto& value : {std::string{"a\r\nb: c"}, std::string{"a\nb"}, std::string{"a\0b", 3}})
    CHECK(fails_with(check_headers({{"X-A", value}}), "control character"));
  CHECK(fails_with(check_headers({{"X-A", "1"}, {"x-a", "2"}}), "twice"));
  CHECK(fails_with(check_headers(header_list(33)), "32"));
  CHECK(fails_with(check_headers({{"X-A", std::string(8190, 'x')}}), "8192"));
}

TEST_CASE("webhook target: post_data and mailto have limits") {
  std::string text;
  for (std::size_t i = 0; i < placeholders_max; ++i) text += message_placeholder;
  CHECK(check_post_data(text).ok());
  CHECK(fails_with(check_post_data(text.append(message_placeholder)), "4 times"));
  CHECK(fails_with(check_post_data(std::string(16'385, ' ')), "16384"));

  const auto mail = parse_mailto("mailto:ops@a.invalid?cc=x&subject=a%26b%3D&from=me@a.invalid").value();
  CHECK(mail.to == "ops@a.invalid");
  CHECK(mail.subject == "a&b=");
  CHECK(mail.from == "me@a.invalid");
  for (const char* const wrong :
       {"mailto:", "mailto:ops", "mailto:a@b%0Abcc:c", "mailto:a@b?subject=%0D%0Ax", "mailto:a@b%FF"})
    CHECK_FALSE(parse_mailto(wrong).ok());
  CHECK(fails_with(policy::standard()->check_mailto("mailto:a@b"), "webhooks.mail_url"));
}

} // namespace
} // namespace burrow::webhooks
