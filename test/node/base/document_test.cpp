// Decoding and parsing files as people write and save them.
#include "actors/common/text_file.hpp"
#include "node/base/files/document.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace std::string_literals;

namespace {

template <class Unit>
std::string encoded_units(std::basic_string_view<Unit> text, bool is_big_endian) {
  std::string bytes;
  for (const Unit unit : text)
    for (std::size_t i = 0; i < sizeof unit; ++i)
      bytes += static_cast<char>(static_cast<std::uint32_t>(unit) >> (8 * (is_big_endian ? sizeof unit - 1 - i : i)));
  return bytes;
}

std::string decoded_bytewise(std::string_view bytes) {
  text_decoder decoder;
  std::string text;
  for (std::size_t i = 0; i <= bytes.size(); ++i)
    if (const auto decoded = decoder.decode(bytes.substr(i, 1), text); !decoded) return decoded.error().context;
  return text;
}

std::string document_outcome(std::string_view text) {
  const auto parsed = parse_documents(text, [](std::string_view, std::string_view key) { return key == "json"; });
  if (!parsed) return parsed.error().context;
  std::string all;
  for (const auto& one : *parsed) all += one.root.dump();
  return all;
}

} // namespace

TEST_CASE("text is decoded from every Unicode encoding, wherever its pieces end") {
  const std::string expected = "a\n\u00e9\n\U0001F600\n";
  CHECK(decoded_bytewise("\uFEFFa\r\n\u00e9\r\U0001F600\n") == expected);
  for (const bool is_big_endian : {false, true}) {
    const auto utf16 = encoded_units<char16_t>(u"\uFEFFa\r\n\u00e9\r\U0001F600\n", is_big_endian);
    const auto utf32 = encoded_units<char32_t>(U"\uFEFFa\r\n\u00e9\r\U0001F600\n", is_big_endian);
    for (const auto& bytes : {utf16, utf32, utf16 + '\n'}) {
      CHECK(decoded_bytewise(bytes) == expected);
      CHECK(decode_text(bytes).value() == expected);
    }
    for (const auto& unmarked : {utf16.substr(2), utf32.substr(4)})
      CHECK(decoded_bytewise(unmarked).ends_with("no byte-order mark; save it as UTF-8"));
  }
}

TEST_CASE("text that cannot be decoded is refused") {
  for (const auto& bytes : {"\xFF\xFEx\0\x00\xD8z\0"s, "\xFF\xFEx\0\x00\xDC"s, "\xFF\xFEx\0\x00\xD8"s, "\xFF\xFEx\0y"s})
    CHECK(decoded_bytewise(bytes).starts_with("the file starts as UTF-16, but is not valid"));
  CHECK(decoded_bytewise("\xFF\xFE\0\0\0\0\x11\0"s).starts_with("the file starts as UTF-32, but is not valid"));
  CHECK(decoded_bytewise("\x1F\x8B\x08\0"s) == "the file is compressed; decompress it first");
}

TEST_CASE("text is cut between its characters") {
  for (const std::size_t bytes_max : {1U, 2U, 3U, 4U}) CHECK(utf8_prefix("a\U0001F600b", bytes_max) == "a");
  CHECK(utf8_prefix("a\U0001F600b", 5) == "a\U0001F600");
  CHECK(utf8_prefix("\u00e9", 1).empty());
  CHECK(utf8_prefix("\u00e9", 2) == "\u00e9");
}

TEST_CASE("a document can be JSON with comments, or YAML") {
  const std::pair<const char*, const char*> cases[] = {
      {"// a\n{\"a\": \"//#\\\"\", /* \"b\" */ \"c\": [1, true,], # d\n}", R"({"a":"//#\"","c":[1,true]})"},
      {R"({"a": "\ud83d\ude00"})", "{\"a\":\"\U0001F600\"}"},
      {"---\n# a\na: 1.10\nb: [no, ~, '007']\n---\n", R"({"a":"1.10","b":["no",null,"007"]})"},
      {"a: 1\n---\n---\nb: 2", R"({"a":"1"}{"b":"2"})"},
      {"a: &x [1.50, True]\njson: [*x, '1', no, 007, {b: }]",
       R"({"a":["1.50","True"],"json":[[1.5,true],"1","no","007",{"b":null}]})"},
      {"- json: 1.10\n- json:\n  \u00e9:\n- json: null",
       "[{\"json\":\"1.10\"},{\"json\":\"\",\"\u00e9\":null},{\"json\":null}]"},
      {"{a: b}", R"({"a":"b"})"},
      {"// a\n[{\"a\": \"b\", /* c */},]", R"([{"a":"b"}])"},
      {R"([{"a": https://b}])", R"([{"a":"https://b"}])"},
      {"a: |\n  text\n", R"({"a":"text\n"})"},
      {"a: &x {b: 1, c: 2}\nd: {c: 3, <<: *x}", R"({"a":{"b":"1","c":"2"},"d":{"c":"3","b":"1"}})"}};
  for (const auto& one : cases) CHECK(document_outcome(one.first) == one.second);
}

TEST_CASE("a document with a mistake is refused with its position") {
  std::string aliases = "a0: &a0 xxxxxxxx\n";
  for (int n = 1; n < 30; ++n) {
    const auto name = "a" + std::to_string(n), previous = "*a" + std::to_string(n - 1);
    aliases.append(name).append(": &").append(name).append(" [").append(previous).append(", ").append(previous) +=
        "]\n";
  }
  const std::pair<std::string, const char*> cases[] = {
      {"{\"a\": 1,\n \"\\u0061\": 2}", "line 2, column 2: \"a\" occurs twice; the first is in line 1"},
      {"a:\n  - b: 1\n    \"b\": 2", "line 3, column 5: \"b\" occurs twice; the first is in line 2"},
      {"{\"a\": 1\n \"b\": 2}", "line 2, column 2"},
      {"a: 1\nb: Z\xFCrich", "line 2, column 5: the text is not UTF-8"},
      {"a:\n\tb: 1\n\tc: 2", "not with tabs"},
      {"a: \"open\nb: 1\n", "line 1, column 4: invalid YAML: this quote is not closed"},
      {"a: 1\nb: [1, 2\nc: 1\n", "line 2, column 4: invalid YAML: this bracket is not closed"},
      {"cron: */5 * * * *", "starts with * in quotes"},
      {"cron: * * * * *", "starts with * in quotes"},
      {"cron: @daily", "line 1, column 7: invalid YAML: put text that starts with @ in quotes"},
      {"a: b: c", "text with a colon"},
      {"a:\n    b: 1\n  c: 2", "indentation"},
      {"a: !vault x", "the tag !vault"},
      {"a: &x [*x]", "a value that contains it"},
      {"a: {<<: 1}", "must be a mapping"},
      {"a: 1\x04\nb: 2", "line 1, column 5"},
      {",", "stray comma"},
      {std::string(100'000, '[') + std::string(100'000, ']'), "line 1, column "},
      {"a: " + std::string(40, '[') + std::string(40, ']'), "nested too deeply"},
      {aliases, "expand to too much"}};
  for (const auto& one : cases) {
    const auto outcome = document_outcome(one.first);
    CHECK_MESSAGE(outcome.find(one.second) != std::string::npos, outcome);
  }
}
