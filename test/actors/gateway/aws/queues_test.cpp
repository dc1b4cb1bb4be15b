// Making, changing, reading and listing queues.
#include "cluster/queue/types/queue_limits.hpp"
#include "test/support/gateway/gateway_sqs.hpp"

namespace burrow::sqs {
namespace {

bool shows(const http_response& r, std::string_view text) { return r.body.find(text) != std::string::npos; }

TEST_CASE("a queue is made once, and again if it is to be the same") {
  sqs_client client;
  const auto body = R"({"QueueName": "q", "Attributes": {"VisibilityTimeout": "45"}, "tags": {"team": "blue"}})";
  queue::settings_reply made;
  made.revision = 1;
  const auto url = R"({"QueueUrl":"http://queues:9324/000000000000/q"})";
  CHECK(client.ask(client.json("CreateQueue", body), {no_queue(), came(made)}).body == url);
  const auto& change = client.asked<queue::configure>(1);
  CHECK(change.guard.if_none_match);
  CHECK(change.to.values.labels == std::map<std::string, std::string>{{"sqs.VisibilityTimeout", "45"},
                                                                      {"sqs.times", "1700000000 1700000000"},
                                                                      {"team", "blue"}});
  queue::settings own = change.to.values;
  CHECK(client.ask(client.json("CreateQueue", body), {settings_of_queue(own)}).body == url);
  CHECK(client.ask(client.json("CreateQueue", R"({"QueueName": "q"})"), {settings_of_queue(own)}).body == url);
  const auto differs = R"({"QueueName": "q", "Attributes": {"VisibilityTimeout": "30"}})";
  const auto refused = client.ask(client.json("CreateQueue", differs), {settings_of_queue(own)});
  CHECK(shows(refused,
              "A queue already exists with the same name and a different value for attribute VisibilityTimeout"));
  CHECK(field_of(refused, "x-amzn-query-error") == "QueueAlreadyExists;Sender");
  // Another was faster.
  auto taken_name = made;
  taken_name.problem = errc::already_exists;
  CHECK(client.ask(client.json("CreateQueue", body), {no_queue(), came(taken_name), settings_of_queue(own)}).body ==
        url);
  for (const auto* name : {"", "a b", "a.fifo", "\xC3\xA9"})
    CHECK(client.ask(client.json("CreateQueue", std::string{R"({"QueueName": ")"} + name + "\"}")).status == 400);
}

TEST_CASE("a dead-letter target has to be there and to agree") {
  sqs_client client;
  const auto body = R"({"QueueUrl": "q", "Attributes": {"RedrivePolicy":
    "{\"deadLetterTargetArn\":\"arn:aws:sqs:us-east-1:000000000000:dead\",\"maxReceiveCount\":\"3\"}"}})";
  const auto set = [&](std::list<operation_result> outcomes) {
    return client.ask(client.json("SetQueueAttributes", body), std::move(outcomes));
  };
  CHECK(set({settings_of_queue(), settings_of_queue(), came(queue::settings_reply{})}).status == 200);
  CHECK(client.operations[1]->queue.queue == "dead");
  const auto& change = client.asked<queue::configure>(2);
  CHECK(change.guard.if_match == std::vector<std::uint64_t>{5});
  CHECK(change.to.values.rules.dead_letter->max_claims == 3);
  CHECK_FALSE(change.to.values.rules.dead_letter->resets_ttl);
  CHECK(shows(set({settings_of_queue(), no_queue()}), "com.amazonaws.sqs#QueueDoesNotExist"));
  queue::settings closed;
  closed.labels["sqs.RedriveAllowPolicy"] = R"({"redrivePermission":"denyAll"})";
  CHECK(shows(set({settings_of_queue(), settings_of_queue(closed)}), "does not allow"));
  // Settings that change all the time.
  queue::settings_reply overtaken;
  overtaken.problem = errc::etag_mismatch;
  std::list<operation_result> all;
  for (int i = 0; i < 8; ++i) {
    all.push_back(settings_of_queue());
    all.push_back(settings_of_queue());
    all.push_back(came(overtaken));
  }
  CHECK(set(std::move(all)).status == 503);
}

TEST_CASE("attributes of a queue are read, counters only if they are wanted") {
  sqs_client client;
  const auto one = client.ask(client.json("GetQueueAttributes", R"({"QueueUrl": "q", "AttributeNames": ["QueueArn"]})"),
                              {settings_of_queue()});
  CHECK(one.body == R"({"Attributes":{"QueueArn":"arn:aws:sqs:us-east-1:000000000000:q"}})");
  CHECK(client.ask(client.json("GetQueueAttributes", R"({"QueueUrl": "q"})"), {settings_of_queue()}).body == "{}");
  queue::stats_answer counted;
  counted.summary.visible = 3;
  counted.summary.claimed = 2;
  counted.summary.delayed = 1;
  const auto all = client.ask(client.form("Action=GetQueueAttributes&QueueUrl=q&AttributeName.1=All"),
                              {settings_of_queue(), came(counted)});
  const auto shows_pair = [&](const std::string& name, const std::string& value) {
    return shows(all, "<Attribute><Name>" + name + "</Name><Value>" + value + "</Value></Attribute>");
  };
  CHECK(shows_pair("ApproximateNumberOfMessages", "3"));
  CHECK(shows_pair("ApproximateNumberOfMessagesNotVisible", "2"));
  CHECK(shows_pair("ApproximateNumberOfMessagesDelayed", "1"));
  CHECK(shows_pair("MaximumMessageSize", "1048576"));
  CHECK_FALSE(shows(all, "Policy"));
  const auto unknown = R"({"QueueUrl": "q", "AttributeNames": ["Colour"]})";
  CHECK(shows(client.ask(client.json("GetQueueAttributes", unknown), {settings_of_queue()}), "InvalidAttributeName"));
}

operation_result page_of(const std::vector<std::string>& queue_names, bool more) {
  queue::queues_answer out;
  for (const auto& name : queue_names) {
    queue::queue_summary q;
    q.name = name;
    q.has_settings = !name.starts_with("native");
    out.items.push_back(q);
  }
  out.more = more;
  return came(std::move(out));
}

TEST_CASE("lists have queues that were declared, page by page") {
  sqs_client client;
  const auto url = [](const std::string& name) { return "\"http://queues:9324/000000000000/" + name + "\""; };
  CHECK(client.ask(client.json("ListQueues", "{}"), {page_of({}, false)}).body == "{}");
  const auto none = client.ask(client.form("Action=ListQueues"), {page_of({}, false)});
  CHECK(shows(none, "/\"><ListQueuesResult></ListQueuesResult><ResponseMetadata>"));
  const auto all =
      client.ask(client.json("ListQueues", ""), {page_of({"a", "native", "a.b"}, true), page_of({"b"}, false)});
  CHECK(all.body == "{\"QueueUrls\":[" + url("a") + "," + url("b") + "]}");
  CHECK(client.asked<queue::list_queues>(1).after == "a.b");
  const auto first = client.ask(client.json("ListQueues", R"({"MaxResults": 1})"), {page_of({"a", "b"}, false)});
  REQUIRE(shows(first, "\"NextToken\":\""));
  const auto at = first.body.find("NextToken\":\"") + 12;
  const auto next = R"({"MaxResults": 1, "NextToken": ")" + first.body.substr(at, first.body.rfind('"') - at) + "\"}";
  const auto second = client.ask(client.json("ListQueues", next), {page_of({"b"}, false)});
  CHECK(client.asked<queue::list_queues>(0).after == "a");
  CHECK(second.body == "{\"QueueUrls\":[" + url("b") + "]}");
  CHECK(client.ask(client.json("ListQueues", R"({"NextToken": "x"})")).status == 400);
  CHECK(client.ask(client.json("ListQueues", R"({"MaxResults": 1001})")).status == 400);

  queue::settings source;
  source.rules.dead_letter.emplace().queue = "dead";
  const auto sources =
      client.ask(client.json("ListDeadLetterSourceQueues", R"({"QueueUrl": "dead"})"),
                 {settings_of_queue(), page_of({"a", "b"}, false), settings_of_queue(source), settings_of_queue()});
  CHECK(sources.body == "{\"queueUrls\":[" + url("a") + "]}");
}

TEST_CASE("DeleteQueue fails while the queue's settings cannot be deleted") {
  sqs_client client;
  queue::settings_reply held;
  held.problem = errc::busy;
  const auto response =
      client.ask(client.json("DeleteQueue", R"({"QueueUrl": "q"})"), {settings_of_queue(), came(held)});
  CHECK(response.status == 503);
}

TEST_CASE("a move task empties only what others send their dead letters to") {
  sqs_client client;
  const auto body = R"({"SourceArn": "arn:aws:sqs:us-east-1:000000000000:dead"})";
  const auto ask = [&](queue::settings other, std::list<operation_result> then) {
    then.push_front(settings_of_queue(std::move(other)));
    then.push_front(page_of({"a"}, false));
    then.push_front(settings_of_queue());
    return client.ask(client.json("StartMessageMoveTask", body), std::move(then));
  };
  const auto refused = ask({}, {});
  CHECK(refused.status == 400);
  CHECK(shows(refused, "must be configured as a Dead Letter Queue"));
  queue::settings source;
  source.rules.dead_letter.emplace().queue = "dead";
  CHECK(ask(source, {came(queue::task_reply{})}).status == 200);
  CHECK(client.asked<queue::redrive>(3).max_per_second == limits::redrive_rate_max);
}

} // namespace
} // namespace burrow::sqs
