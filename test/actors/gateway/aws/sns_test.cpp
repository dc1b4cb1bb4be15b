// SNS: what the conformance suite cannot bring about at will, such as lost races and failed operations.
#include "actors/gateway/aws/common/envelope.hpp"
#include "actors/gateway/aws/sns/parameters.hpp"
#include "cluster/queue/types/compat/settings_guard.hpp"
#include "test/support/gateway/gateway_sqs.hpp"

namespace burrow::sqs {
namespace {

constexpr std::string_view events_arn = "arn:aws:sns:us-east-1:000000000000:events";

http_request& sns_form(sqs_client& client, const std::string& action, const std::string& more = {}) {
  return client.form("Version=2010-03-31&Action=" + action + "&TopicArn=" + std::string{events_arn} + "&" + more);
}

operation_result settings_of_topic(std::uint64_t revision) {
  queue::settings value;
  value.rules.topic = true;
  return settings_of_queue(value, revision);
}

operation_result configured(errc problem) {
  queue::settings_reply out;
  out.problem = problem;
  return came(out);
}

bool has_in_body(const http_response& response, std::string_view part) {
  return response.body.find(part) != std::string::npos;
}

TEST_CASE("sns: members of a list are ordered by number, with gaps and in any order") {
  pairs all = {{"A.member.10.K", "ten"}, {"A.member.2.K", "old"}, {"A.member.1", "one"},  {"A.member.x.K", "none"},
               {"A.member.2.K", "two"},  {"A.members.3", "none"}, {"A.member.2.L.7", "l"}};
  const sns::parameters form{all};
  CHECK(form.texts("A.member") == std::vector<std::string>{"one", "", ""});
  CHECK(form.entries("A.member", "K", "") == pairs{{"", "one"}, {"two", ""}, {"ten", ""}});
  CHECK(form.members("A.member").at(1).texts("L") == std::vector<std::string>{"l"});
  CHECK_FALSE(form.find("A.member"));
}

TEST_CASE("sns: the time and sequence number of an envelope come from the id of the publish") {
  queue::topic_origin origin{.topic = "a.fifo:topic", .publish = message_id::make(1'700'000'000'120, {3}, 42)};
  origin.set(queue::topic_flag::sequenced);
  const auto fields = aws::notification_of(origin, "m", {"r", "1"}, "http://h");
  CHECK(fields.timestamp == "2023-11-14T22:13:20.120Z");
  CHECK(fields.sequence_number == "00000000000000000042");
  CHECK(fields.topic_arn == "arn:aws:sns:r:1:a.fifo");
}

TEST_CASE("sns: a publish with outdated settings reads them again, and then minds only a deletion") {
  sqs_client client;
  queue::insert_reply outdated;
  outdated.problem = errc::queue_not_found;
  const queue::insert_reply stored{std::vector<queue::insert_result>(1)};
  const auto response = client.ask(sns_form(client, "Publish", "Message=m"),
                                   {settings_of_topic(5), came(outdated), settings_of_topic(6), came(stored)});
  CHECK(response.status == 200);
  CHECK(client.asked<queue::insert>(1).request_hash == queue::settings_guard(5));
  CHECK(client.asked<queue::insert>(3).request_hash == queue::incarnation_guard(6));
  CHECK(client.operations.at(3)->bodies.at(0).view() == "m");
  CHECK(
      client.ask(sns_form(client, "Publish", "Message=m"), {settings_of_topic(5), came(outdated), no_queue()}).status ==
      404);
}

TEST_CASE("sns: an entry that the shard refuses is reported beside the others") {
  sqs_client client;
  queue::insert_reply reply{std::vector<queue::insert_result>(2)};
  reply.items[0].problem = errc::busy;
  std::string entries;
  for (const std::string number : {"1", "2"}) {
    const auto entry = "&PublishBatchRequestEntries.member." + number;
    entries.append(entry).append(".Message=m").append(entry).append(".Id=e").append(number);
  }
  const auto response = client.ask(sns_form(client, "PublishBatch", entries), {settings_of_topic(5), came(reply)});
  CHECK(has_in_body(response, "<Successful><member><Id>e2</Id>"));
  CHECK(has_in_body(response, "<Failed><member><Id>e1</Id><Code>ServiceUnavailable</Code>"));
  CHECK(has_in_body(response, "<SenderFault>false</SenderFault>"));
}

TEST_CASE("sns: CreateTopic compares with the topic of a request that was faster") {
  sqs_client client;
  const std::list race = {no_queue(), configured(errc::already_exists), settings_of_topic(5)};
  CHECK(has_in_body(client.ask(sns_form(client, "CreateTopic", "Name=events"), race), events_arn));
  CHECK(client.asked<queue::configure>(1).guard.if_none_match);
  auto& tagged = sns_form(client, "CreateTopic", "Name=events&Tags.member.1.Key=a");
  CHECK(has_in_body(client.ask(tagged, race), "already exists with different tags"));
}

TEST_CASE("sns: a change that keeps losing races ends in 503") {
  sqs_client client;
  std::list<operation_result> outcomes;
  for (std::uint64_t revision = 1; revision <= 8; ++revision)
    outcomes.insert(outcomes.end(), {settings_of_topic(revision), configured(errc::etag_mismatch)});
  const auto response = client.ask(sns_form(client, "SetTopicAttributes", "AttributeName=DisplayName"), outcomes);
  CHECK(response.status == 503);
  CHECK(field_of(response, "Retry-After") == "1");
  CHECK(client.asked<queue::configure>(15).guard.if_match == std::vector<std::uint64_t>{8});
}

TEST_CASE("sns: a list continues after pages without topics") {
  sqs_client client;
  queue::queues_answer first, second;
  first.items.emplace_back().name = "a";
  first.more = true;
  second.items.emplace_back().name = "events:topic";
  second.items.back().topic.emplace();
  const auto response = client.ask(sns_form(client, "ListTopics"), {came(first), came(second)});
  CHECK(has_in_body(response, events_arn));
  CHECK_FALSE(has_in_body(response, "NextToken"));
  CHECK(client.asked<queue::list_queues>(1).after == "a");
}

TEST_CASE("sns: a request whose body was not read is refused by the service of its signature") {
  sqs_client client;
  auto& request = client.form("");
  const problem over_the_rate{problem_type::rate_limited, {}, {}};
  CHECK(client.made.refuse(request, over_the_rate).status == 503); // it may be ReceiveMessage
  request.fields.emplace_back("Authorization", "AWS4-HMAC-SHA256 Credential=A/20300101/r/sns/aws4_request");
  const auto response = client.made.refuse(request, over_the_rate);
  CHECK(response.status == 400);
  CHECK(has_in_body(response, "<Code>Throttling</Code>"));
}

} // namespace
} // namespace burrow::sqs
