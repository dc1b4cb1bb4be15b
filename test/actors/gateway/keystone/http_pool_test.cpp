// The pool for outbound HTTP, with a gateway as its server.
#include "actors/transport/outbound/http_pool.hpp"
#include "test/support/gateway/gateway_client.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <future>

namespace burrow::test {
namespace {

std::future<result<outbound_response>> send_through(http_pool& pool, outbound_request request) {
  const auto promise = std::make_shared<std::promise<result<outbound_response>>>();
  pool.send(std::move(request), [promise](result<outbound_response> got) { promise->set_value(std::move(got)); });
  return promise->get_future();
}

errc error_through(http_pool& pool, outbound_request request) {
  const auto got = send_through(pool, std::move(request)).get();
  return got ? errc::ok : got.code();
}

constexpr duration outbound_patience{60'000};

TEST_CASE("http pool: a waiting request delays no other, and each error has its code") {
  gateway_world server;
  const auto url = "http://127.0.0.1:" + std::to_string(server.port());
  const auto pool = http_pool::start({.response_bytes_max = 4096}).value();
  auto waiting = send_through(*pool, {url + "/v1.0/a/empty?wait=50", {}, {}, outbound_patience});

  const auto live = send_through(*pool, {url + "/healthz/live", {{"X-Request-Id", "r1"}}, {}, outbound_patience}).get();
  REQUIRE(live.ok());
  CHECK(live->status == 200);
  CHECK(live->body == "live\n");
  CHECK(live->header("x-request-id") == "r1");
  CHECK(error_through(*pool, {url + "/v1.0/a/empty?wait=50", {}, {}, duration{50}}) == errc::timed_out);
  CHECK(error_through(*pool, {url + "/openapi.json", {}, {}, outbound_patience}) == errc::too_large);
  CHECK(error_through(*pool, {url + "/healthz/live", {{"A", "b\r\nC: d"}}}) == errc::malformed);
  CHECK(error_through(*pool, {"ftp://127.0.0.1:" + std::to_string(server.port())}) == errc::unavailable);

  CHECK(waiting.wait_for(duration{0}) == std::future_status::timeout);
  pool->stop();
  CHECK_THROWS_AS(std::ignore = waiting.get(), std::future_error); // dropped without a callback
}

TEST_CASE("http pool: the address of each new connection is checked, also for a name that passed before") {
  gateway_world server;
  std::atomic<bool> is_allowed{true};
  const auto check_address = [&](std::string_view address, std::uint16_t port) -> result<void> {
    if (is_allowed && address == "127.0.0.1" && port == server.port()) return {};
    return errc::invalid_parameter;
  };
  const auto pool = http_pool::start({.check_address = check_address}).value();
  const outbound_request request{"http://localhost:" + std::to_string(server.port()) + "/healthz/live",
                                 {{"Connection", "close"}},
                                 {},
                                 outbound_patience};
  CHECK(error_through(*pool, request) == errc::ok);
  is_allowed = false;
  CHECK(error_through(*pool, request) == errc::invalid_parameter);
}

TEST_CASE("http pool: tasks run in order of their time") {
  const auto pool = http_pool::start({}).value();
  std::string order;
  std::promise<void> finished;
  pool->post([&] {
    pool->post([&] { order += "never"; }, outbound_patience);
    pool->post([&] { order += 'a'; });
    pool->post([&] { order += 'b'; });
    pool->post([&] { finished.set_value(); }, duration{10});
  });
  finished.get_future().wait();
  pool->stop();
  CHECK(order == "ab");
}

TEST_CASE("http pool: a waiting task is destroyed when the pool stops") {
  const auto pool = http_pool::start({}).value();
  const auto captured = std::make_shared<int>();
  pool->post([captured] {}, outbound_patience);
  pool->stop();
  CHECK(captured.use_count() == 1);
}

} // namespace
} // namespace burrow::test
