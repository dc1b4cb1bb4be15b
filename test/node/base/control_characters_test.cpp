#include "node/base/control_characters.hpp"

#include "node/base/text.hpp"

#include <doctest/doctest.h>

using namespace burrow;

TEST_CASE("control characters are escaped, and other text is unchanged") {
  CHECK(escape_controls(std::string_view{"a\0\a\r\n\x7f", 6}) == R"(a\u0000\u0007\u000d\u000a\u007f)");
  CHECK(escape_controls("\xc2\x9b \xe2\x80\xa8 \x9b") == R"(\u009b \u2028 \x9b)");
  CHECK(escape_controls("\xe0\x82\x9b") == "\xe0\\x82\\x9b"); // an overlong CSI
  CHECK(escape_controls("a\n\tb\r", layout_characters) == "a\n\tb\\u000d");
  for (const auto* text : {"\xc3\x9b", "\xe2\x82\xac", "\xf0\x9f\x98\x80", "caf\xe9.txt"})
    CHECK(escape_controls(text) == text);
}

TEST_CASE("the filter's output does not depend on where its input is split") {
  const std::string_view text = "a\xc2\x9b\xe2\x82\xac\xf0\x9f\x98\x80\xe2\x80\xa9\xe2\x9b\x1b\xf0\xc2\x85z\n";
  for (std::size_t size = 1; size <= text.size(); ++size) {
    control_filter filter;
    std::string out;
    for (std::size_t at = 0; at < text.size(); at += size) out += filter.pass(text.substr(at, size));
    CHECK(out == escape_controls(text, layout_characters));
  }
}

TEST_CASE("lines and table cells hold no control characters") {
  CHECK(one_line("a\xc2\x9bz\x9b\xc3\xa4", 20) == "a.z.\xc3\xa4");
  CHECK(one_line(std::string(1000, '\x80'), 3) == "......");
  CHECK(table_text({"A", "B"}, {{"x\ny", "z"}}, true) == "A         B\nx\\u000ay  z\n");
}
