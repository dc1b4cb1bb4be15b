// What a web page can make a browser send: as functions of a request, and what a listener makes of it.
#include "actors/gateway/access/origin.hpp"
#include "actors/gateway/access/proxies.hpp"
#include "test/support/gateway/gateway_client.hpp"

#include <doctest/doctest.h>

#include <mutex>

namespace burrow::test {
namespace {

struct asked {
  http_method method = http_method::post;
  std::string_view host;
  std::vector<std::pair<std::string_view, std::string_view>> fields{};
  bool loopback = true;

  /// 0: it is served.
  [[nodiscard]] int refused(const std::vector<std::string>& names = {}) const {
    http_request r;
    r.method = method;
    r.host = host;
    r.fields = fields;
    r.loopback = loopback;
    const auto why = refused_page(r, !is_safe(method), names);
    return why ? facts_of(why->type).status : 0;
  }
};

TEST_CASE("on loopback a name that is not known is refused, reads included; addresses and localhost are served") {
  for (const char* host :
       {"127.0.0.1", "127.0.0.1:8080", "localhost:8080", "LOCALHOST", "localhost.", "[::1]:8080", "10.1.2.3", ""}) {
    CAPTURE(host);
    CHECK(asked{http_method::get, host}.refused() == 0);
  }
  for (const char* host : {"evil.test", "evil.test:8080", "127.0.0.1.evil.test", "1.2.3", "localhost.evil.test", "x"}) {
    CAPTURE(host);
    CHECK(asked{http_method::get, host}.refused() == 421);
    CHECK(asked{http_method::get, host, {}, false}.refused() == 0);
  }
  CHECK(asked{http_method::get, "Queue.Example.org:81"}.refused({"other", "queue.example.ORG"}) == 0);
}

TEST_CASE("what may change something is refused from a page of another origin") {
  using fields = decltype(asked::fields);
  const std::string_view here = "127.0.0.1:8080";
  const std::pair<fields, int> all[] = {
      {{}, 0},
      {{{"Sec-Fetch-Site", "same-origin"}}, 0},
      {{{"Sec-Fetch-Site", "none"}}, 0},
      {{{"Sec-Fetch-Site", "same-site"}}, 403},
      {{{"Sec-Fetch-Site", "cross-site"}}, 403},
      {{{"Sec-Fetch-Site", "cross-site"}, {"Origin", "http://127.0.0.1:8080"}}, 403},
      {{{"Origin", "http://127.0.0.1:8080"}}, 0},
      {{{"Origin", "http://127.0.0.1:8081"}}, 403},
      {{{"Origin", "http://127.0.0.1"}}, 403},
      {{{"Origin", "http://localhost:8080"}}, 403},
      {{{"origin", "https://evil.test"}}, 403},
      {{{"Origin", "null"}}, 403},
  };
  for (const auto& [sent, status] : all) {
    const std::string shown = sent.empty() ? "" : std::string{sent.back().second};
    CAPTURE(shown);
    for (const auto method : {http_method::post, http_method::put, http_method::patch, http_method::delete_})
      CHECK(asked{method, here, sent}.refused() == status);
    CHECK(asked{http_method::post, here, sent, false}.refused() == status);
    CHECK(asked{http_method::get, here, sent}.refused() == 0);
    CHECK(asked{http_method::head, here, sent}.refused() == 0);
  }
}

TEST_CASE("behind a proxy the origin is the name that it is asked by, also where it puts the node's address in Host") {
  const std::vector<std::string> names{"queue.example.org"};
  const auto from = [&](std::string_view host, std::string_view origin) {
    return asked{http_method::post, host, {{"Origin", origin}}}.refused(names);
  };
  CHECK(from("queue.example.org", "https://queue.example.org") == 0);
  CHECK(from("queue.example.org:443", "https://queue.example.org") == 0);
  CHECK(from("queue.example.org", "http://queue.example.org:3000") == 403);
  CHECK(from("127.0.0.1:8080", "https://queue.example.org") == 0);
  CHECK(from("127.0.0.1:8080", "https://other.example.org") == 403);
}

TEST_CASE("a listener on all addresses is none on loopback") {
  const std::vector<listener_options> some{
      {"0.0.0.0", 8080, false}, {"127.0.0.1", 0, true}, {"127.0.0.1", 9000, false}};
  CHECK(is_listener({"127.0.0.1", 40000, true}, some));
  CHECK(is_listener({"127.0.0.1", 9000, false}, some));
  CHECK_FALSE(is_listener({"127.0.0.1", 8080, false}, some));
}

TEST_CASE("both listeners refuse other pages with a problem, before anything is done") {
  gateway_world world;
  world.put("/v1.0/a/q/m");
  const auto before = world.service->submitted.load();
  for (const auto port : {world.port(), world.admin_port()}) {
    const auto page = raw_client{port}.ask("POST /v1.0/a/q?hide=60 HTTP/1.1\r\nHost: localhost\r\n"
                                           "Origin: https://evil.test\r\nContent-Length: 0\r\n\r\n");
    CHECK(page.status == 403);
    CHECK(page.body.find("/problems/cross-origin") != std::string::npos);
    for (const std::string target : {"/v1.0/a/q", "/metrics", "/healthz/ready", "/admin/v1/status"}) {
      const auto rebound = raw_client{port}.ask("GET " + target + " HTTP/1.1\r\nHost: evil.test\r\n\r\n");
      CHECK(rebound.status == 421);
      CHECK(rebound.head.starts_with("HTTP/1.1 421 Misdirected Request\r\n"));
      CHECK(rebound.body.find("http.names") != std::string::npos);
    }
    // The target says whom it is for, whatever Host says.
    CHECK(raw_client{port}.ask("GET http://evil.test/ HTTP/1.1\r\nHost: localhost\r\n\r\n").status == 421);
    CHECK(raw_client{port}.ask("GET / HTTP/1.0\r\n\r\n").status == 200);
  }
  CHECK(world.service->submitted == before);
}

TEST_CASE("a proxy's word counts for the last address that is none of the proxies', and for no other") {
  const auto known = trusted_proxies::of("10.0.0.0/9, 192.168.1.7 ,2001:db8::/33");
  REQUIRE(known.ok());
  for (const char* in : {"10.127.0.1", "::ffff:10.0.0.1", "192.168.1.7", "2001:db8:7fff::1", "10.0.0.1%eth0"})
    CHECK(known->has(in));
  for (const char* out : {"10.128.0.1", "192.168.1.6", "2001:db8:8000::1", "127.0.0.1", "", "10.0.0", "10.0.0.1x"})
    CHECK_FALSE(known->has(out));
  for (const char* wrong : {"10.0.0.0/33", "10.0.0.0/", "10.0.0.0/8x", "host", "10.0.0.1,,10.0.0.2", "::/129", "/8"})
    CHECK(trusted_proxies::of(wrong).code() == errc::config_invalid);
  CHECK_FALSE(trusted_proxies::of("")->has("127.0.0.1"));
  const auto client = [&](std::vector<std::string_view> lines) {
    http_request r;
    for (const auto line : lines) r.fields.emplace_back("X-Forwarded-For", line);
    return known->client_of(r, "10.0.0.1");
  };
  CHECK(client({}) == "10.0.0.1");
  CHECK(client({"1.1.1.1, 2.2.2.2"}) == "2.2.2.2");
  CHECK(client({"1.1.1.1", "2.2.2.2:5000, 10.0.0.2"}) == "2.2.2.2");
  CHECK(client({"10.0.0.3, 10.0.0.2"}) == "10.0.0.3");
  CHECK(client({"[2001:db9::1]:80,10.0.0.2"}) == "2001:db9::1");
  CHECK(client({"1.1.1.1, x\ny, 10.0.0.2"}) == "10.0.0.2");
}

TEST_CASE("logs have the client behind a trusted proxy, of each request, and else who connects") {
  for (const bool trusted : {true, false}) {
    std::mutex mutex;
    std::vector<std::string> seen;
    auto options = options_for_tests();
    if (trusted) options.proxies = *trusted_proxies::of("127.0.0.1");
    options.access = [&](const answered_request& r) {
      const std::lock_guard lock{mutex};
      seen.emplace_back(r.client);
    };
    {
      gateway_world world{std::move(options)};
      raw_client proxy{world.port()};
      const std::string ask = "GET /v1.0/a/q HTTP/1.1\r\nHost: localhost\r\n";
      CHECK(proxy.ask(ask + "X-Forwarded-For: 6.6.6.6, 9.8.7.6\r\n\r\n").status == 404);
      CHECK(proxy.ask(ask + "\r\n").status == 404);
      CHECK(proxy.ask(ask + "X-Forwarded-For: 9.8.7.5\r\n\r\n").status == 404);
      CHECK(proxy.ask("nonsense\r\n\r\n").status == 400);
    }
    const std::string here = "127.0.0.1";
    CHECK(seen ==
          (trusted ? std::vector{std::string("9.8.7.6"), here, std::string("9.8.7.5"), here} : std::vector(4, here)));
  }
}

TEST_CASE("whatever is shown is inert in a browser, errors included") {
  gateway_world world;
  const std::string script = "<script>fetch('/admin/v1/leave')</script>";
  CHECK(world
            .ask("PUT /v1.0/a/q/m HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/html\r\nContent-Length: " +
                 std::to_string(script.size()) + "\r\n\r\n" + script)
            .status == 201);
  const auto inert = [](const raw_answer& got) {
    CHECK(got.field("X-Content-Type-Options") == "nosniff");
    CHECK(got.field("Content-Security-Policy") == "sandbox; default-src 'none'");
  };
  for (const auto port : {world.port(), world.admin_port()}) {
    for (const std::string target :
         {"/v1.0/a/q/m?detail=body", "/v1.0/a/q", "/v1.0/a/q/none", "/problems/internal", "/healthz/live", "/nothing"})
      inert(raw_client{port}.ask("GET " + target + " HTTP/1.1\r\nHost: localhost\r\n\r\n"));
    inert(raw_client{port}.ask("no request\r\n\r\n"));
  }
  CHECK(world.get("/v1.0/a/q/m?detail=body").body == script);
}

} // namespace
} // namespace burrow::test
