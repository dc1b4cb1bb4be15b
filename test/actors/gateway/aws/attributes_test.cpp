// Digests, the rules for attributes, and how they are kept.
#include "actors/gateway/aws/sqs/message_attributes.hpp"
#include "actors/gateway/aws/sqs/queue_attributes.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <doctest/doctest.h>

namespace burrow::sqs {
namespace {

typed_value text(std::string name, std::string type, std::string value) {
  return {std::move(name), std::move(type), std::move(value), true, false};
}
typed_value bytes(std::string name, std::string type, std::string value) {
  return {std::move(name), std::move(type), std::move(value), false, true};
}

TEST_CASE("digests are those that clients compute") {
  const digester made;
  CHECK(made.of("This is a test message") == "fafb00f5732ab283681e124bf8747ed1");
  CHECK(made.of("a\r\n<&>\"\xC3\xA9") == "9c776be0489d93b13a794fcb6902ddb6");
  CHECK(made.of(std::vector{text("timestamp", "Number", "1493147359900")}) == "235c5c510d26fb653d073faed50ae77c");
  std::vector all{bytes("b", "Binary.png", {"\0\1\xFF", 3}), text("A", "String", "\xC3\xA9"),
                  text("a.b", "Number.int", "-1.5e3")};
  CHECK(put_in_order(all).empty());
  CHECK(made.of(all) == "ba3335d6b49966b496e007dd914af955");
}

TEST_CASE("attributes of messages that are refused") {
  const auto why = [](typed_value x) {
    std::vector all{std::move(x)};
    return put_in_order(all);
  };
  for (const auto* name : {"", ".a", "a.", "a..b", "a b", "AWS.x", "amazon.x", "\xC3\xA9"})
    CHECK_MESSAGE(!why(text(name, "String", "x")).empty(), name);
  for (const auto* type : {"", "string", "Strings", "String.", "StringList"})
    CHECK_MESSAGE(!why(text("a", type, "x")).empty(), type);
  for (const auto* number : {"", "a", "1a", ".", "-", "1e", "1e+", "0x1", "1.2.3", " 1", "1e1000",
                             "123456789012345678901234567890123456789"})
    CHECK_MESSAGE(!why(text("a", "Number", number)).empty(), number);
  for (const auto* number : {"1", "-1.5", ".5", "+3.", "1E-7"})
    CHECK_MESSAGE(why(text("a", "Number.label", number)).empty(), number);
  CHECK(!why(bytes("a", "String", "x")).empty());
  CHECK(!why(text("a", "Binary", "x")).empty());
  CHECK(!why(text("a", "String", "\x01")).empty());
  std::vector twice{text("a", "String", "x"), text("a", "String", "y")};
  CHECK(!put_in_order(twice).empty());
  std::vector<typed_value> many;
  for (char c = 'a'; c < 'a' + 11; ++c) many.push_back(text(std::string(1, c), "String", "x"));
  CHECK(!put_in_order(many).empty());
  many.pop_back();
  CHECK(put_in_order(many).empty());
}

TEST_CASE("attributes come back as they were sent, and the native API shows those that it can") {
  entry sent;
  sent.attributes = {text("Trace", "String", "x"), bytes("b", "Binary.png", {"\0\1\xFF", 3}),
                     text("n", "Number.int", "5"), text("plain", "String", "caf\xC3\xA9"),
                     text("tabbed", "String", "a\tb")};
  sent.system = {text("AWSTraceHeader", "String", "Root=1-5759e988")};
  queue::message_attributes kept;
  CHECK(keep(sent, kept).empty());
  CHECK(kept.meta.at("plain") == "caf\xC3\xA9");
  CHECK(kept.meta.at("n") == "5");
  CHECK(kept.meta.size() == 3);
  const auto back = attributes_of(kept, "body");
  CHECK(back.sent == sent.attributes);
  CHECK(back.trace_header == "Root=1-5759e988");
}

TEST_CASE("what somebody else has written among the meta does no harm") {
  for (const auto* text : {"", "{", "[]", "{\"a\": 5}", "{\"a\": []}", "{\"a\": [5]}", "{\"a\": [\"String\"]}",
                           "{\"a\": [\"String\", \"x\", \"y\"]}", "{\"..\": [\"String\", \"x\"]}",
                           "{\"b\": [\"Binary\", \"?\"]}", "{\"b\": [\"Nothing\", \"x\"]}"}) {
    queue::message_attributes kept;
    kept.meta = {{"sqs-attributes", text}, {"m", "1"}, {"empty", ""}};
    CHECK_MESSAGE(attributes_of(kept, "body").sent == std::vector{sqs::text("m", "String", "1")}, text);
  }
}

TEST_CASE("attributes that exceed the meta go into a trailer, largest first") {
  entry sent;
  queue::message_attributes kept;
  sent.attributes = {text("a", "String", std::string(limits::meta_bytes_max - 1, 'x'))};
  CHECK(keep(sent, kept).empty());
  sent.attributes[0].value += 'x';
  CHECK(keep(sent, kept) == "\1a\6String\x80\x20" + sent.attributes[0].value); // the stored format
  CHECK(kept.meta.empty());

  sent.attributes = {text("a", "String", std::string(2000, 'x')), bytes("b", "Binary.gz", std::string(3000, '\0')),
                     text("c", "Number", "5"), text("d", "String", std::string(2500, 'x'))};
  sent.system = {text("AWSTraceHeader", "String", std::string(2600, 't'))};
  const auto trailer = keep(sent, kept);
  CHECK(kept.trailer_bytes == trailer.size());
  CHECK(kept.meta == std::map<std::string, std::string>{
                         {"a", sent.attributes[0].value}, {"c", "5"}, {"sqs-attributes", R"({"c":["Number"]})"}});
  const auto back = attributes_of(kept, "body" + trailer);
  CHECK(back.sent == sent.attributes);
  CHECK(back.trace_header == sent.system[0].value);
}

TEST_CASE("a receive names the attributes that it wants") {
  const auto wanted = [](std::vector<std::string> names) {
    std::vector all{text("a", "String", "x"), text("a.b", "String", "x"), text("c", "String", "x")};
    keep_wanted(all, names);
    std::string out;
    for (const auto& x : all) out += x.name + " ";
    return out;
  };
  CHECK(wanted({}) == "");
  CHECK(wanted({"All"}) == "a a.b c ");
  CHECK(wanted({".*"}) == "a a.b c ");
  CHECK(wanted({"*"}) == "a a.b c ");
  CHECK(wanted({"a.*"}) == "a a.b ");
  CHECK(wanted({"c", "d"}) == "c ");
}

TEST_CASE("characters that a body may have") {
  for (const auto* good : {"a", "\t\r\n", "\x7F", "\xEF\xBF\xBD", "\xF0\x9F\x98\x80"}) CHECK(is_text(good));
  for (const auto* bad : {"\x01", "\x1F", "\xEF\xBF\xBE", "\xEF\xBF\xBF", "\xFF", "\xED\xA0\x80"})
    CHECK_FALSE(is_text(bad));
  CHECK_FALSE(is_text(std::string_view{"\0", 1}));
}

// ---- queues
// -----------------------------------------------------------------------------------------------------------

const naming names{"default", "000000000000", "us-east-1", 1'048'576};
constexpr auto bills = "arn:aws:sqs:us-east-1:000000000000:bills";

std::string policy(std::string_view arn, std::string_view claims) {
  return R"({"deadLetterTargetArn":")" + std::string{arn} + R"(","maxReceiveCount":)" + std::string{claims} + "}";
}
std::optional<refusal> set(queue::settings& on, pairs given) {
  queue::settings_change change;
  auto why = change_attributes(given, "q", on, names, change);
  if (why) return why;
  fit_into_labels(on, change);
  on = after_change(on, change);
  CHECK(is_valid(on));
  return std::nullopt;
}

TEST_CASE("attributes of a queue read back as they were set, and have defaults before") {
  queue::settings q;
  const std::string long_text = "{\"Id\": \"" + std::string(600, 'x') + "\xC3\xA9\"}";
  const std::tuple<const char*, std::string, std::string> all[] = {
      {"VisibilityTimeout", "30", "43200"},         {"DelaySeconds", "0", "900"},
      {"MaximumMessageSize", "1048576", "1024"},    {"MessageRetentionPeriod", "345600", "60"},
      {"ReceiveMessageWaitTimeSeconds", "0", "20"}, {"Policy", "", long_text},
      {"RedrivePolicy", "", policy(bills, "5")},    {"RedriveAllowPolicy", "", R"({"redrivePermission":"denyAll"})"},
      {"KmsMasterKeyId", "", "alias/aws/sqs"},
  };
  for (const auto& [name, before, value] : all) {
    CHECK(value_of(name, q, names).value_or("") == before);
    CHECK_FALSE(set(q, {{name, value}}));
    CHECK(value_of(name, q, names) == value);
  }
  CHECK(is_valid(q));
  CHECK(q.rules.dead_letter->queue == "bills");
  CHECK(q.rules.default_hide_s == 900);
  CHECK(seconds_in(q, "VisibilityTimeout") == 43'200);
  // A shorter text leaves nothing of the longer one behind, and an empty one takes it away.
  for (const auto* next : {"{}", ""}) {
    CHECK_FALSE(set(q, {{"Policy", next}}));
    CHECK(value_of("Policy", q, names).value_or("") == next);
  }
  CHECK_FALSE(set(q, {{"RedrivePolicy", ""}}));
  CHECK_FALSE(value_of("RedrivePolicy", q, names));
}

TEST_CASE("attributes of a queue that are refused") {
  queue::settings q;
  const auto why = [&](std::string name, std::string value) {
    const auto got = set(q, {{std::move(name), std::move(value)}});
    REQUIRE(got);
    return got->why;
  };
  const std::pair<const char*, const char*> values[] = {{"VisibilityTimeout", "43201"},
                                                        {"VisibilityTimeout", "-1"},
                                                        {"DelaySeconds", "901"},
                                                        {"DelaySeconds", "1.5"},
                                                        {"MaximumMessageSize", "1023"},
                                                        {"MaximumMessageSize", "1048577"},
                                                        {"MessageRetentionPeriod", "59"},
                                                        {"ReceiveMessageWaitTimeSeconds", "21"},
                                                        {"Policy", "{"},
                                                        {"DelaySeconds", ""}};
  for (const auto& [name, value] : values) CHECK(why(name, value) == fault::invalid_attribute_value);
  for (const auto* name : {"QueueArn", "ApproximateNumberOfMessages", "CreatedTimestamp", "visibilitytimeout", "",
                           "All", "ContentBasedDeduplication"})
    CHECK_MESSAGE(why(name, "5") == fault::invalid_attribute_name, name);
  CHECK(why("FifoQueue", "true") == fault::invalid_attribute_name); // the type never changes
  for (const auto& value : {std::string{"x"}, policy("", "5"), policy(bills, "0"), policy(bills, "1001"),
                            policy("arn:aws:sqs:us-east-1:111111111111:bills", "5"), policy("bills", "5"),
                            std::string{R"({"maxReceiveCount":5})"}})
    CHECK_MESSAGE(why("RedrivePolicy", value) == fault::invalid_parameter, value);
  CHECK(q == queue::settings{});
  CHECK_FALSE(set(q, {{"RedrivePolicy", policy(bills, "\"7\"")}}));
  CHECK(value_of("RedrivePolicy", q, names) == policy(bills, "7"));
}

TEST_CASE("one kind of encryption at a time") {
  queue::settings q;
  CHECK(value_of("SqsManagedSseEnabled", q, names) == "false");
  CHECK_FALSE(set(q, {{"SqsManagedSseEnabled", "TRUE"}}));
  CHECK(value_of("SqsManagedSseEnabled", q, names) == "true");
  CHECK_FALSE(set(q, {{"KmsMasterKeyId", "k"}}));
  CHECK(value_of("SqsManagedSseEnabled", q, names) == "false");
  CHECK_FALSE(set(q, {{"SqsManagedSseEnabled", "true"}}));
  CHECK(value_of("SqsManagedSseEnabled", q, names) == "true");
  CHECK_FALSE(value_of("KmsMasterKeyId", q, names));
  CHECK(set(q, {{"SqsManagedSseEnabled", "true"}, {"KmsMasterKeyId", "k"}})->why == fault::invalid_attribute_name);
}

TEST_CASE("a dead-letter queue says whom it lets send there") {
  queue::settings q;
  CHECK(allows_source(q, "bills", names));
  CHECK_FALSE(set(q, {{"RedriveAllowPolicy", R"({"redrivePermission":"denyAll"})"}}));
  CHECK_FALSE(allows_source(q, "bills", names));
  const auto some = R"({"redrivePermission":"byQueue","sourceQueueArns":[")" + std::string{bills} + "\"]}";
  CHECK_FALSE(set(q, {{"RedriveAllowPolicy", some}}));
  CHECK(allows_source(q, "bills", names));
  CHECK_FALSE(allows_source(q, "other", names));
  for (const auto* bad : {R"({"redrivePermission":"byQueue"})", R"({"redrivePermission":"some"})", "{}"})
    CHECK_MESSAGE(set(q, {{"RedriveAllowPolicy", bad}})->why == fault::invalid_parameter, bad);
}

TEST_CASE("tags are the labels of the native API") {
  queue::settings_change change;
  CHECK_FALSE(add_tags({{"team", "blue"}, {"empty", ""}}, {}, change));
  note_times({}, instant{1'700'000'000'123}, change);
  const auto q = after_change({}, change);
  CHECK(tags_of(q) == pairs{{"empty", ""}, {"team", "blue"}});
  CHECK(value_of("CreatedTimestamp", q, names) == "1700000000");
  for (const auto& [key, value] : pairs{{"", "x"}, {std::string(129, 'k'), "x"}, {"k", std::string(257, 'v')}})
    CHECK(add_tags({{key, value}}, {}, change)->why == fault::invalid_parameter);
}

TEST_CASE("a policy moves between labels and a property as its size changes") {
  queue::settings q;
  const std::pair<std::size_t, std::size_t> sizes_and_labels[] = {{2048, 9}, {2049, 0}, {256, 2}, {8192, 0}, {10, 1}};
  for (const auto& [size, labels] : sizes_and_labels) {
    const auto value = R"({"Id":")" + std::string(size - 9, 'x') + "\"}";
    CHECK_FALSE(set(q, {{"Policy", value}}));
    CHECK(value_of("Policy", q, names) == value);
    CHECK(q.labels.size() == labels);
    CHECK(q.properties.size() == (labels == 0 ? 1U : 0U));
  }
  CHECK_FALSE(set(q, {{"Policy", ""}}));
  CHECK(q == queue::settings{});
}

TEST_CASE("attributes become properties when no label is left, and hidden sources stay hidden") {
  queue::settings q;
  for (std::size_t n = 0; n < limits::labels_max; ++n) q.labels["k" + std::to_string(n)] = "v";
  const auto labels = q.labels;
  const auto allowed = R"({"redrivePermission":"byQueue","sourceQueueArns":[")" + std::string{bills} + "\"]}";
  CHECK_FALSE(set(q, {{"VisibilityTimeout", "5"}, {"RedriveAllowPolicy", allowed}}));
  CHECK(q.labels == labels);
  CHECK(seconds_in(q, "VisibilityTimeout") == 5);
  CHECK_FALSE(allows_source(q, "other", names));
  rename_allowed_sources(q, [](std::string_view) { return std::string_view{"~hidden"}; });
  CHECK(value_of("RedriveAllowPolicy", q, names).value_or("bills").find("bills") == std::string::npos);
}

} // namespace
} // namespace burrow::sqs
