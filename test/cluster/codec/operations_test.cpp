// Queries and results are decoded to the values that were encoded. log_codec_test.cpp does the same for commands.
#include "cluster/codec/operations/operations.hpp"
#include "test/support/cluster/forward_values.hpp"

#include <doctest/doctest.h>

#include <map>

namespace burrow::test {
namespace {

/// Finds the fields that no example sets, because a round trip proves nothing about those.
class field_coverage {
 public:
  void add(const google::protobuf::Message& encoded) {
    const auto& type = *encoded.GetDescriptor();
    // The tests of the log cover the stored formats.
    if (type.file()->name() != "proto/forward.proto" && type.file()->name() != "proto/results.proto") return;
    const auto& access = *encoded.GetReflection();
    for (int i = 0; i < type.field_count(); ++i) {
      const auto* const field = type.field(i);
      const bool is_set = field->is_repeated() ? access.FieldSize(encoded, field) > 0 : access.HasField(encoded, field);
      uses_[field] += is_set ? 1 : 0;
      if (!is_set || field->message_type() == nullptr) continue;
      add(field->is_repeated() ? access.GetRepeatedMessage(encoded, field, 0) : access.GetMessage(encoded, field));
    }
  }

  [[nodiscard]] std::string unused() const {
    std::string names;
    for (const auto& [field, count] : uses_)
      if (count == 0) names += field->full_name() + ' ';
    return names;
  }

 private:
  std::map<const google::protobuf::FieldDescriptor*, int> uses_;
};

template <class Encoded, class Value>
void check_round_trip(const Value& value, void (*write)(Encoded&, const Value&), field_coverage& coverage) {
  Encoded encoded;
  write(encoded, value);
  coverage.add(encoded);
  const std::vector<raft::body_part> no_bodies;
  codec::reader reader{no_bodies};
  const bool is_equal = codec::read(reader, encoded) == value;
  INFO(encoded.ShortDebugString());
  REQUIRE(reader.ok);
  REQUIRE(is_equal);
}

} // namespace

TEST_CASE("every field of every query and result is decoded as it was encoded") {
  random chance(96);
  field_coverage coverage;
  for (int i = 0; i < 2000; ++i) {
    check_round_trip<proto::query, queue::query>(some_query(chance), codec::write, coverage);
    check_round_trip(some_reply(chance), codec::write_reply, coverage);
    check_round_trip(some_answer(chance), codec::write_answer, coverage);
  }
  const std::string unused = coverage.unused();
  CHECK_MESSAGE(unused.empty(), "never drawn in forward_values.cpp, or never written: " << unused);
}

} // namespace burrow::test
