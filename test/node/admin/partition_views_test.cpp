// The pure parts of what operators see of partitioned queues.
#include "node/admin/doctor/partition_doctor.hpp"
#include "node/admin/messages/message_reader.hpp"
#include "node/admin/survey/survey.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

surveyed_queue surveyed_partition(const std::string& name, std::uint8_t partition, std::uint8_t partitions) {
  surveyed_queue out;
  out.account = "shop";
  out.stats.summary.name = name;
  out.shard = {static_cast<std::uint16_t>(9 - partition)};
  out.stats.summary.partition = partition;
  out.stats.summary.partitions = partitions;
  return out;
}

} // namespace

TEST_CASE("the survey adds up the partitions of a queue") {
  queue_list parts{surveyed_partition("a", 2, 3), surveyed_partition("a", 1, 3), surveyed_partition("a", 0, 3),
                   surveyed_partition("b", 0, 1)};
  parts[0].stats.summary.visible = 5;
  parts[0].stats.summary.oldest_visible_since = {2000};
  parts[1].stats.summary.visible = 6;
  parts[1].stats.summary.oldest_visible_since = {1000};
  parts[1].stats.last_minute.inserted = parts[2].stats.last_minute.inserted = 10;
  parts[2].settings.take_paused = true;
  const auto joined = join_partitions(parts);
  REQUIRE(joined.size() == 2);
  CHECK(joined[0].stats.summary.visible == 11);
  CHECK(joined[0].stats.summary.oldest_visible_since.ms == 1000);
  CHECK(joined[0].stats.last_minute.inserted == 20);
  CHECK(joined[0].settings.take_paused);
  CHECK(joined[1].stats.summary.name == "b");
}

TEST_CASE("a queue waits for its rate only while every partition with a backlog does") {
  queue_list parts{surveyed_partition("a", 0, 2), surveyed_partition("a", 1, 2)};
  parts[0].stats.summary.visible = 1;
  parts[0].stats.summary.rate_due = {5000};
  CHECK(join_partitions(parts)[0].summary().rate_due == instant{5000});
  parts[1].stats.summary.visible = 1;
  CHECK(join_partitions(parts)[0].summary().rate_due == no_instant);
}

TEST_CASE("a position has one number per partition") {
  for (const std::string text : {"0", "17", "5.0.18446744073709551615"})
    CHECK(text_of_position(parse_position(text).value()) == text);
  for (const auto* const text : {"", ".", "1.", ".1", "1..2", "-1", "1.x", "18446744073709551616"})
    CHECK_FALSE(parse_position(text).has_value());
  CHECK(parse_position(text_of_position(read_position(limits::partitions_max))).has_value());
  CHECK_FALSE(parse_position(text_of_position(read_position(limits::partitions_max + 1))).has_value());
}

TEST_CASE("doctor names queues whose keys use only some partitions") {
  std::vector<partitioned_queue> queues{{{"shop", "even"}, 6, 6}};
  CHECK(diagnose_partitions(queues).empty());
  queues.resize(13, {{"shop", "grown"}, 6, 2});
  const auto findings = diagnose_partitions(queues);
  REQUIRE(findings.size() == 11);
  CHECK(findings.front().object == "shop/grown");
  CHECK(findings.front().advice.ends_with("shop/grown partitions=6"));
  CHECK(findings.back().evidence.ends_with("2 more"));
}
