// Escapes are scanned and rewritten in blocks. Random texts put each kind at every place of a block, and at its end.
#include "actors/text/json_limits.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_write.hpp"
#include "actors/text/percent.hpp"
#include "cluster/base/random.hpp"
#include "test/support/seeds.hpp"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <vector>

namespace burrow::test {
namespace {

/// Some of the pieces between runs of letters, whose density differs from text to text. A few texts exceed any buffer.
std::string mixed_text(random& chance, std::vector<std::string_view> pieces) {
  pieces.resize(chance.between(1, pieces.size()));
  const std::uint64_t size = chance.below(chance.chance(30) ? 10'000 : 300), run_max = 1U << chance.below(8);
  std::string text;
  while (text.size() < size) text.append(chance.below(run_max), 'n').append(pieces[chance.below(pieces.size())]);
  return text.append(chance.below(run_max), 'x');
}

TEST_CASE("any text is written as nlohmann writes it, and is read back") {
  for (const auto seed : seeds(1000)) {
    CAPTURE(seed);
    random chance(seed);
    const auto text = mixed_text(chance, {"\"", "\n", "\\", "\x01", "\t", "é", "😀", "/", std::string_view{"\0", 1}});
    std::string literal;
    json_string(literal, text);
    REQUIRE(literal == nlohmann::json(text).dump());
    REQUIRE(json_unquoted(literal) == text);
    REQUIRE(json_unquoted(nlohmann::json(text).dump(-1, ' ', true)) == text);
  }
}

TEST_CASE("a string ends at its closing quote, whatever escapes precede it") {
  for (const auto seed : seeds(1000)) {
    CAPTURE(seed);
    random chance(seed);
    const auto literal =
        '"' + mixed_text(chance, {R"(\")", R"(\n)", R"(\\)", "[", R"(\/)", R"(\u00e9)", R"(\ud83d\ude00)", " "}) + '"';
    const auto array = "[ " + literal + R"( , "a string that is longer than a block" ])";
    json_scan scan{array};
    REQUIRE((scan.take('[') && scan.string()));
    REQUIRE(scan.at() == array.data() + 2 + literal.size());
    REQUIRE(json_unquoted(literal) == nlohmann::json::parse(literal).get<std::string>());
    REQUIRE(json_compact(array) == "[" + literal + R"(,"a string that is longer than a block"])");
    REQUIRE(find_json_excess(array, {.values = 2}) == json_excess::none);
    REQUIRE(find_json_excess(array, {.values = 1}) == json_excess::too_large);
  }
}

TEST_CASE("a mistake between escapes is found as nlohmann finds it") {
  constexpr std::string_view mistakes = "\"\\\nqu\x1F";
  for (const auto seed : seeds(2000)) {
    CAPTURE(seed);
    random chance(seed);
    auto literal = '"' + mixed_text(chance, {R"(\")", R"(\n)", R"(\\)", R"(\u00e9)"}) + '"';
    literal[chance.below(literal.size())] = mistakes[chance.below(mistakes.size())];
    REQUIRE(json_is_valid(literal) == nlohmann::json::accept(literal));
  }
}

TEST_CASE("any percent-encoded text is decoded, unless its last escape is incomplete") {
  for (const auto seed : seeds(1000)) {
    CAPTURE(seed);
    random chance(seed);
    const auto text = mixed_text(chance, {"\"", "%", "+", "é", "4", " "});
    const auto encoded = percent_encoded(text);
    REQUIRE(percent_decoded(encoded) == text);
    REQUIRE(percent_decoded(encoded + "+%2b") == text + "++");
    REQUIRE(percent_decoded(encoded + "+%2b", true) == text + " +");
    for (const char* const end : {"%", "%4", "%4g", "%%41"}) REQUIRE_FALSE(percent_decoded(encoded + end).has_value());
  }
}

} // namespace
} // namespace burrow::test
