#include "actors/gateway/native/job_values.hpp"
#include "actors/gateway/native/settle_json.hpp"

#include <doctest/doctest.h>

namespace burrow {
namespace {

std::string settle_with_result(const std::string& value) {
  return R"({"messages": [{"id": "result", "result": )" + value + R"(, "receipt": "r", "outcome": "done"},)" +
         R"({"id": "b", "receipt": "r", "outcome": "done", "result": {"result": 1.50}}]})";
}

TEST_CASE("job values: white space does not count towards the limit") {
  const std::string longest(queue::job_progress_bytes_max - 4, ' ');
  CHECK(read_job_progress("[ \"" + longest + "\" ]").text == "[\"" + longest + "\"]");
  CHECK(read_job_progress("[\"x" + longest + "\"]").omitted == queue::result_omission::too_large);
}

TEST_CASE("job values: an invalid result affects only its own entry") {
  for (const std::string value :
       {"NaN", "-Infinity", "[1,]", "{'a': None}", R"(["\"]}", NaN])", R"("\udc00\\")", "\"\n\""}) {
    CAPTURE(value);
    const auto entries = std::get<std::vector<settle_entry>>(read_settle_batch(settle_with_result(value), false));
    REQUIRE(entries.size() == 2);
    CHECK(entries[0].target.result_omitted == queue::result_omission::invalid);
    CHECK(entries[0].receipt == "r");
    CHECK(entries[1].target.result == R"({"result":1.50})");
  }
}

TEST_CASE("job values: a batch with a broken structure is refused") {
  for (const char* value : {"", "[1", "\"open", "1]", "1 \"after\": 5"})
    CHECK(std::holds_alternative<problem>(read_settle_batch(settle_with_result(value), false)));
  const std::string whole = settle_with_result(R"(["\\", NaN])");
  for (std::size_t size = 0; size < whole.size(); ++size)
    CHECK(std::holds_alternative<problem>(read_settle_batch(whole.substr(0, size), true)));
}

} // namespace
} // namespace burrow
