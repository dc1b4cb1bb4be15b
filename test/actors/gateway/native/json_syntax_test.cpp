// The position and encoding that a JSON error names.
#include "actors/text/json_syntax.hpp"

#include <doctest/doctest.h>

#include <utility>

namespace burrow::test {
namespace {

TEST_CASE("a JSON syntax error names its line and column") {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"", "line 1, column 1: unexpected end of input"},
      {"{\"a\": [1,\r\n  2", "line 2, column 4: unexpected end of input"},
      {"[1 2]", "line 1, column 4: unexpected '2'"},
      {"[1}", "line 1, column 3: unexpected '}'"},
      {"{\"a\": 1,\n}", "line 2, column 1: unexpected '}'"},
      {"{'a': 1}", "line 1, column 2: unexpected '''"},
      {R"("C:\Users")", "line 1, column 5: unexpected 'U'"},
      {"\"a\tb\"", "line 1, column 3: unexpected character"},
      {"[\"Z\xC3\xBCrich\", True]", "line 1, column 12: unexpected 'T'"},
      {"\xEF\xBB\xBF{} x", "line 1, column 4: unexpected text after the value"}};
  for (const auto& one : cases)
    CHECK(json_syntax_error(one.first) == "Invalid JSON at " + std::string{one.second} + ".");
}

TEST_CASE("a JSON syntax error names a wrong encoding") {
  using namespace std::string_view_literals;
  for (const auto text : {"\xFF\xFE{\0}\0"sv, "\xFE\xFF\0{\0}"sv, "{\0}\0"sv, "\0{\0}"sv})
    CHECK(json_syntax_error(text) == "The text is encoded as UTF-16; convert it to UTF-8.");
  for (const auto text : {"\xFF\xFE\0\0{\0\0\0"sv, "{\0\0\0"sv, "\0\0\0{"sv})
    CHECK(json_syntax_error(text) == "The text is encoded as UTF-32; convert it to UTF-8.");
  // Characters of three bytes straddle the blocks in which the text is checked.
  for (const std::size_t characters : {0U, 1364U, 1365U, 1366U, 5000U}) {
    std::string text = "\"";
    for (std::size_t i = 0; i < characters; ++i) text += "\xE2\x82\xAC";
    const auto position = "line 1, column " + std::to_string(characters + 3) + ": the text is not UTF-8";
    CHECK(json_syntax_error(text + "5\xB0\"").starts_with("Invalid JSON at " + position));
  }
}

TEST_CASE("valid JSON has no JSON syntax error, whatever its depth") {
  CHECK(with_syntax_error("Wrong field.", "\xEF\xBB\xBF {\"a\": [1]}\n") == "Wrong field.");
  CHECK(json_syntax_error(std::string(200, '[') + std::string(200, ']')).empty());
  CHECK(with_syntax_error("Wrong field.", "{").starts_with("Wrong field. Invalid JSON at"));
}

} // namespace
} // namespace burrow::test
