// How many connections there may be, how long they live, and what clients that read slowly or not at all cost others.
#include "actors/gateway/server/buffer_budget.hpp"
#include "test/support/gateway/gateway_client.hpp"
#include "test/support/gateway/gateway_dialect.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>
#include <vector>

namespace burrow::test {
namespace {

constexpr std::string_view look = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
constexpr std::size_t mib = limits::mib;

std::string bare_request(std::string_view line) {
  return std::string{line} + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n";
}

template <class Condition>
bool eventually(Condition condition) {
  for (int i = 0; i < 2000; ++i) {
    if (condition()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds{5});
  }
  return false;
}

TEST_CASE("accounts share buffers: one may hold what is free, and leaves room for the next") {
  buffer_budget all{12};
  CHECK(all.take("a", 6));
  CHECK_FALSE(all.take("a", 1));
  CHECK(all.is_full("a"));
  CHECK_FALSE(all.is_full("b"));
  CHECK(all.take("b", 3));
  CHECK_FALSE(all.take("b", 1));
  CHECK(all.take("c", 1));
  all.give_back("a", 6);
  CHECK(all.take("b", 1));
  all.take_anyway("a", 100);
  CHECK(all.is_full("a"));
  CHECK_FALSE(all.is_full("c"));
  CHECK(all.take("d", 1));
}

TEST_CASE("of pages that are under way each may bring less than the one before") {
  buffer_budget all{320};
  page_share first{all, "a"};
  CHECK(first.bytes_max() == 80);
  {
    const page_share second{all, "a"}, third{all, "a"}, other{all, "b"};
    CHECK(second.bytes_max() == 40);
    CHECK(third.bytes_max() == 26);
    CHECK(other.bytes_max() == 80);
  }
  CHECK(page_share{all, "a"}.bytes_max() == 40);
}

TEST_CASE("responses wait for room in order, and one that gives up lets the next pass") {
  buffer_budget all{12};
  buffer_share holder{all}, large{all}, small{all}, other{all};
  std::string served;
  CHECK(holder.take("a", 4));
  large.request("a", 8, [&] { served += "large "; });
  small.request("a", 1, [&] { served += "small "; });
  other.request("b", 2, [&] { served += "other "; });
  CHECK(served == "other ");
  CHECK(all.is_crowded("a"));
  CHECK_FALSE(all.is_crowded("b"));
  SUBCASE("room is given back") {
    holder.release();
    CHECK(served == "other large ");
    CHECK(large.end_request());
    large.release();
  }
  SUBCASE("the first gives up") { CHECK_FALSE(large.end_request()); }
  CHECK(served.ends_with("small "));
  CHECK(small.end_request());
  holder.release();
  CHECK_FALSE(all.is_crowded("a"));
}

TEST_CASE("the account of a path is its second segment") {
  native n;
  const auto account_of = [&](const char* path) { return n.made.account_of(n.request("GET", path)); };
  CHECK(account_of("/v1.0/a/q/m") == "a");
  CHECK(account_of("/v1.0/a") == "a");
  CHECK(account_of("/v1.0/a/") == "a");
  CHECK(account_of("/v1.0").empty());
  CHECK(account_of("").empty());
}

TEST_CASE("with too many connections the one idle for longest makes room, and a waiting one stays") {
  for (const unsigned threads : {1U, 2U}) {
    auto options = options_for_tests();
    options.connections_max = 4;
    options.threads = threads;
    gateway_world world{std::move(options)};
    raw_client waits{world.port()};
    waits.send(bare_request("POST /v1.0/a/q?wait=30&hide=30&detail=id"));
    CHECK(eventually([&] { return world.service->held == 1; }));
    std::vector<std::unique_ptr<raw_client>> idle;
    for (int i = 0; i < 20; ++i) {
      idle.push_back(std::make_unique<raw_client>(world.port()));
      CHECK(idle.back()->ask(look).status == 200);
    }
    CHECK(idle[0]->until_closed().empty());
    CHECK(idle[19]->ask(look).status == 200);
    CHECK(idle[19]->ask(bare_request("PUT /v1.0/a/q/m")).status == 201);
    CHECK(waits.receive().body == "[\"m\"]");
  }
}

TEST_CASE("where all connections wait another one is refused, but for probes and a few of administration") {
  auto options = options_for_tests();
  options.connections_max = 3;
  gateway_world world{std::move(options)};
  std::vector<std::unique_ptr<raw_client>> waiting;
  for (std::size_t i = 1; i <= 3; ++i) {
    waiting.push_back(std::make_unique<raw_client>(world.port()));
    waiting.back()->send(bare_request("GET /v1.0/a/q?wait=30"));
    CHECK(eventually([&] { return world.service->held == i; }));
  }
  const auto refused = world.ask(look);
  CHECK(refused.status == 503);
  CHECK(refused.body.find("/problems/overloaded") != std::string::npos);
  CHECK(refused.body.find("too many connections") != std::string::npos);
  CHECK(refused.field("Connection") == "close");
  // Clients that say nothing cannot keep a probe out either.
  std::vector<std::unique_ptr<raw_client>> silent(300);
  for (auto& one : silent) one = std::make_unique<raw_client>(world.port());
  const auto probe = world.ask(bare_request("GET /healthz/live"));
  CHECK(probe.status == 200);
  CHECK(probe.field("Connection") == "close");
  CHECK(silent.front()->receive().body.size() == 172);
  CHECK(raw_client{world.admin_port()}.ask(look).status == 200);
  waiting.pop_back();
  CHECK(eventually([&] { return world.ask(look).status == 200; }));
}

TEST_CASE("an idle connection ends after its time, which every answer names") {
  auto options = options_for_tests();
  options.idle_max = std::chrono::seconds{1};
  gateway_world world{std::move(options)};
  raw_client client{world.port()};
  const auto began = std::chrono::steady_clock::now();
  const auto got = client.ask(look);
  CHECK(got.field("Connection") == "keep-alive");
  CHECK(got.field("Keep-Alive") == "timeout=1");
  CHECK(client.until_closed().empty());
  CHECK(std::chrono::steady_clock::now() - began >= std::chrono::seconds{2}); // later than it says, never sooner
}

TEST_CASE("both IPv4 and IPv6 listen on one port") {
  if (::access("/proc/net/if_inet6", F_OK) != 0) return; // a machine without IPv6
  std::uint16_t port = 0;
  {
    gateway_world world;
    port = world.port();
  }
  auto options = options_for_tests();
  const auto* const native_api = options.dialects.front().get();
  options.listeners = {{"127.0.0.1", port, false, false, native_api}, {"::", port, false, false, native_api}};
  gateway_world world{std::move(options)};
  CHECK(world.served->ports() == std::vector<std::uint16_t>{port, port});
  CHECK(world.get("/").status == 200);
}

/// Eight messages of a MiB in a queue, and clients that ask for all of them.
struct large_world : gateway_world {
  explicit large_world(gateway_options options)
      : gateway_world(std::move(options)) {
    for (const char* account : {"a", "b"})
      for (int i = 0; i < 8; ++i)
        CHECK(put("/v1.0/" + std::string{account} + "/q/" + std::to_string(i), std::string(mib, 'x')).status == 201);
  }
  std::unique_ptr<raw_client> sleeper(std::string_view line) {
    auto out = std::make_unique<raw_client>(port(), 256 * 1024);
    out->send(bare_request(line));
    return out;
  }
};

TEST_CASE("answers that are not read take the room of their own account, whose requests wait for it") {
  auto options = options_for_tests();
  options.buffered_bytes_max = 32 * mib;
  options.unread_max = std::chrono::milliseconds{1500};
  large_world world{std::move(options)};
  std::vector<std::unique_ptr<raw_client>> slow;
  // Each response has begun before the next request, so that no other request takes the room meant for it.
  for (int i = 0; i < 2; ++i) slow.emplace_back(world.sleeper("GET /v1.0/a/q?detail=body"))->read_some(1);
  std::jthread reader([&slow](const std::stop_token& stop) {
    for (int round = 0; round < 200 && !stop.stop_requested(); ++round) {
      for (const auto& one : slow) one->read_some(32 * limits::kib);
      std::this_thread::sleep_for(std::chrono::milliseconds{50});
    }
  });
  const auto list = world.sleeper("GET /v1.0/a/q?detail=body");
  const auto claim = world.sleeper("POST /v1.0/a/q?hide=60&detail=body");
  CHECK(world.put("/v1.0/b/q/more", std::string(mib, 'x')).status == 201);
  CHECK(world.get("/v1.0/b/q?detail=body").status == 200);
  SUBCASE("they are refused if none comes in time, and nothing stays claimed") {
    CHECK(list->receive().status == 503);
    CHECK(claim->receive().status == 503);
    CHECK(world.get("/v1.0/a/q?detail=id").body.find("\"0\"") != std::string::npos);
  }
  SUBCASE("they are served if it does") {
    reader = {};
    slow.clear();
    CHECK(list->receive().status != 503); // the claim may come first
    CHECK(claim->receive().status == 200);
  }
}

TEST_CASE("many DELETEs at once take less each, and what they have taken is kept for who reads late") {
  auto options = options_for_tests();
  options.buffered_bytes_max = 16 * mib;
  large_world world{std::move(options)};
  std::vector<std::unique_ptr<raw_client>> sleepers;
  for (int i = 0; i < 8; ++i) sleepers.push_back(world.sleeper("DELETE /v1.0/a/q?detail=body"));
  CHECK(world.get("/v1.0/b/q?detail=body&limit=1").status == 200); // another account notices nothing
  std::size_t taken = 0;
  for (const auto& one : sleepers) {
    const auto got = one->receive();
    taken += got.status == 200 ? got.body.size() / mib : 0;
    CHECK(got.body.size() < 5 * mib); // a quarter of all room, and the message that goes beyond it
  }
  const auto left = world.get("/v1.0/a/q?detail=id");
  const auto kept = left.status == 200 ? std::ranges::count(left.body, '"') / 2 : 0;
  CHECK(taken + static_cast<std::size_t>(kept) == 8);
}

TEST_CASE("who keeps reading is served to the end, however slowly; who stops has claimed nothing") {
  auto options = options_for_tests();
  options.unread_max = std::chrono::milliseconds{1500};
  large_world world{std::move(options)};
  const auto slow = world.sleeper("GET /v1.0/a/q?detail=body");
  const auto stopped = world.sleeper("POST /v1.0/b/q?hide=60&detail=body&limit=8");
  std::size_t got = 0;
  // For three times as long as one may read nothing.
  const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds{4500};
  while (std::chrono::steady_clock::now() < until) {
    got += slow->read_some(64 * limits::kib);
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
  }
  CHECK(got < 6 * mib);
  CHECK(slow->receive().body.size() > 7 * mib); // a list has bodies of at most 8 MiB
  CHECK(eventually([&] { return world.service->unclaimed == 8; }));
}

TEST_CASE("a client that goes in the middle of its answer has claimed nothing, one that has read it has") {
  large_world world{options_for_tests()};
  auto gone = world.sleeper("POST /v1.0/b/q?hide=60&detail=body&limit=8");
  CHECK(eventually([&] { return world.service->submitted > 16; }));
  gone->read_some(1000);
  gone.reset();
  CHECK(eventually([&] { return world.service->unclaimed == 8; }));
  CHECK(world.ask(bare_request("POST /v1.0/a/q?hide=60&detail=body&limit=8")).status == 200);
  raw_client half{world.port()};
  half.send(bare_request("POST /v1.0/b/q?hide=60&detail=id&limit=8"));
  half.end();
  CHECK(half.receive().status == 200);
  CHECK(half.until_closed().empty());
  CHECK(world.service->unclaimed == 8);
}

} // namespace
} // namespace burrow::test
