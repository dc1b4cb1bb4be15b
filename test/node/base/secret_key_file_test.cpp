#include "node/base/files/secret_key_file.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

TEST_CASE("a file of secret keys is read as it was written, and a new key comes last") {
  auto keys = with_new_key({}, std::string(secret_key_bytes, '\x01'));
  keys = with_new_key(keys, std::string(secret_key_bytes, '\xfe'));
  CHECK((keys.size() == 2 && keys[0].number == 1 && keys[1].number == 2));
  const auto read = parse_secret_keys(text_of_secret_keys(keys));
  REQUIRE(read.ok());
  CHECK(*read == keys);
}

TEST_CASE("a wrong file of secret keys is refused by its line, without telling what stands there") {
  const std::string good(64, 'a');
  for (const auto& [text, says] :
       std::vector<std::pair<std::string, std::string>>{{"", "no key"},
                                                        {"# nothing\n\n", "no key"},
                                                        {"1 = " + good + "\n1 = " + good, "line 2: duplicate key 1"},
                                                        {"0 = " + good, "line 1"},
                                                        {"\n1 = " + good.substr(1), "line 2"},
                                                        {"1 = " + good.substr(1) + "g", "line 1"},
                                                        {good, "line 1"}}) {
    const auto read = parse_secret_keys(text);
    REQUIRE_FALSE(read.ok());
    CAPTURE(read.error().context);
    CHECK(read.error().context.find(says) != std::string::npos);
    CHECK(read.error().context.find("aaaa") == std::string::npos);
  }
}

} // namespace
} // namespace burrow::test
