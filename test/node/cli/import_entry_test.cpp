// From the text of an imported file to the entries of a batch.
#include "node/cli/commands/queue/import_entry.hpp"

#include <doctest/doctest.h>

#include <utility>

using namespace burrow;

namespace {

/// Each entry as `LINE name=value ...; `, followed by the warning or the error.
std::string import_outcome(std::string_view text, std::size_t piece_bytes = std::string_view::npos) {
  message_splitter splitter([&]() -> result<std::string_view> {
    const auto piece = text.substr(0, piece_bytes);
    text.remove_prefix(piece.size());
    return piece;
  });
  ignored_fields ignored;
  for (std::string outcome;;) {
    const auto record = splitter.next();
    if (!record) return outcome + record.error().context;
    if (!record->has_value()) return outcome + ignored.take_warning();
    const auto entry = import_entry_of(record->value(), ignored);
    if (!entry) return outcome + entry.error().context;
    if (!entry->has_value()) continue;
    outcome += std::to_string(record->value().line);
    for (const auto& [name, value] : entry->value().fields) outcome.append(" ").append(name).append("=").append(value);
    outcome += "; ";
  }
}

} // namespace

TEST_CASE("an import finds the messages in lines, arrays and envelopes") {
  const std::pair<const char*, const char*> cases[] = {
      {"{\"body\": 1.10}\n\n\uFEFF{\"body\": \"}\\\\\"}{\"body\": null}",
       R"(1 body=1.10; 3 body="}\\"; 3 body=null; )"},
      {"[\n {\"body\": 1},\n {\"body\": 2},\n]\n[]", "2 body=1; 3 body=2; "},
      {"[{\"Messages\": [{\"Body\": \"a\"}], \"ResponseMetadata\": {}},\n{\"ResponseMetadata\": {}}]",
       "1 body=\"a\"; "},
      {R"({"atomic": true, "messages": [{"body": 1}], "$metadata": {}})",
       "1 body=1; these fields are not imported: atomic (line 1)"},
      {R"({"body": {"messages": [{"body": 1}]}, "messages": [1]})",
       R"(line 1: unknown field "messages"; remove it, or move it into body or meta)"}};
  for (const auto& one : cases) CHECK(import_outcome(one.first) == one.second);
}

TEST_CASE("an import uses a field or names it") {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"body": 1, "delay": "2m", "MessageGroupId": "g", "ttl": "300"})",
       R"(1 body=1 group="g" hide=120 ttl=300; )"},
      {R"({"body": 1, "id": 17, "group": 98765432109876543210})", R"(1 body=1 group="98765432109876543210" id="17"; )"},
      {R"({"body": 1, "at": "2030-01-02T03:04:05+0000"})", R"(1 at="2030-01-02T03:04:05+00:00" body=1; )"},
      {R"({"body": 1, "at": "2030-01-02 03:04:05 -0330"})", R"(1 at="2030-01-02 03:04:05-03:30" body=1; )"},
      {R"({"body": 1, "at": "2030-01-02 03:04:05.5+02"})", R"(1 at="2030-01-02 03:04:05.5+02:00" body=1; )"},
      {R"({"body": 1, "default_ttl": "x", "created": "2030-01-02T03:04:05Z"})",
       "1 body=1; these fields are not imported: default_ttl (line 1)"},
      {R"({"body": "AA==", "body_encoding": "base64", "trace": {"traceparent": "t"}, "cursor": "c", "group": null})",
       R"(1 body_base64="AA==" traceparent="t"; )"},
      {R"({"body": 1, "hide": 90, "ttl": 60})", "1 body=1 hide=90 ttl=60; "},
      {R"({"body": 1, "hide": 90, "ttl": 60, "created": "2026-01-01T00:00:00Z"})", "1 body=1 hide=60 ttl=60; "},
      {R"({"MessageBody": "a", "Id": "1", "DelaySeconds": 5, "MessageDeduplicationId": "d"})",
       R"(1 body="a" hide=5 original_deduplication_id="d"; these fields are not imported: Id (line 1))"},
      {R"({"Body": "a", "MessageAttributes": {"colour": {"DataType": "String", "StringValue": "red"}}})",
       R"(1 body="a" meta={"colour":"red"}; )"}};
  for (const auto& one : cases) CHECK(import_outcome(one.first) == one.second);
}

TEST_CASE("an import refuses a mistake with its position") {
  const std::pair<const char*, const char*> cases[] = {
      {"\n{\"body\": \"open}\n{\"body\": 2}", "line 2, column 16"},
      {"{\"body\": 1\n{\"body\": 2}", "line 2, column 1: unexpected '{'. The object starts in line 1."},
      {R"([{"body": 1} {"body": 2}])", "line 1, column 14: expected , or ]"},
      {R"([{"body": 1})", "the file ends inside an array"},
      {R"({"Messages": [{"Body": "a"}] x})", "line 1, column 30"},
      {"id,body\n1,a", "line 1, column 1: expected a JSON object"},
      {"\n  {\"body\": \"Z\xFCrich\"}", "line 2, column 14: the text is not UTF-8"},
      {R"({"body": 1, "body": 2})", "line 1: \"body\" occurs twice"},
      {R"({"body": 1, "id": 1.5})", "id must be a string"},
      {R"({"body": 1, "at": "2030-01-02"})", "with an offset"},
      {R"({"body": 1, "ts": 3})", R"(unknown field "ts")"},
      {R"({"messages": [{"body": 1}], "more": 2})", R"(unknown field "more")"},
      {R"({"body": 1, "hide": 1, "delay": 2})", "delay contradicts hide"},
      {R"({"body": 1, "topic": "billing"})", "topic must be as an export writes it"},
      {R"({"body": 1, "gruop": "g"})", "did you mean group?"},
      {R"({"Body": "a", "MessageAttributes": {"n": {"DataType": "Number", "StringValue": "x"}}})", "decimal number"}};
  for (const auto& one : cases) {
    const auto outcome = import_outcome(one.first);
    CHECK_MESSAGE(outcome.find(one.second) != std::string::npos, outcome);
  }
}

TEST_CASE("an import finds the end of long strings, and counts their characters, wherever a piece ends") {
  const std::string body = R"("{\"name\": \"Zoë\", \"path\": \"C:\\\\\"}\n{\"name\": \"a longer one\"}\\")";
  const std::string text = "{\"body\": " + body + "}\n{\"body\":\n" + body + "} x";
  for (std::size_t piece_bytes = 1; piece_bytes <= text.size(); ++piece_bytes)
    REQUIRE(import_outcome(text, piece_bytes) == "1 body=" + body + "; 2 body=" + body + "; line 3, column " +
                                                     std::to_string(body.size() + 2) +
                                                     R"(: expected a JSON object such as {"body": "text"})");
}
