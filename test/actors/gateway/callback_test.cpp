// Callbacks that the gateway gives to other threads. If one owned its connection, that thread could destroy it.
#include "test/support/gateway/gateway_client.hpp"

#include <doctest/doctest.h>

#include <thread>

namespace burrow::test {
namespace {

/// Whether the connection that asks for the metrics becomes the only one.
bool other_connections_end(const gateway_world& world) {
  raw_client client{world.admin_port()};
  for (int attempt = 0; attempt < 1000; ++attempt) {
    const auto page = client.ask("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n").body;
    if (page.find("\nburrow_http_connections 1\n") != std::string::npos) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }
  return false;
}

} // namespace

TEST_CASE("a callback that has responded no longer owns its connection") {
  std::function<void(http_response)> admin_callback;
  health_receiver health_callback;
  auto options = options_for_tests();
  options.admin = [&](const http_request& /*request*/, const std::function<void(http_response)>& done) {
    admin_callback = done;
    done({200, {}, "done", false});
  };
  options.check_health = [&](health_check /*check*/, const health_receiver& done) {
    health_callback = done;
    done({});
  };
  const gateway_world world{std::move(options)};
  std::string path;
  SUBCASE("of the admin API") { path = "/admin/v1/shards"; }
  SUBCASE("of a health check") { path = "/healthz/caught-up"; }
  CHECK(raw_client{world.admin_port()}.ask("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").status == 200);
  CHECK(other_connections_end(world));
  CHECK((admin_callback || health_callback));
  admin_callback = nullptr;
  health_callback = nullptr;
}

} // namespace burrow::test
