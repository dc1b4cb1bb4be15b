// Both protocols say the same, and what is malformed is refused by the right name.
#include "actors/gateway/aws/common/input.hpp"

#include <doctest/doctest.h>

namespace burrow::sqs {
namespace {

input good_json(std::string_view action, std::string_view body) {
  auto read = read_json("AmazonSQS." + std::string{action}, body);
  REQUIRE_MESSAGE(std::holds_alternative<input>(read), body);
  return std::get<input>(read);
}
input good_form(std::string_view body) {
  auto read = read_form({}, body);
  REQUIRE_MESSAGE(std::holds_alternative<input>(read), body);
  return std::get<input>(read);
}
fault why_form(std::string_view query, std::string_view body) {
  auto read = read_form(query, body);
  REQUIRE_MESSAGE(std::holds_alternative<refusal>(read), body);
  return std::get<refusal>(read).why;
}

TEST_CASE("a message is the same in both protocols") {
  const auto json = good_json("SendMessage",
                              R"({"QueueUrl": "http://h/000000000000/q", "MessageBody": "a\r\u00e9", "DelaySeconds": 5,
    "MessageAttributes": {"n": {"DataType": "Number", "StringValue": "1"},
                          "b": {"DataType": "Binary", "BinaryValue": "AAH/"}},
    "MessageSystemAttributes": {"AWSTraceHeader": {"DataType": "String", "StringValue": "Root=1"}}, "New": [1, {}]})");
  const auto form = good_form(
      "Action=SendMessage&Version=2012-11-05&QueueUrl=http%3A%2F%2Fh%2F000000000000%2Fq&MessageBody=a%0D%C3%A9"
      "&DelaySeconds=5&MessageAttribute.7.Value.DataType=Binary&MessageAttribute.7.Value.BinaryValue=AAH%2F"
      "&MessageAttribute.7.Name=b&MessageAttribute.2.Name=n&MessageAttribute.2.Value.DataType=Number"
      "&MessageAttribute.2.Value.StringValue=1&MessageSystemAttribute.1.Name=AWSTraceHeader"
      "&MessageSystemAttribute.1.Value.DataType=String&MessageSystemAttribute.1.Value.StringValue=Root%3D1");
  for (const auto* in : {&json, &form}) {
    CHECK(in->what == action::send_message);
    CHECK(in->queue_url == "http://h/000000000000/q");
    REQUIRE(in->entries.size() == 1);
    const auto& one = in->entries[0];
    CHECK(one.body == "a\r\xC3\xA9");
    CHECK(one.delay == 5);
    CHECK(one.attributes == std::vector<typed_value>{{"n", "Number", "1", true, false},
                                                     {"b", "Binary", std::string{"\0\1\xFF", 3}, false, true}});
    CHECK(one.system == std::vector<typed_value>{{"AWSTraceHeader", "String", "Root=1", true, false}});
  }
  CHECK(form.xml);
  CHECK_FALSE(json.xml);
}

TEST_CASE("entries of a batch keep their order, whatever gaps their numbers have") {
  const auto json = good_json("DeleteMessageBatch", R"({"QueueUrl": "q", "Entries": [{"Id": "b", "ReceiptHandle": "1"},
    {"ReceiptHandle": "2", "Id": "a"}]})");
  const auto form = good_form("DeleteMessageBatchRequestEntry.12.Id=a&DeleteMessageBatchRequestEntry.3.Id=b&QueueUrl=q"
                              "&DeleteMessageBatchRequestEntry.3.ReceiptHandle=1&Action=DeleteMessageBatch"
                              "&DeleteMessageBatchRequestEntry.12.ReceiptHandle=2");
  for (const auto* in : {&json, &form}) {
    REQUIRE(in->entries.size() == 2);
    CHECK(in->entries[0].id == "b");
    CHECK(in->entries[0].handle == "1");
    CHECK(in->entries[1].id == "a");
  }
}

TEST_CASE("attributes and tags of a queue, as clients have sent them") {
  const auto json = good_json("CreateQueue", R"({"QueueName": "q", "Attributes": {"VisibilityTimeout": 5, "Policy": ""},
    "tags": {"team": "blue"}})");
  CHECK(json.attributes == pairs{{"VisibilityTimeout", "5"}, {"Policy", ""}});
  CHECK(json.tags == pairs{{"team", "blue"}});
  const auto form = good_form("Action=CreateQueue&QueueName=q&Attribute.Name=VisibilityTimeout&Attribute.Value=5"
                              "&Tag.1.Key=team&Tag.1.Value=blue");
  CHECK(form.attributes == pairs{{"VisibilityTimeout", "5"}});
  CHECK(form.tags == json.tags);
  const auto receive = good_form("Action=ReceiveMessage&AttributeName=All&MessageSystemAttributeName.2=SenderId"
                                 "&MessageAttributeNames.1=a&MaxNumberOfMessages=10");
  CHECK(receive.attribute_names == std::vector<std::string>{"All", "SenderId"});
  CHECK(receive.message_attribute_names == std::vector<std::string>{"a"});
  CHECK(receive.messages_max == 10);
}

TEST_CASE("an action may stand in the query") {
  auto read = read_form("Action=ListQueues&QueueNamePrefix=a+b", {});
  REQUIRE(std::holds_alternative<input>(read));
  CHECK(std::get<input>(read).prefix == "a b");
}

TEST_CASE("what is no request of this API says so") {
  CHECK(why_form({}, "") == fault::missing_action);
  CHECK(why_form("Action=SendMessages", "") == fault::unknown_action);
  CHECK(why_form({}, "Action=ListQueues&QueueNamePrefix=%C3") == fault::malformed);
  CHECK(why_form({}, "Action=ListQueues&a=%4") == fault::malformed);
  CHECK(why_form({}, "Action=ReceiveMessage&WaitTimeSeconds=1.5") == fault::invalid_parameter);
  CHECK(why_form({}, "Action=ReceiveMessage&WaitTimeSeconds=") == fault::invalid_parameter);
  std::string many = "Action=ListQueues";
  for (int i = 0; i < 2000; ++i) many += "&a=b";
  CHECK(why_form({}, many) == fault::malformed);
  const auto why = [](std::string_view target, std::string_view body) {
    auto read = read_json(target, body);
    REQUIRE_MESSAGE(std::holds_alternative<refusal>(read), body);
    return std::get<refusal>(read).why;
  };
  CHECK(why("AmazonSQS.Nothing", "{}") == fault::unknown_action);
  CHECK(why("DynamoDB_20120810.ListTables", "{}") == fault::unknown_action);
  for (const auto* body :
       {"{", "[]", "{\"QueueUrl\": 5}", "{\"MaxNumberOfMessages\": \"5\"}", "{} {}", "{\"MaxNumberOfMessages\": 1.5}",
        "{\"MessageAttributeNames\": \"All\"}", "{\"QueueUrl\": \"\xFF\"}", "{\"MessageAttributeNames\": [1]}"})
    CHECK_MESSAGE(why("AmazonSQS.ReceiveMessage", body) == fault::malformed, body);
  CHECK(why("AmazonSQS.SendMessageBatch", "{\"Entries\": [5]}") == fault::malformed);
  CHECK(good_json("ListQueues", "").what == action::list_queues);
  CHECK(good_json("ListQueues", " {\"QueueNamePrefix\": null} ").prefix.empty());
}

} // namespace
} // namespace burrow::sqs
