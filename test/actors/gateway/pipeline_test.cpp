// Which pipelined requests share an operation, and what ~ack?take=true does when one of its halves fails.
#include "test/support/gateway/gateway_client.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace burrow::test {
namespace {

std::string request_with(const std::string& line, const std::string& body = "", const std::string& headers = "") {
  return line + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "Content-Length: " + std::to_string(body.size()) +
         "\r\n\r\n" + body;
}

/// Sends the requests in one write. Returns the statuses, separated by spaces.
std::string pipelined_statuses(gateway_world& world, const std::vector<std::string>& requests) {
  raw_client client{world.port()};
  std::string all, statuses;
  for (const auto& one : requests) all += one;
  client.send(all);
  for (std::size_t i = 0; i < requests.size(); ++i)
    statuses += (i > 0 ? " " : "") + std::to_string(client.receive().status);
  return statuses;
}

TEST_CASE("pipelined inserts share one operation, and so do pipelined deletions") {
  gateway_world world;
  const auto put = request_with("PUT /v1.0/a/q/m", "x"), remove = request_with("DELETE /v1.0/a/q/m");
  const auto guarded = request_with("PUT /v1.0/a/q/m", "y", "If-None-Match: *\r\n");
  CHECK(pipelined_statuses(world, {put, guarded, put, remove, remove, guarded}) == "201 412 204 204 404 201");
  CHECK(world.service->submitted == 3);
  CHECK(world.get("/v1.0/a/q/m?detail=body").body == "y");
  CHECK(pipelined_statuses(world, {put, request_with("PUT /v1.0/a/q/n", "z")}) == "204 201");
  CHECK(world.get("/v1.0/a/q/n?detail=body").body == "z");
}

TEST_CASE("pipelined requests are not merged across queues, accounts, reads or idempotency keys") {
  gateway_world world;
  const auto put = request_with("PUT /v1.0/a/q/m");
  const std::vector<std::string> between{request_with("PUT /v1.0/a/r/m"), request_with("PUT /v1.0/b/q/m"),
                                         request_with("GET /v1.0/a/q/m"),
                                         request_with("PUT /v1.0/a/q/n", "", "Idempotency-Key: k\r\n")};
  for (const auto& other : between) {
    CAPTURE(other);
    world.service->submitted = 0;
    CHECK(pipelined_statuses(world, {put, other, put}).ends_with(" 204"));
    CHECK(world.service->submitted == 3);
  }
}

TEST_CASE("at most 64 pipelined requests and 100 messages share an operation") {
  gateway_world world;
  pipelined_statuses(world, std::vector(65, request_with("PUT /v1.0/a/q/m")));
  CHECK(world.service->submitted == 2);
  std::string sixty = R"({"messages": [{"id": "m"})";
  for (int i = 1; i < 60; ++i) sixty += R"(, {"id": "m"})";
  CHECK(pipelined_statuses(world, std::vector(2, request_with("POST /v1.0/a/q/~ack", sixty + "]}"))) == "200 200");
  CHECK(world.service->submitted == 4);
}

TEST_CASE("every pipelined request learns that their operation failed") {
  gateway_world world;
  world.service->broken = errc::unknown_outcome;
  CHECK(pipelined_statuses(world, std::vector(3, request_with("PUT /v1.0/a/q/m"))) == "504 504 504");
  CHECK(world.service->submitted == 1);
}

TEST_CASE("a pipelined request from a foreign page is refused like any other") {
  gateway_world world;
  const auto foreign = request_with("PUT /v1.0/a/q/foreign", "", "Sec-Fetch-Site: cross-site\r\n");
  CHECK(pipelined_statuses(world, {request_with("PUT /v1.0/a/q/m"), foreign}) == "201 403");
  CHECK(world.get("/v1.0/a/q/foreign").status == 404);
}

TEST_CASE("a pipelined body is charged to its account's buffers") {
  auto options = options_for_tests();
  options.buffered_bytes_max = 8 * limits::kib;
  gateway_world world{std::move(options)};
  const auto large = request_with("PUT /v1.0/a/q/large", std::string(40 * limits::kib, 'x'));
  CHECK(pipelined_statuses(world, {request_with("PUT /v1.0/a/q/m"), large}) == "201 503");
  CHECK(world.get("/v1.0/a/q/large").status == 404);
}

TEST_CASE("small pipelined requests are merged only while their account has buffers for them") {
  auto options = options_for_tests();
  options.buffered_bytes_max = 1;
  gateway_world world{std::move(options)};
  CHECK(pipelined_statuses(world, std::vector(3, request_with("PUT /v1.0/a/q/m", "x"))) == "201 204 204");
  CHECK(world.service->submitted == 3);
}

const std::string ack_and_take =
    request_with("POST /v1.0/a/q/~ack?take=true&hide=60", R"({"messages": [{"id": "done"}]})");

TEST_CASE("if the acknowledgement fails, ~ack?take=true responds with its error") {
  gateway_world world;
  world.service->broken = errc::unknown_outcome;
  CHECK(pipelined_statuses(world, {ack_and_take, request_with("GET /")}) == "504 200");
}

TEST_CASE("a claim that the account has no room for does not hide the acknowledgement") {
  auto options = options_for_tests();
  options.buffered_bytes_max = 8 * limits::kib;
  gateway_world world{std::move(options)};
  // As JSON even one of these needs a buffer.
  for (const std::string name : {"done", "a", "b", "c"})
    REQUIRE(world.put("/v1.0/a/q/" + name, std::string(10 * limits::kib, '"')).status == 201);
  const auto got = world.ask(ack_and_take);
  CHECK(got.status == 200);
  CHECK(got.body.starts_with(R"({"failed": 0, "results": [{"id": "done", "status": 204}], "messages": [], )"
                             R"("take_error": {"status": 503, "problem": {"type": "/problems/overloaded")"));
  // The unclaim reaches the queue before this read.
  CHECK(world.get("/v1.0/a/q?detail=id").body == R"(["a", "b", "c"])");
}

} // namespace
} // namespace burrow::test
