// A node of no cluster asks one it was pointed to; that is all it may do.
#include "actors/transport/bounds.hpp"
#include "test/support/transport/transport_node.hpp"
#include "test/support/transport/reusable_port.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <future>
#include <thread>

using namespace burrow;
using namespace burrow::test;
namespace bounds = burrow::transport::bounds;

namespace {

result<std::string> ask(transport_node& from, std::uint16_t port, std::string question,
                        const std::string& host = "localhost") {
  std::promise<result<std::string>> answer;
  auto got = answer.get_future();
  from.transport().ask(host, port, std::move(question), [&](result<std::string> r) { answer.set_value(std::move(r)); });
  REQUIRE(got.wait_for(std::chrono::seconds(15)) == std::future_status::ready);
  return got.get();
}

void outsider(peer_transport_options& o) {
  o.self.cluster = {};
  o.patience = std::chrono::seconds(1);
}

} // namespace

TEST_CASE("a question is answered, from another thread and of the full size") {
  std::vector<std::thread> answering;
  transport_node a(1, "a", [&](peer_transport_options& o) {
    o.sinks.join = [&](std::string question, std::string from, std::function<void(std::string)> answer) {
      CHECK(from == "127.0.0.1");
      answering.emplace_back([q = std::move(question), answer] { answer(q + "!"); });
    };
  });
  transport_node b(2, "b", outsider);
  const std::string large(bounds::join_bytes_max - 1, 'q');
  for (const auto& question : {std::string("may I?"), large, std::string()}) {
    const auto got = ask(b, a.transport().port(), question);
    REQUIRE(got.ok());
    CHECK(*got == question + "!");
  }
  for (auto& t : answering) t.join();
  CHECK(ask(b, a.transport().port(), large + "xx").code() == errc::too_large);
  CHECK(a.links_now().empty());
}

TEST_CASE("whoever does not answer is given up, and says so once") {
  transport_node b(2, "b", outsider);
  SUBCASE("nobody there") { CHECK(ask(b, test::reusable_port(), "q").code() == errc::unavailable); }
  SUBCASE("somebody who never answers") {
    std::function<void(std::string)> kept;
    transport_node a(1, "a", [&](peer_transport_options& o) {
      o.sinks.join = [&](std::string, std::string, std::function<void(std::string)> answer) { kept = answer; };
    });
    CHECK(ask(b, a.transport().port(), "q").code() == errc::unavailable);
    a.stop();
    kept("too late"); // and harmless
  }
  SUBCASE("the node itself") {
    // A node skips its own address if a name has several, as localhost does on many machines.
    const auto got = ask(b, b.transport().port(), "q", "127.0.0.1");
    CHECK(got.code() == errc::unavailable);
    CHECK(got.error().context.find("own_id") != std::string::npos);
  }
  SUBCASE("one that takes no questions") {
    transport_node a(1, "a");
    CHECK(ask(b, a.transport().port(), "q").error().context.find("no_admission") != std::string::npos);
  }
  SUBCASE("one of another cluster than ours") {
    transport_node a(1, "a"), c(3, "c", [](peer_transport_options& o) { o.self.cluster = {3, 3}; });
    CHECK(ask(c, a.transport().port(), "q").error().context.find("other_cluster") != std::string::npos);
  }
}

TEST_CASE("an asker may say nothing but a question of its size") {
  std::atomic<int> questions = 0;
  transport_node a(1, "a", [&](peer_transport_options& o) {
    o.sinks.join = [&](std::string, std::string, const std::function<void(std::string)>&) { ++questions; };
  });
  auto hello = hello_of(9, "new", transport::stream_kind::join);
  hello.who.cluster = {};
  std::string bytes;
  SUBCASE("too large") { transport::append_header(bytes, bounds::join_bytes_max + 1, 5, {}); }
  SUBCASE("a frame for a shard") { transport::append_header(bytes, 0, 2, {1}); }
  raw_peer one(a.transport().port());
  REQUIRE(one.greet(hello) == transport::refusal::none);
  one.send(bytes);
  CHECK(one.closed());
  CHECK(a.count("burrow_plane_refusals_total", "malformed") == 1);
  CHECK(questions == 0);
}

TEST_CASE("no more questions at once than there is room for") {
  std::vector<std::function<void(std::string)>> kept;
  transport_node a(1, "a", [&](peer_transport_options& o) {
    o.sinks.join = [&](std::string, std::string, std::function<void(std::string)> answer) { kept.push_back(answer); };
  });
  auto hello = hello_of(9, "new", transport::stream_kind::join);
  hello.who.cluster = {};
  std::vector<raw_peer> askers;
  std::size_t refused = 0;
  std::string question;
  transport::append_header(question, 1, 5, {});
  for (std::size_t i = 0; i < bounds::admissions_max + 4; ++i) {
    auto& one = askers.emplace_back(a.transport().port());
    const auto why = one.greet(hello);
    refused += why == transport::refusal::no_admission ? 1 : 0;
    if (why == transport::refusal::none) one.send(question + "q");
  }
  CHECK(refused >= 3); // one may slip in between a welcome and its question
  CHECK(refused <= 4);
}
