#include "cluster/codec/status_codec.hpp"

#include "cluster/codec/admin_codec.hpp"
#include "proto/status.pb.h"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace codec;

TEST_CASE("questions and answers come back as they were") {
  for (const status_message& m :
       {status_message{status_question{7, simple_query::doctor}}, status_message{status_question{}},
        status_message{status_answer{~std::uint64_t{0}, {-5}, {1'700'000'000'000}, "{\"a\": 1}"}},
        status_message{status_answer{}}}) {
    const auto again = decode_status(encode_status(m));
    REQUIRE(again.ok());
    CHECK(*again == m);
  }
}

using namespace std::string_literals;

/// Each query, and its text as release 0.2.0 writes it.
std::vector<std::pair<admin_query, std::string>> queries_of_0_2() {
  using kind = checkpoint_query::kind;
  const hash128 queue{0x1f, 0xfedcba9876543210};
  const auto eight = [](char last) { return std::string(7, '\0') + last; };
  return {{simple_query::load, "load"},
          {simple_query::doctor, "doctor"},
          {simple_query::upgrade, "upgrade"},
          {simple_query::refusals, "refusals"},
          {simple_query::backup_finished, "backup-finished"},
          {history_query{900}, "history 900"},
          {takers_query{queue}, "takers 000000000000001ffedcba9876543210"},
          {redrives_query{queue}, "redrives 000000000000001ffedcba9876543210"},
          {cancel_redrive_query{0xa0b}, "redrive-end t-a0b"},
          {sign_outs_query{}, "sign-outs "},
          {sign_outs_query{"a 1\n"}, "sign-outs a 1\n"},
          {checkpoint_query{kind::drop, 9}, "checkpoint:\3" + eight(9)},
          {checkpoint_query{kind::create, 9, {{{2}, {5}}}}, "checkpoint:\1" + eight(9) + "\0\2"s + eight(5)},
          {checkpoint_query{kind::scan, 9, {}, 1, "a", "z", 7}, "checkpoint:\2" + eight(9) + eight(7) + "\1\1a\1z"}};
}

proto::node_status wire_of(const admin_query& query) {
  proto::node_status wire;
  REQUIRE(wire.ParseFromString(encode_status(status_question{1, query})));
  return wire;
}

admin_query query_in(const proto::node_status& wire) {
  const auto decoded = decode_status(wire.SerializeAsString());
  REQUIRE(decoded.ok());
  return std::get<status_question>(*decoded).query;
}

admin_query query_in(const std::string& text) {
  proto::node_status wire;
  wire.mutable_question()->set_what(text);
  return query_in(wire);
}

TEST_CASE("status: a query is read from its fields, whatever its text says") {
  auto queries = queries_of_0_2();
  queries.emplace_back(simple_query::directory_identity, "");
  queries.emplace_back(traffic_query{"shop"}, "");
  queries.emplace_back(audit_query{"since", "about", 7, "until", 3}, "");
  for (const auto& row : queries) {
    auto wire = wire_of(row.first);
    wire.mutable_question()->set_what("history 1");
    CHECK((query_in(wire) == row.first));
  }
}

TEST_CASE("status: the queries of 0.2.0 are written and read") {
  for (const auto& row : queries_of_0_2()) {
    CAPTURE(row.second);
    CHECK(wire_of(row.first).question().what() == row.second);
    CHECK((query_in(row.second) == admin_query{row.first}));
  }
  const admin_query audit = audit_query{"", "a&b=%+ \xff", 7, "2026-01-31T12:00:00Z", 3};
  CHECK((query_in("audit limit=7&since=&about=a%26b%3D%25%2B%20%FF&until=2026-01-31T12:00:00Z&skip=3") == audit));
  CHECK((query_in(wire_of(audit).question().what()) == audit));
}

TEST_CASE("status: a malformed text of 0.2.0 is an unknown query") {
  for (const char* const text : {"", "loads", "takers 1f", "redrives ", "checkpoint:", "checkpoint:\2 12345678"})
    CHECK((query_in(text) == admin_query{simple_query::unknown}));
}

TEST_CASE("what is over a limit or no look at all is refused") {
  CHECK(decode_status(encode_status(status_answer{1, {}, {}, std::string(status_text_max, 'x')})).ok());
  CHECK_FALSE(decode_status(encode_status(status_answer{1, {}, {}, std::string(status_text_max + 1, 'x')})).ok());
  CHECK(decode_status(encode_status(status_answer{1, {std::int64_t{1} << 53}, {}, {}})).code() == errc::malformed);
  CHECK(decode_status(encode_status(status_answer{1, {}, {-(std::int64_t{1} << 53)}, {}})).code() == errc::malformed);
  CHECK(decode_status("").code() == errc::malformed);
  CHECK(decode_status("\xff\xff").code() == errc::malformed);
}

TEST_CASE("a program that knows no looks does not take one for an order of placement") {
  CHECK_FALSE(decode_admin(encode_status(status_question{1, simple_query::doctor})).ok());
  CHECK_FALSE(decode_admin(encode_status(status_answer{1, {1}, {2}, "x"})).ok());
}

} // namespace
} // namespace burrow::test
