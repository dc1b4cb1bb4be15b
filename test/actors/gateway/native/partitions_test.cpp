// What the dialects carry for a partitioned queue: shards in receipts, claim ids and cursors.
#include "actors/gateway/server/connection/resubmission.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "test/support/gateway/gateway_dialect.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

namespace burrow::test {
namespace {

const queue_ref partitioned_queue{"a", "q"};
constexpr shard_id home_shard{3}, second_shard{9};

queue::message claimed_at(std::uint64_t at) {
  queue::message out;
  out.name = "m" + std::to_string(at);
  out.place = place{at};
  out.claim = claim_id{1};
  out.claims = 1;
  return out;
}

/// Places 5 and 6 of the home and place 5 of another partition, after place 4 of the home.
template <class Page>
operation_result page_of_two_partitions() {
  Page page;
  page.items = {claimed_at(5), claimed_at(6), claimed_at(5)};
  page.last = place{5};
  if constexpr (std::is_same_v<Page, queue::take_reply>) page.count = page.items.size();
  operation_result out;
  out.what = std::move(page);
  out.shards = {home_shard, home_shard, second_shard};
  out.cursor_before = partition_cursor{{{home_shard, place{4}}}, home_shard};
  out.cursor = partition_cursor{{{home_shard, place{8}}, {second_shard, place{5}}}, home_shard};
  return out;
}

partition_cursor partitions_in(const native& api, const std::string& token) {
  const auto opened = api.seals.open_cursor(partitioned_queue, token);
  REQUIRE((opened && opened->partitions));
  return *opened->partitions;
}

std::string refusal_of_settings(const std::string& queue, const queue::settings& before, const std::string& patch) {
  native api;
  operation_result refused;
  refused.what = queue::settings_reply{.problem = errc::invalid_settings, .value = before};
  const auto response = api.answer("PATCH", "/v1.0/a/" + queue + "/~settings", refused, {}, patch);
  CHECK(response.status == 400);
  return nlohmann::json::parse(response.body)["errors"][0]["detail"];
}

TEST_CASE("partitions: the largest tokens open, and only for their own kind and queue") {
  const native api;
  const receipt held{claim_id{UINT64_MAX}, UINT32_MAX, place{UINT64_MAX}, shard_id{UINT16_MAX}};
  const auto sealed_receipt = api.seals.seal(partitioned_queue, held);
  CHECK(sealed_receipt.size() <= 128);
  CHECK(api.seals.open_receipt(partitioned_queue, sealed_receipt) == held);

  place_cursor cursor{.place = {}, .lifo = true, .partitions = partition_cursor{{}, shard_id{UINT16_MAX}}};
  cursor.partitions->places.assign(limits::partitions_max, {shard_id{UINT16_MAX}, place{UINT64_MAX}});
  const auto sealed_cursor = api.seals.seal(partitioned_queue, cursor);
  CHECK(sealed_cursor.size() <= 1500);
  CHECK(api.seals.open_cursor(partitioned_queue, sealed_cursor) == cursor);
  CHECK_FALSE(api.seals.open_cursor({"a", "other"}, sealed_cursor).has_value());

  const claim_ref claim{claim_id{7}, second_shard};
  const auto sealed_claim = api.seals.seal_claim(partitioned_queue, claim);
  CHECK(api.seals.open_claim(partitioned_queue, sealed_claim) == claim);
  CHECK_FALSE(api.seals.open_claim({"b", "q"}, sealed_claim).has_value());
  CHECK_FALSE(api.seals.open_claim(partitioned_queue, "k" + sealed_receipt.substr(1)).has_value());
}

TEST_CASE("partitions: equal places and claims of two partitions give receipts for their own shards") {
  native api;
  const auto response = api.answer("POST", "/v1.0/a/q?hide=9&detail=full", page_of_two_partitions<queue::take_reply>());
  const auto items = nlohmann::json::parse(response.body);
  const auto old_receipt = api.seals.seal(partitioned_queue, receipt{claim_id{1}, 1, place{5}});
  nlohmann::json entries = nlohmann::json::array();
  for (const auto& one : {items[0]["receipt"], items[2]["receipt"], nlohmann::json(old_receipt)})
    entries.push_back({{"id", "m5"}, {"receipt", one}});
  const auto ack = api.post_json("/v1.0/a/q/~ack", nlohmann::json{{"messages", entries}}.dump());
  const auto& targets = std::get<queue::remove>(ack.operation->what).targets;
  REQUIRE(targets.size() == 3);
  CHECK(targets[0].guard.receipt_shard == home_shard);
  CHECK(targets[1].guard.receipt_shard == second_shard);
  CHECK_FALSE(targets[2].guard.receipt_shard.has_value());
}

TEST_CASE("partitions: the cursor of an item covers the items before it, and comes back as it was issued") {
  native api;
  const auto page = page_of_two_partitions<queue::messages_answer>();
  const auto response = api.answer("GET", "/v1.0/a/q?detail=full", page);
  const auto items = nlohmann::json::parse(response.body);
  CHECK(partitions_in(api, items[0]["cursor"]) == partition_cursor{{{home_shard, place{5}}}, home_shard});
  CHECK(partitions_in(api, items[2]["cursor"]) ==
        partition_cursor{{{home_shard, place{6}}, {second_shard, place{5}}}, second_shard});
  CHECK(field_of(response, "ETag").empty());
  for (const auto* const method : {"GET", "DELETE"}) {
    const auto next = api.begin(method, "/v1.0/a/q?match_hidden=true&cursor=" + field_of(response, "Burrow-Cursor"));
    CHECK(next.operation->cursor == page.cursor);
  }
}

TEST_CASE("partitions: a list that is too large as JSON keeps its place, and the next partition has its turn") {
  native api;
  auto page = page_of_two_partitions<queue::messages_answer>();
  page.bodies.assign(3, shared_bytes{std::string(limits::list_bytes_max / 10, '\x01')}); // six bytes each in JSON
  page.cursor->first = second_shard;
  const auto response = api.answer("GET", "/v1.0/a/q", page);
  CHECK(field_of(response, "Burrow-Count") == "1");
  CHECK(partitions_in(api, field_of(response, "Burrow-Cursor")) ==
        partition_cursor{{{home_shard, place{5}}}, second_shard});
}

TEST_CASE("partitions: a stream exchanges its place for the cursor of the first partitioned page") {
  native api;
  const auto before = api.seals.seal(partitioned_queue, place_cursor{place{4}});
  auto& request = api.request("GET", "/v1.0/a/q", {{"Accept", "text/event-stream"}, {"Last-Event-ID", before}});
  auto stream = api.made.begin(request);
  auto page = page_of_two_partitions<queue::messages_answer>();
  CHECK(stream.next_events(stream.operation, page).events == 3);
  CHECK(stream.operation->cursor == page.cursor);
  CHECK_FALSE(std::get<queue::list_messages>(stream.operation->what).from.after.has_value());
}

TEST_CASE("partitions: a claim that may have overtaken its acknowledgement is repeated once") {
  native api;
  auto& request = api.request("POST", "/v1.0/a/q/~ack?take=true&hide=9", {}, R"({"messages": [{"id": "m"}]})");
  auto both = api.made.begin(request);
  both.preceding->outcome = std::make_shared<operation_result>();
  both.preceding->outcome->what = queue::targets_reply{};
  operation_result nothing;
  nothing.what = queue::take_reply{};
  CHECK_FALSE(prepare_resubmission(both, nothing, true));
  SUBCASE("with several partitions") { nothing.cursor.emplace(); }
  SUBCASE("with one, if messages were left") {
    std::get<queue::targets_reply>(both.preceding->outcome->what).visible_left = true;
  }
  CHECK(prepare_resubmission(both, nothing, true));
  CHECK(std::holds_alternative<queue::take>(both.operation->what));
  CHECK_FALSE(prepare_resubmission(both, nothing, true));
}

TEST_CASE("partitions: statistics name the zone of each leader") {
  native api;
  operation_result stats;
  stats.what = queue::stats_answer{};
  stats.zone = "c";
  stats.partitions = {{home_shard, "c", {}}, {second_shard, "", {}}};
  stats.partitions[1].summary.visible = 7;
  stats.keyed_partitions = 1;
  const auto shown = nlohmann::json::parse(api.answer("GET", "/v1.0/a/q/~stats", stats).body);
  CHECK(shown["partitions"] == 2);
  CHECK(shown["keyed_partitions"] == 1);
  CHECK(shown["by_partition"][0]["leader_zone"] == "c");
  CHECK(shown["by_partition"][1]["leader_zone"] == "b");
  CHECK(shown["by_partition"][1]["visible"] == 7);
}

TEST_CASE("partitions: a refused change of settings names its reason") {
  queue::settings four, ordered, labelled;
  four.rules.partitions = 4;
  ordered.rules.groups = queue::group_mode::fifo;
  for (std::size_t n = 0; n < limits::labels_max; ++n) labelled.labels[std::to_string(n)] = "";
  const auto names = [](const std::string& detail, std::string_view word) { return detail.find(word) != detail.npos; };
  CHECK(names(refusal_of_settings("q", four, R"({"partitions": 3})"), "not lowered"));
  CHECK(names(refusal_of_settings("q", four, R"({"priorities": 2})"), "priorities = 1"));
  CHECK(names(refusal_of_settings("q.fifo", ordered, R"({"partitions": 2})"), "DeduplicationScope"));
  CHECK(names(refusal_of_settings("q", ordered, R"({"partitions": 2})"), "subscriptions"));
  CHECK(names(refusal_of_settings("q", labelled, R"({"partitions": 2, "labels": {"x": ""}})"), "32 labels"));
}

} // namespace
} // namespace burrow::test
