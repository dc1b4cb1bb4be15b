// operator.key names the address that the command asks: another one gets no key.
#include "actors/common/text_file.hpp"
#include "node/base/files/operator_key.hpp"
#include "node/server/identities.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

using namespace burrow;

TEST_CASE("operator.key is for the first admin listener, asked on loopback and with its scheme") {
  std::string directory = (std::filesystem::temp_directory_path() / "burrow-key-XXXXXX").string();
  REQUIRE(::mkdtemp(directory.data()) != nullptr);
  const auto who = make_local_operator();
  const auto endpoint_for = [&](const std::string& listener) {
    REQUIRE(write_operator_key(directory, {listener, "http://127.0.0.1:9"}, who).ok());
    const auto key = read_key(*read_text_file(directory + '/' + operator_key_file));
    REQUIRE(key.has_value());
    CHECK(key->token == who.token);
    return key->endpoint;
  };
  CHECK(endpoint_for("http://127.0.0.1:8081") == "http://127.0.0.1:8081");
  CHECK(endpoint_for("https://0.0.0.0:8444") == "https://127.0.0.1:8444");
  CHECK(endpoint_for("https://[::]:8444") == "https://[::1]:8444");
  std::filesystem::remove_all(directory);
}
