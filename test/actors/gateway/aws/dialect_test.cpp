// Requests to operations, results to answers.
#include "test/support/gateway/gateway_sqs.hpp"

#include "cluster/queue/types/compat/settings_guard.hpp"

namespace burrow::sqs {
namespace {

constexpr auto missing_type = "com.amazonaws.sqs#QueueDoesNotExist";

queue::insert_reply stored(std::size_t count) {
  queue::insert_reply out;
  for (std::size_t i = 0; i < count; ++i) {
    queue::insert_result one;
    one.status = queue::insert_status::created;
    one.id = {0x0123456789ABCDEF, 0x1122334455667788 + i};
    out.items.push_back(one);
  }
  return out;
}

queue::message received() {
  queue::message m;
  m.id = {0x0123456789ABCDEF, 0x1122334455667788};
  m.place.value = 12;
  m.created = instant{1'699'999'999'000};
  m.claim.value = 3;
  m.claims = m.claims_total = 2;
  m.attributes.sender = "AKID";
  m.attributes.meta = {{"colour", "red"}};
  return m;
}

operation_result taken(std::vector<queue::message> items, std::vector<std::string> bodies) {
  queue::take_reply reply;
  reply.items = std::move(items);
  reply.now = instant{1'700'000'000'500};
  auto out = came(std::move(reply));
  for (auto& b : bodies) out.bodies.emplace_back(std::move(b));
  return out;
}

/// A refusal is confirmed with settings that are not from the cache.
std::list<operation_result> settings_twice() { return {settings_of_queue(), settings_of_queue()}; }

bool has(const http_response& r, std::string_view text) { return r.body.find(text) != std::string::npos; }

TEST_CASE("a queue that is not there is told by both names in both protocols") {
  sqs_client client;
  for (const auto* action : {"SendMessage", "ReceiveMessage", "GetQueueAttributes", "PurgeQueue", "DeleteQueue",
                             "ListQueueTags", "ListDeadLetterSourceQueues"}) {
    const auto json = client.ask(client.json(action, R"({"QueueUrl": "q", "MessageBody": "x"})"), {no_queue()});
    CHECK(json.status == 400);
    CHECK(json.body ==
          std::string{R"({"__type":")"} + missing_type + R"(","message":"The specified queue does not exist."})");
    CHECK(field_of(json, "x-amzn-query-error") == "AWS.SimpleQueueService.NonExistentQueue;Sender");
    CHECK(field_of(json, "Content-Type") == "application/x-amz-json-1.0");
    CHECK(field_of(json, "x-amzn-RequestId").size() == 36);
    const auto form = client.ask(client.form("QueueUrl=q&MessageBody=x&Action=" + std::string{action}), {no_queue()});
    CHECK(form.status == 400);
    CHECK(has(form, "<Type>Sender</Type><Code>AWS.SimpleQueueService.NonExistentQueue</Code>"));
    CHECK(field_of(form, "Content-Type") == "text/xml");
  }
}

TEST_CASE("a queue's URL counts without its host, and another account's is none") {
  sqs_client client;
  const auto queue_of = [&](const std::string& url, const char* path = "/") {
    auto& r = client.form("Action=ListQueueTags" + (url.empty() ? url : "&QueueUrl=" + url));
    r.path = path;
    const auto got = client.ask(r, {settings_of_queue()});
    return got.status == 200 ? client.operations[0]->queue.tenant + "/" + client.operations[0]->queue.queue : "";
  };
  CHECK(queue_of("q") == "default/q");
  CHECK(queue_of("https://elsewhere:1/000000000000/q") == "default/q");
  CHECK(queue_of("http://h/default/q") == "default/q");
  CHECK(queue_of("", "/000000000000/q") == "default/q");
  for (const auto* url : {"http://h/shop/q", "http://h/000000000000/", "http://h/000000000000/a%2520b", "a.b"})
    CHECK(client.ask(client.form("Action=ListQueueTags&QueueUrl=" + std::string{url})).status == 400);
  CHECK(has(client.ask(client.form("Action=ListQueueTags")), "MissingParameter"));
}

TEST_CASE("a message is stored with the defaults of this API and answered with its digests") {
  sqs_client client;
  const auto body =
      R"({"QueueUrl": "q", "MessageBody": "This is a test message", "MessageGroupId": "g", "DelaySeconds": 0,
    "MessageAttributes": {"timestamp": {"DataType": "Number", "StringValue": "1493147359900"}}})";
  const auto got = client.ask(client.json("SendMessage", body), {settings_of_queue(), came(stored(1))});
  CHECK(got.body == R"({"MessageId":"01234567-89ab-cdef-1122-334455667788",)"
                    R"("MD5OfMessageBody":"fafb00f5732ab283681e124bf8747ed1",)"
                    R"("MD5OfMessageAttributes":"235c5c510d26fb653d073faed50ae77c"})");
  const auto& insert = client.asked<queue::insert>(1);
  CHECK(insert.items[0].hide == duration{0});
  CHECK(insert.items[0].attributes.group == "g");
  CHECK(insert.fallback.ttl == std::chrono::seconds{345'600});
  CHECK(insert.fallback.hide == duration{0});
  CHECK(insert.fallback.body_bytes_max == 1'048'576);
  CHECK(client.operations[1]->bodies[0].view() == "This is a test message");
}

TEST_CASE("messages that are refused") {
  sqs_client client;
  const auto why = [&](const std::string& members) {
    const auto got = client.ask(client.json("SendMessage", R"({"QueueUrl": "q", )" + members + "}"), settings_twice());
    const auto error = field_of(got, "x-amzn-query-error");
    return error.substr(0, error.find(';'));
  };
  CHECK(why(R"("MessageBody": "")") == "MissingParameter");
  CHECK(why(R"("MessageBody": "\u0001")") == "InvalidMessageContents");
  CHECK(why(R"("MessageBody": "x", "DelaySeconds": 901)") == "InvalidParameterValue");
  CHECK(why(R"("MessageBody": "x", "DelaySeconds": -1)") == "InvalidParameterValue");
  CHECK(why(R"("MessageBody": "x", "MessageDeduplicationId": "d")") == "InvalidParameterValue");
  CHECK(why(R"("MessageBody": "x", "MessageGroupId": "a b")") == "InvalidParameterValue");
  CHECK(why(R"("MessageBody": ")" + std::string(1'048'577, 'x') + "\"") == "InvalidParameterValue");
  // Attributes count with the body.
  CHECK(why(R"("MessageAttributes": {"a": {"DataType": "String", "StringValue": "x"}}, "MessageBody": ")" +
            std::string(1'048'570, 'x') + "\"") == "InvalidParameterValue");
}

TEST_CASE("a send whose cached settings are outdated starts again with the same bodies") {
  sqs_client client;
  const auto* const body = R"({"QueueUrl": "q", "MessageBody": "hello"})";
  queue::insert_reply outdated;
  outdated.problem = errc::queue_not_found;
  const auto sent = client.ask(client.json("SendMessage", body),
                               {settings_of_queue({}, 5), came(outdated), settings_of_queue({}, 6), came(stored(1))});
  CHECK(has(sent, "5d41402abc4b2a76b9719d911017c592"));
  CHECK(client.asked<queue::insert>(1).request_hash == queue::settings_guard(5));
  CHECK(client.asked<queue::insert>(3).request_hash == queue::incarnation_guard(6));
  CHECK(client.operations[3]->bodies.at(0).view() == "hello");
  CHECK(has(client.ask(client.json("SendMessage", body), {settings_of_queue(), came(outdated), no_queue()}),
            missing_type));
  CHECK(has(client.ask(client.json("SendMessage", body),
                       {settings_of_queue(), came(outdated), settings_of_queue(), came(outdated)}),
            missing_type));
}

TEST_CASE("an empty receive confirms that the queue exists before it responds or waits") {
  sqs_client client;
  const auto receive = [&](int wait, std::list<operation_result> outcomes) {
    const auto body = R"({"QueueUrl": "q", "WaitTimeSeconds": )" + std::to_string(wait) + "}";
    return client.ask(client.json("ReceiveMessage", body), std::move(outcomes));
  };
  for (const int wait : {0, 20})
    CHECK(has(receive(wait, {settings_of_queue(), taken({}, {}), no_queue()}), missing_type));
  CHECK(receive(0, {settings_of_queue(), taken({}, {}), came(error{errc::draining})}).body == "{}");
  queue::take_reply outdated;
  outdated.problem = errc::queue_not_found;
  CHECK(receive(20, {settings_of_queue(), came(outdated), settings_of_queue({}, 6), taken({}, {})}).body == "{}");
  CHECK(client.operations[1]->wait == duration{0});
  CHECK(client.operations[3]->wait == std::chrono::seconds{20});
}

TEST_CASE("a batch is refused as a whole, or entry by entry") {
  sqs_client client;
  const auto entries = [](const std::vector<std::string>& ids) {
    std::string out = R"({"QueueUrl": "q", "Entries": [)";
    for (const auto& id : ids)
      out += (out.ends_with('[') ? R"({"Id": ")" : R"(, {"Id": ")") + id + R"(", "MessageBody": ")" + id + "\"}";
    return out + "]}";
  };
  const auto why = [&](const std::vector<std::string>& ids) {
    const auto got = client.ask(client.json("SendMessageBatch", entries(ids)), settings_twice());
    const auto error = field_of(got, "x-amzn-query-error");
    return error.substr(0, error.find(';'));
  };
  CHECK(why({}) == "AWS.SimpleQueueService.EmptyBatchRequest");
  CHECK(why(std::vector<std::string>(11, "a")) == "AWS.SimpleQueueService.TooManyEntriesInBatchRequest");
  CHECK(why({"a", "a b"}) == "AWS.SimpleQueueService.InvalidBatchEntryId");
  CHECK(why({"a", "b", "a"}) == "AWS.SimpleQueueService.BatchEntryIdsNotDistinct");
  const std::string big(600'000, 'x');
  const auto two = R"({"QueueUrl": "q", "Entries": [{"Id": "a", "MessageBody": ")" + big +
                   R"("}, {"Id": "b", "MessageBody": ")" + big + "\"}]}";
  CHECK(has(client.ask(client.json("SendMessageBatch", two), settings_twice()), "BatchRequestTooLong"));

  auto partly = stored(2);
  partly.items[1].status = queue::insert_status::failed;
  partly.items[1].problem = errc::queue_full;
  const auto mixed = R"({"QueueUrl": "q", "Entries": [{"Id": "bad", "MessageBody": "\u0001"},
    {"Id": "good", "MessageBody": "x"}, {"Id": "full", "MessageBody": "y"}]})";
  const auto got = client.ask(client.json("SendMessageBatch", mixed), {settings_of_queue(), came(partly)});
  CHECK(got.status == 200);
  CHECK(client.asked<queue::insert>(1).items.size() == 2);
  CHECK(has(got, R"("Successful":[{"Id":"good","MessageId":)"));
  CHECK(has(got, R"("Failed":[{"Id":"bad","SenderFault":true,"Code":"InvalidMessageContents")"));
  CHECK(has(got, R"({"Id":"full","SenderFault":true,"Code":"OverLimit")"));
}

TEST_CASE("a receive is a claim, held for as long as request or queue say") {
  sqs_client client;
  queue::settings own;
  own.labels = {{"sqs.VisibilityTimeout", "45"}, {"sqs.ReceiveMessageWaitTimeSeconds", "7"}};
  const std::list<operation_result> nothing{settings_of_queue(own), taken({}, {}), settings_of_queue(own)};
  auto after_waiting = nothing;
  after_waiting.push_back(taken({}, {}));
  CHECK(client.ask(client.json("ReceiveMessage", R"({"QueueUrl": "q"})"), after_waiting).body == "{}");
  CHECK(client.asked<queue::take>(1).hide == std::chrono::seconds{45});
  CHECK(client.asked<queue::take>(1).limit == 1);
  CHECK(client.operations[3]->wait == std::chrono::seconds{7});
  const auto asked = R"({"QueueUrl": "q", "WaitTimeSeconds": 0, "VisibilityTimeout": 0, "MaxNumberOfMessages": 10})";
  static_cast<void>(client.ask(client.json("ReceiveMessage", asked), nothing));
  CHECK(client.asked<queue::take>(1).hide == duration{1}); // counted all the same
  CHECK(client.asked<queue::take>(1).limit == 10);
  CHECK(client.operations[1]->wait == duration{0});
  for (const auto* bad : {"\"WaitTimeSeconds\": 21", "\"VisibilityTimeout\": 43201", "\"MaxNumberOfMessages\": 11",
                          "\"MaxNumberOfMessages\": 0"})
    CHECK(has(
        client.ask(client.json("ReceiveMessage", std::string{R"({"QueueUrl": "q", )"} + bad + "}"), settings_twice()),
        "InvalidParameterValue"));
}

TEST_CASE("a received message shows what was asked for") {
  sqs_client client;
  const auto plain = client.ask(client.json("ReceiveMessage", R"({"QueueUrl": "q"})"),
                                {settings_of_queue(), taken({received()}, {"a\r<"})});
  CHECK(has(plain, R"("Body":"a\r<"})"));
  CHECK_FALSE(has(plain, "Attributes"));
  const auto all = R"({"QueueUrl": "q", "AttributeNames": ["All"], "MessageAttributeNames": ["All"]})";
  const auto got = client.ask(client.json("ReceiveMessage", all), {settings_of_queue(), taken({received()}, {"x"})});
  CHECK(has(got, R"("Attributes":{"SenderId":"AKID","SentTimestamp":"1699999999000","ApproximateReceiveCount":"2",)"));
  CHECK(has(got, R"("MessageAttributes":{"colour":{"StringValue":"red","DataType":"String"}}}]})"));
  const auto form = client.ask(client.form("Action=ReceiveMessage&QueueUrl=q&MessageAttributeName.1=colour"
                                           "&AttributeName.1=SentTimestamp"),
                               {settings_of_queue(), taken({received()}, {"a\r<"})});
  CHECK(has(form,
            "<Body>a&#13;&lt;</Body><Attribute><Name>SentTimestamp</Name><Value>1699999999000</Value></Attribute>"));
  CHECK(has(form,
            "<MessageAttribute><Name>colour</Name><Value><StringValue>red</StringValue><DataType>String</DataType>"
            "</Value></MessageAttribute></Message></ReceiveMessageResult>"));
  // A native body that is no text.
  const auto coded =
      client.ask(client.json("ReceiveMessage", R"({"QueueUrl": "q", "MessageAttributeNames": ["body*", "All"]})"),
                 {settings_of_queue(), taken({received()}, {"\xFF"})});
  CHECK(has(coded, R"("Body":"/w==")"));
  CHECK(has(coded, R"("body-encoding":{"StringValue":"base64")"));
}

std::string handle_of(sqs_client& client) {
  const auto got = client.ask(client.json("ReceiveMessage", R"({"QueueUrl": "q"})"),
                              {settings_of_queue(), taken({received()}, {"x"})});
  const auto at = got.body.find("\"ReceiptHandle\":\"") + 17;
  return got.body.substr(at, got.body.find('"', at) - at);
}

operation_result of_targets(std::vector<errc> problems) {
  queue::targets_reply out;
  for (const auto p : problems) out.items.push_back({p, {}});
  return came(std::move(out));
}

TEST_CASE("handles have only letters and digits, and the form of 0.4.0 is still accepted") {
  sqs_client client;
  const auto digits = handle_of(client);
  REQUIRE(digits.find_first_not_of("0123456789abcdef") == std::string::npos);
  std::string plain;
  for (std::size_t at = 0; at < digits.size(); at += 2)
    plain += static_cast<char>(std::stoi(digits.substr(at, 2), nullptr, 16));
  CHECK(plain.starts_with("r1."));
  for (const auto& handle : {plain, digits}) {
    const auto body = R"({"QueueUrl": "q", "ReceiptHandle": ")" + handle + "\"}";
    CHECK(client.ask(client.json("DeleteMessage", body), {of_targets({errc::ok})}).status == 200);
  }
}

TEST_CASE("a long poll that meets a limit of its account pauses, and becomes a short poll") {
  sqs_client client;
  const auto poll = [&](std::list<operation_result> outcomes) {
    return client.ask(client.json("ReceiveMessage", R"({"QueueUrl": "q", "WaitTimeSeconds": 20})"),
                      std::move(outcomes));
  };
  const auto found = settings_of_queue(), empty = taken({}, {}), busy = came(error{errc::busy});
  CHECK(poll({found, empty, found, came(error{errc::too_many_waiters}), found, empty, found}).body == "{}");
  CHECK(has(poll({busy, found, taken({received()}, {"x"})}), R"("Body":"x")"));
  CHECK(poll({found, empty, busy, found, empty, found}).body == "{}");
  CHECK(poll({busy, busy}).status == 503);
}

TEST_CASE("a handle deletes its message, and once more is no mistake") {
  sqs_client client;
  const auto body = R"({"QueueUrl": "q", "ReceiptHandle": ")" + handle_of(client) + "\"}";
  const auto remove = [&](std::list<operation_result> came) {
    return client.ask(client.json("DeleteMessage", body), std::move(came));
  };
  CHECK(remove({of_targets({errc::ok})}).body == "{}");
  CHECK(client.asked<queue::remove>(0).targets[0].guard.receipt == claim_id{3});
  CHECK(client.asked<queue::remove>(0).targets[0].guard.receipt_place == place{12});
  CHECK(remove({of_targets({errc::receipt_stale})}).status == 200);
  CHECK(remove({of_targets({errc::message_not_found}), settings_of_queue()}).status == 200);
  CHECK(has(remove({of_targets({errc::message_not_found}), no_queue()}), missing_type));
  CHECK(remove({of_targets({errc::busy})}).status == 503);
  const auto form = client.ask(client.form("Action=DeleteMessage&QueueUrl=q&ReceiptHandle=x"), {settings_of_queue()});
  CHECK(form.status == 404);
  CHECK(has(form, "The input receipt handle &quot;x&quot; is not a valid receipt handle."));
  // That of another queue.
  const auto other = R"({"QueueUrl": "r", "ReceiptHandle": ")" + handle_of(client) + "\"}";
  CHECK(client.ask(client.json("DeleteMessage", other), {settings_of_queue()}).status == 404);
}

TEST_CASE("visibility is changed for those together that get the same") {
  sqs_client client;
  const auto handle = handle_of(client);
  const auto entry = [&](const char* id, const char* seconds) {
    return std::string{R"({"Id": ")"} + id + R"(", "ReceiptHandle": ")" + handle + R"(", "VisibilityTimeout": )" +
           seconds + "}";
  };
  const auto body = R"({"QueueUrl": "q", "Entries": [)" + entry("a", "5") + "," + entry("b", "5") + "," +
                    entry("c", "0") + "," + entry("d", "43201") + "," + entry("e", "43200") + "]}";
  auto& later = client.json("ChangeMessageVisibilityBatch", body);
  later.received = instant{1'700'000'010'000};
  const auto got = client.ask(later, {of_targets({errc::ok, errc::receipt_stale}), of_targets({errc::ok})});
  CHECK(client.asked<queue::change>(0).targets.size() == 2);
  CHECK(client.asked<queue::change>(0).hide == std::chrono::seconds{5});
  CHECK(client.asked<queue::change>(1).hide == duration{1});
  CHECK(has(got, R"("Successful":[{"Id":"a"},{"Id":"c"}])"));
  CHECK(has(got, "Reason: Message does not exist or is not available for visibility timeout change."));
  CHECK(has(got, "Total VisibilityTimeout for the message is beyond the limit"));
  const auto without = R"({"QueueUrl": "q", "ReceiptHandle": ")" + handle + "\"}";
  CHECK(has(client.ask(client.json("ChangeMessageVisibility", without), {settings_of_queue()}), "VisibilityTimeout"));
}

TEST_CASE("what the actors or the connection refuse") {
  sqs_client client;
  const auto got = client.ask(client.json("SendMessage", R"({"QueueUrl": "q", "MessageBody": "x"})"),
                              {settings_of_queue(), came(error{errc::unknown_outcome})});
  CHECK(got.status == 503);
  CHECK(field_of(got, "x-amzn-query-error") == "ServiceUnavailable;Receiver");
  CHECK(field_of(got, "Retry-After") == "1");
  CHECK(field_of(got, "x-amz-retry-after") == "1000");
  const auto large = client.made.refuse(client.form(""), {problem_type::request_too_large, "Too large.", {}});
  CHECK(large.status == 400);
  CHECK(has(large, "<Message>Too large.</Message>"));
}

} // namespace
} // namespace burrow::sqs
