// The pure parts of what operators see of partitioned queues.
#include "node/admin/doctor/partition_doctor.hpp"
#include "node/admin/metrics/queue_figures.hpp"
#include "node/admin/messages/message_reader.hpp"
#include "node/admin/queues/queue_survey.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

surveyed_queue surveyed_partition(const std::string& name, std::uint8_t partition, std::uint8_t partitions) {
  surveyed_queue out;
  out.account = "shop";
  out.queue = name;
  out.shard = {static_cast<std::uint16_t>(9 - partition)};
  out.partition = partition;
  out.partitions = partitions;
  return out;
}

} // namespace

TEST_CASE("the survey adds up the partitions of a queue") {
  queue_list parts{surveyed_partition("a", 2, 3), surveyed_partition("a", 1, 3), surveyed_partition("a", 0, 3),
                   surveyed_partition("b", 0, 1)};
  parts[0].visible = 5;
  parts[0].oldest = {2000};
  parts[1].visible = 6;
  parts[1].oldest = {1000};
  parts[1].minute.inserted = parts[2].minute.inserted = 10;
  parts[2].take_paused = true;
  const auto joined = join_partitions(parts);
  REQUIRE(joined.size() == 2);
  CHECK(joined[0].visible == 11);
  CHECK(joined[0].oldest.ms == 1000);
  CHECK(joined[0].minute.inserted == 20);
  CHECK(joined[0].take_paused);
  CHECK(joined[1].queue == "b");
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

TEST_CASE("scrape: each partition has its own series, and the queue counts once") {
  queue_sample sample;
  for (const int partition : {0, 1}) {
    queue::queue_summary summary;
    summary.visible = 4;
    summary.partition = static_cast<std::uint8_t>(partition);
    const auto counts = stored_counts::of(summary);
    auto& shard = sample[shard_id{static_cast<std::uint16_t>(partition + 1)}];
    shard.queues.push_back({.name = {"a", "q"}, .partition = std::to_string(partition), .counts = counts});
    shard.accounts["a"] = counts;
  }
  metric_page page;
  add_queue_metrics(page, sample, {shard_id{1}, shard_id{2}}, instant{1000});
  for (const std::string line : {R"(burrow_queue_messages{account="a",queue="q",partition="0",state="visible"} 4)",
                                 R"(burrow_queue_messages{account="a",queue="q",partition="1",state="visible"} 4)",
                                 R"(burrow_account_messages{account="a",state="visible"} 8)",
                                 R"(burrow_account_queues{account="a"} 1)", "burrow_queues_omitted 0"})
    CHECK_MESSAGE(page.text().find('\n' + line + '\n') != std::string::npos, line);
}
