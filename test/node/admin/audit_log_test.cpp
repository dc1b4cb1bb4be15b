// Writing the audit log, and reading it in pages and across rotated files.
#include "node/admin/common/cluster_audit.hpp"
#include "node/base/files/audit.hpp"
#include "node/server/operation_line.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

using namespace burrow;

namespace {

struct audit_directory {
  audit_directory() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~audit_directory() { std::filesystem::remove_all(path); }
  audit_directory(const audit_directory&) = delete;
  audit_directory& operator=(const audit_directory&) = delete;

  [[nodiscard]] nlohmann::ordered_json entries_about(std::string text) const {
    return read_audit_entries(path, {{}, std::move(text), 5000});
  }
  std::string path = (std::filesystem::temp_directory_path() / "burrow-audit-XXXXXX").string();
};

} // namespace

TEST_CASE_FIXTURE(audit_directory, "audit: an account's flood is summed up, and costs others no line") {
  audit_log log(path);
  for (std::size_t i = 0; i < audit_log::account_lines_per_minute + 50; ++i)
    log.later_limited("loud", {"queue-purge", "client", "done", "r", {{"queue", "loud/q"}}});
  log.later_limited("quiet", {"queue-purge", "client", "done", "r", {{"queue", "quiet/q"}}});
  log.stop();
  const auto loud = entries_about("loud/q");
  REQUIRE(loud.size() == audit_log::account_lines_per_minute + 1);
  CHECK(loud[0]["facts"]["times"] == "50");
  CHECK(entries_about("quiet/q")[0]["request_id"] == "r");
}

TEST_CASE_FIXTURE(audit_directory, "audit: pages for another node are complete across a rotation") {
  constexpr std::size_t count = 600;
  audit_log log(path);
  for (std::size_t i = 0; i < count; ++i)
    log.later({"e", "client", "done", std::to_string(i), {{"x", std::string(1000, 'x')}}});
  log.stop();
  const audit_choice choice{{}, "\"e\"", 1000};
  auto received = nlohmann::ordered_json::array();
  int pages = 0;
  for (bool more = true; more && pages < 10; ++pages) {
    const auto reply = reply_to_audit_query(path, next_audit_query(choice, received));
    REQUIRE(reply.size() <= codec::status_text_max);
    const auto page = nlohmann::ordered_json::parse(reply);
    for (const auto& entry : page["entries"]) received.push_back(entry);
    more = page["more"].get<bool>();
    if (pages == 0) std::filesystem::rename(path + "/audit.log", path + "/audit.log.1");
  }
  CHECK(pages > 2);
  REQUIRE(received.size() == count);
  for (std::size_t i = 0; i < count; ++i) CHECK(received[i]["request_id"] == std::to_string(count - 1 - i));
}

TEST_CASE("audit: the logs of several nodes are merged by time") {
  using nlohmann::ordered_json;
  const auto merged = merge_audit_entries({{"n1", ordered_json::parse(R"([{"at": "3"}, {"at": "1"}])")},
                                           {"n2", ordered_json::parse(R"([{"at": "2"}, {"at": "0"}])")}},
                                          3);
  CHECK(merged.dump() == R"([{"at":"3","node":"n1"},{"at":"2","node":"n2"},{"at":"1","node":"n1"}])");
}

TEST_CASE("audit: a cursor continues each node's entries within one second") {
  using nlohmann::ordered_json;
  const std::string time = "2026-01-31T12:00:00Z";
  const auto entry = [](const std::string& at, const char* node) { return ordered_json{{"at", at}, {"node", node}}; };
  audit_cursor first;
  first.advance(ordered_json::array({entry("2026-01-31T12:00:01Z", "n2"), entry(time, "n1"), entry(time, "n1")}));
  auto second = audit_cursor::parse(first.text()).value();
  second.advance(ordered_json::array({entry(time, "n1"), entry(time, "n2")}));
  CHECK(second.text() == time + ",3:n1,1:n2");
  CHECK(second.query_for("n1", {}) == audit_choice{{}, {}, 100, time, 3});
  CHECK(second.query_for("n3", {}) == audit_choice{{}, {}, 100, time, 0});
  for (const auto& text : {std::string("5"), time, time + ',', time + ",n1", time + ",x:n1", time + ",1:n1,"})
    CHECK_FALSE(audit_cursor::parse(text));
}

TEST_CASE_FIXTURE(audit_directory, "audit: a log is truncated if it is longer than what is searched") {
  std::ofstream(path + "/audit.log") << R"({"time":"2026-01-31T12:00:00Z"})" << '\n';
  CHECK_FALSE(is_audit_log_truncated(path));
  std::filesystem::copy_file(path + "/audit.log", path + "/audit.log.1");
  std::filesystem::resize_file(path + "/audit.log.1", audit_read_bytes_max);
  CHECK(is_audit_log_truncated(path));
}

TEST_CASE("audit: an operation's line has its changes, and says if the outcome is unknown") {
  queue::configure change;
  change.action = queue::configure_action::merge;
  change.to.named = bit_of(queue::setting::default_ttl) | bit_of(queue::setting::max_bytes);
  change.to.values.rules.default_ttl_s = 60;
  change.to.values.labels["owner"] = "private";
  operation what;
  what.queue = {"shop", "orders"};
  what.what = change;
  const http_request request{};
  const auto line = audit_line_of({request, nullptr, what, nullptr});
  REQUIRE(line);
  CHECK(line->event == "queue-settings");
  CHECK(line->outcome == "unknown");
  CHECK(line->facts.at(2).second == "default_ttl=60 max_bytes=unset labels");

  operation_result exists;
  exists.what = error{errc::already_exists};
  CHECK_FALSE(audit_line_of({request, nullptr, what, &exists}));
}
