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

TEST_CASE("status: every query is read as it was written, and one without fields is unknown") {
  using kind = checkpoint_query::kind;
  const std::vector<admin_query> queries{simple_query::load,
                                         simple_query::directory_identity,
                                         history_query{900},
                                         takers_query{{0x1f, 0xfedcba9876543210}},
                                         sign_outs_query{},
                                         sign_outs_query{"a 1\n"},
                                         traffic_query{"shop"},
                                         audit_query{"since", "about", 7, "until", 3},
                                         checkpoint_query{kind::create, 9, {{{2}, {5}}}},
                                         checkpoint_query{kind::scan, 9, {}, 1, "a", "z", 7}};
  const auto query_in = [](const std::string& bytes) {
    return std::get<status_question>(decode_status(bytes).value()).query;
  };
  for (const auto& query : queries) CHECK((query_in(encode_status(status_question{1, query})) == query));
  proto::node_status wire;
  wire.mutable_question()->set_number(1);
  CHECK((query_in(wire.SerializeAsString()) == admin_query{simple_query::unknown}));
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
