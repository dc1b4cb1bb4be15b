// Who connects and is no peer: refused, counted, told in one line, and nobody else notices.
#include "actors/transport/bounds.hpp"
#include "test/support/transport/transport_node.hpp"

#include <doctest/doctest.h>

#include <malloc.h>

#include <algorithm>
#include <chrono>
#include <thread>

using namespace burrow;
using namespace burrow::test;
using transport::refusal;
namespace bounds = burrow::transport::bounds;

namespace {

double refusals(transport_node& of, refusal why) {
  return of.count("burrow_plane_refusals_total", std::string(transport::to_string(why)));
}

/// What is allocated, whether or not it was touched yet.
std::size_t allocated() {
  const auto now = ::mallinfo2();
  return now.uordblks + now.hblkhd;
}

std::string header(std::uint32_t size, std::uint8_t kind) {
  std::string out;
  transport::append_header(out, size, kind, {});
  return out;
}

/// A pair that works before and after.
struct undisturbed {
  transport_node a{1, "a"}, b{2, "b"};
  undisturbed() {
    a.know(b), b.know(a);
    REQUIRE(a.linked(b));
    REQUIRE(b.linked(a));
  }
  ~undisturbed() {
    CHECK(a.send(b, "still here"));
    CHECK(b.until([&] { return b.heard.size() == 1; }));
    CHECK(std::ranges::count(a.links_now(), b.id(), &peer_link::peer) == 1);
  }
};

} // namespace

TEST_CASE("a node that is not one of us, or not who it says, is refused with the reason") {
  undisturbed pair;
  auto hello = hello_of(9, "stranger");
  auto why = refusal::none;
  SUBCASE("another cluster") { hello.who.cluster = {1, 2}, why = refusal::other_cluster; }
  SUBCASE("no cluster, and no question either") { hello.who.cluster = {}, why = refusal::other_cluster; }
  SUBCASE("our own id") { hello.who.node = pair.a.id(), why = refusal::own_id; }
  SUBCASE("our own name") { hello.who.name = "a", why = refusal::name_in_use; }
  SUBCASE("the name of one that is up") { hello.who.name = "b", why = refusal::name_in_use; }
  SUBCASE("an older life of one that is up") {
    hello = hello_of(2, "b"), hello.who.life = 0, why = refusal::old_life;
  }
  SUBCASE("intended for another node") { hello.meant = {77}, why = refusal::wrong_node; }
  SUBCASE("a name that is none") { hello.who.name = "Bad Name\n", why = refusal::malformed; }
  SUBCASE("no name") { hello.who.name = "", why = refusal::malformed; }
  SUBCASE("no id") { hello.who.node = {}, why = refusal::malformed; }
  SUBCASE("admit questions, where nobody answers them") {
    hello.stream = transport::stream_kind::join, why = refusal::no_admission;
  }
  raw_peer stranger(pair.a.transport().port());
  CHECK(stranger.greet(hello) == why);
  CHECK(stranger.closed());
  CHECK(refusals(pair.a, why) == 1);
  CHECK(pair.a.told("refused a connection from 127.0.0.1"));
}

TEST_CASE("another version of the protocol is refused as that, whatever it says besides") {
  undisturbed pair;
  auto bytes = transport::encode_greeting(hello_of(9, "new"));
  bytes[transport::header_bytes + 5] = 2;
  bytes.resize(transport::header_bytes + 9);
  bytes[3] = 9;
  raw_peer stranger(pair.a.transport().port());
  stranger.send(bytes);
  CHECK(stranger.greeting().why == refusal::other_version);
  CHECK(stranger.closed());
  CHECK(refusals(pair.a, refusal::other_version) == 1);
}

TEST_CASE("a program that cannot apply the stored version gets no stream, but keeps one that is open") {
  transport_node a(1, "a", [](peer_transport_options& options) { options.versions = {13, 12}; });
  transport_node previous(2, "b");
  previous.know(a);
  REQUIRE(a.linked(previous));
  a.transport().set_stored_version(13);
  auto hello = hello_of(9, "c");
  CHECK(raw_peer(a.transport().port()).greet(hello) == refusal::other_version);
  CHECK(a.told("it runs an earlier release"));
  hello.versions = {13, 12};
  CHECK(raw_peer(a.transport().port()).greet(hello) == refusal::none);
  REQUIRE(previous.send_once_up(a, "still open"));
  CHECK(a.until([&] { return !a.heard.empty(); }));

  transport_node called(3, "d");
  a.know(called);
  CHECK(called.told("refused this node: other_version"));
}

TEST_CASE("a greeting tells the versions of each node that responds, and asks it nothing") {
  const auto with_versions = [](announced_versions versions) {
    return [versions](peer_transport_options& options) {
      options.versions = versions;
      options.sinks.join = [](auto&&...) { FAIL_CHECK("a question has arrived"); };
    };
  };
  transport_node current(1, "a", with_versions({13, 12})), old(2, "b", with_versions({})), stopped(3, "c");
  std::vector<peer_address> addresses;
  for (auto* const node : {&current, &old, &stopped}) addresses.push_back({"127.0.0.1", node->transport().port()});
  stopped.stop();
  peer_transport_options options;
  options.self = {{}, {9}, "z", 1};
  const auto peers = greet_peers(options, addresses).value();
  REQUIRE(peers.size() == 2);
  for (const auto& [who, versions] : peers) {
    CHECK(who.cluster == transport_cluster);
    CHECK(versions.supported == (who.name == "a" ? 13 : 0));
    CHECK(versions.stored == (who.name == "a" ? 12 : 0));
  }
}

TEST_CASE("a name of a node that is gone may be taken by another") {
  transport_node a(1, "a");
  {
    raw_peer first(a.transport().port());
    REQUIRE(first.greet(hello_of(2, "b")) == refusal::none);
    REQUIRE(a.until([&] { return a.links.size() == 1; }));
    raw_peer second(a.transport().port());
    CHECK(second.greet(hello_of(3, "b")) == refusal::name_in_use);
  }
  REQUIRE(a.until([&] { return a.links.size() == 2; }));
  raw_peer third(a.transport().port());
  CHECK(third.greet(hello_of(3, "b")) == refusal::none);
}

TEST_CASE("garbage ends the connection before and after the greetings") {
  undisturbed pair;
  raw_peer one(pair.a.transport().port());
  SUBCASE("text of another protocol") { one.send("GET / HTTP/1.1\r\nHost: burrow\r\n\r\n"); }
  SUBCASE("zeroes") { one.send(std::string(100, '\0')); }
  SUBCASE("a frame before any greeting") { one.send(header(3, 2) + "abc"); }
  SUBCASE("a greeting over the bound") { one.send(header(bounds::hello_bytes_max + 1, 0) + std::string(9, 'x')); }
  SUBCASE("go without hello") { one.send(transport::encode_greeting({transport::greeting_step::go, {}, {}, {}, {}})); }
  SUBCASE("a frame of a kind that is not known") {
    REQUIRE(one.greet(hello_of(9, "c")) == refusal::none);
    one.send(header(3, 99) + "abc");
  }
  SUBCASE("bulk on the fast stream") {
    REQUIRE(one.greet(hello_of(9, "c")) == refusal::none);
    one.send(header(3, 4) + "abc");
  }
  SUBCASE("a frame over the bound") {
    REQUIRE(one.greet(hello_of(9, "c")) == refusal::none);
    one.send(header(bounds::frame_bytes_max + 1, 2) + "abc");
  }
  (void)one.read();
  CHECK(one.closed());
  CHECK(refusals(pair.a, refusal::malformed) == 1);
}

TEST_CASE("a header is believed only as far as bytes follow it") {
  transport_node a(1, "a");
  std::vector<raw_peer> peers;
  const auto before = allocated();
  for (std::uint64_t i = 0; i < 40; ++i) {
    auto& one = peers.emplace_back(a.transport().port());
    REQUIRE(one.greet(hello_of(10 + i, "n" + std::to_string(i))) == refusal::none);
    one.send(header(bounds::frame_bytes_max, 2) + "only this");
  }
  REQUIRE(a.until([&] { return a.links.size() == 40; }));
  peers.emplace_back(a.transport().port()).send("x");
  CHECK(peers.back().closed()); // later than all of those
  CHECK(allocated() - before < 32 * limits::mib); // 40 times 20 MiB were announced
}

TEST_CASE("who says nothing, or says it slowly, is cut off after two seconds") {
  undisturbed pair;
  const auto began = std::chrono::steady_clock::now();
  raw_peer mute(pair.a.transport().port()), slow(pair.a.transport().port()), half(pair.a.transport().port());
  half.send(transport::encode_greeting(hello_of(9, "c")));
  REQUIRE(half.greeting().step == transport::greeting_step::welcome); // and no go
  std::thread drip([&] {
    for (const char c : transport::encode_greeting(hello_of(9, "c"))) {
      slow.send({&c, 1});
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  });
  CHECK(mute.closed());
  CHECK(half.closed());
  CHECK(slow.closed());
  const auto took = std::chrono::steady_clock::now() - began;
  drip.join();
  CHECK(took >= std::chrono::milliseconds(1900));
  CHECK(took < std::chrono::seconds(4));
  CHECK(refusals(pair.a, refusal::too_slow) == 3);
  CHECK(pair.a.links_now().size() == 1); // the half one never counted
}

TEST_CASE("a crowd of strangers is bounded, and a peer gets through it") {
  transport_node a(1, "a");
  std::vector<raw_peer> crowd;
  for (int i = 0; i < 100; ++i) crowd.emplace_back(a.transport().port());
  const auto began = std::chrono::steady_clock::now();
  transport_node b(2, "b");
  b.know(a);
  REQUIRE(a.linked(b));
  CHECK(std::chrono::steady_clock::now() - began < std::chrono::milliseconds(1500)); // not when they had their two s
  CHECK(refusals(a, refusal::too_many) >= 36);
  CHECK(crowd.front().closed()); // the oldest had to go
  CHECK(a.told("refused a connection"));
  const auto lines = a.lines_now().size();
  CHECK(lines < 10); // one for each reason, not one for each stranger
}

TEST_CASE("nodes of our cluster that nobody told us of are bounded too") {
  transport_node a(1, "a");
  std::vector<raw_peer> peers;
  for (std::uint64_t i = 0; i < bounds::strange_peers_max; ++i) {
    auto& one = peers.emplace_back(a.transport().port());
    REQUIRE(one.greet(hello_of(100 + i, "n" + std::to_string(i))) == refusal::none);
  }
  raw_peer more(a.transport().port());
  CHECK(more.greet(hello_of(99, "more")) == refusal::too_many);
  peers.clear();
  REQUIRE(a.until([&] { return a.links.size() == 2 * bounds::strange_peers_max; }));
  raw_peer later(a.transport().port());
  CHECK(later.greet(hello_of(99, "more")) == refusal::none);
}

TEST_CASE("the one that calls looks as closely as the one that is called") {
  transport_node a(1, "a");
  transport_node other(5, "other", [](peer_transport_options& o) { o.self.cluster = {3, 3}; });
  // Right address, wrong node: the id is that of nobody there.
  a.transport().know({2}, "b", "127.0.0.1", other.transport().port());
  CHECK(a.told("refused this node"));
  transport_node c(3, "c");
  a.transport().know({4}, "d", "127.0.0.1", c.transport().port());
  CHECK(c.told("intended for another node"));
  CHECK(a.until([&] { return !a.links.empty() && !a.links.back().up; }));
  CHECK(a.until([&] { return a.count("burrow_plane_dial_failures_total") >= 2; }));
}
