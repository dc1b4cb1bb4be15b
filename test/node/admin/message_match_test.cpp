// The pure rules for finding messages: error patterns, ids, text, and the shares of a scan.
#include "actors/text/base64.hpp"
#include "node/admin/messages/error_summary.hpp"
#include "node/admin/messages/message_match.hpp"
#include "node/admin/messages/message_scan.hpp"
#include "node/admin/messages/text_layers.hpp"

#include <doctest/doctest.h>

using namespace burrow;

TEST_CASE("errors that differ only in an address or number have one pattern") {
  CHECK(error_pattern("no customer 7") == error_pattern("no customer 1,204"));
  CHECK(error_pattern("refused by 10.0.0.1:5432") == error_pattern("refused by fe80::abcd"));
  CHECK(error_pattern("<Pool at 0x7f3a9c>") == error_pattern("<Pool at 0x7fffff>"));
  CHECK(error_pattern("<ann@example.org> bounced") == error_pattern("<b.o+2@example.com> bounced"));
  CHECK(error_pattern("order-123e4567-abcd-42d3-a456-426614174000") == error_pattern("order-5"));
  CHECK(error_pattern("timed out after 250ms") == error_pattern("timed out after 1.5ms"));
  CHECK(error_pattern("no customer 7") != error_pattern("no order 7"));
  CHECK(error_pattern("Base64DecodeError") != error_pattern("Base64EncodeError"));
  CHECK(error_pattern("bad feed") != error_pattern("dead feed"));
  CHECK_FALSE(error_pattern("7").empty());
}

TEST_CASE("HTTP and exit statuses keep errors apart, and other numbers do not") {
  const auto pattern_with = [](std::string text, const char* number) {
    return error_pattern(text.replace(text.find('%'), 1, number));
  };
  for (const char* text : {"%", "HTTP %", "HTTP/1.1 %", "HTTP Error %: failed", "status_code=%", R"({"statusCode":%})",
                           "<Response [%]>", "Request failed with status code %", "the API returned %.",
                           "POST https://example.org/7 %", "HTTPError: % for url", "An error occurred (%)"}) {
    CAPTURE(text);
    CHECK(pattern_with(text, "404") != pattern_with(text, "503"));
  }
  for (const char* text : {"exit status %: failed", "exited with %", "returncode=%", "killed by signal %"}) {
    CAPTURE(text);
    CHECK(pattern_with(text, "1") != pattern_with(text, "9"));
  }
  for (const char* text : {"no customer %", "HTTP 500 for https://example.org/%", "exit status 1: order %",
                           "timeout: %ms", "cannot decode % bytes"}) {
    CAPTURE(text);
    CHECK(pattern_with(text, "404") == pattern_with(text, "503"));
  }
  CHECK(shown_error_pattern("HTTP 503 from 10.0.0.1:80 after 2.5ms, for order-17 of ann@example.org.") ==
        "HTTP 503 from * after *ms, for order-* of *@*.");
}

TEST_CASE("a search decodes JSON escapes and Base64, to a fixed depth") {
  const queue::message plain;
  const auto encoded = [](const std::string& text) {
    std::string out;
    base64_append(out, text);
    return out;
  };
  const text_search invoice("2027/17");
  CHECK(invoice.matches(plain, R"({"invoice":"2027\/17"})"));
  CHECK(invoice.matches(plain, R"({"Message":"{\"invoice\":\"2027\\\/17\"}"})"));
  CHECK(invoice.matches(plain, encoded(R"({"body": ")" + encoded(R"([["2027/17"], {}])") + "\"}")));
  CHECK(text_search("\xF0\x9F\x98\x80 <").matches(plain, R"(C:\x \ud83d\ude00 \u003c \)"));
  CHECK_FALSE(invoice.matches(plain, encoded("\xFF 2027/17")));
  std::string body = "2027/17";
  for (int depth = 1; depth <= text_layer_depth + 1; ++depth) {
    body = encoded(body);
    CHECK(invoice.matches(plain, body) == (depth <= text_layer_depth));
  }
}

TEST_CASE("every queue gets a share of a scan") {
  using sizes = std::vector<std::uint64_t>;
  using shares = std::vector<std::size_t>;
  CHECK(scan_shares(sizes{10'000, 2, 500}, 100) == shares{49, 2, 49});
  CHECK(scan_shares(sizes{70, 10}, 100) == shares{80, 20});
  CHECK(scan_shares(sizes{5, 5, 5}, 2) == shares{1, 1, 1});
  CHECK(scan_shares(sizes{}, 100).empty());
}

TEST_CASE("a search ignores case and JSON escapes, and takes its text literally") {
  const queue::message plain;
  CHECK(text_search("M\xC3\xBCller").matches(plain, R"({"name": "m\u00FCller"})"));
  CHECK(text_search(R"("id": 7)").matches(plain, R"({"inner": "{\"id\": 7}"})"));
  CHECK(text_search("b").matches(plain, std::string_view("\0\xFF B", 4)));
  CHECK_FALSE(text_search("a.c").matches(plain, "abc"));
}

TEST_CASE("the group of jobs without an error does not select jobs that have never run") {
  const instant now{1000};
  queue::message job;
  job.claims = 1;
  const message_criteria criteria{.error_group = retry_group_id(job)};
  CHECK(criteria.matches(job, now, {}));
  job.claims = 0;
  CHECK_FALSE(criteria.matches(job, now, {}));
}

TEST_CASE("a filter cannot reveal what is redacted") {
  queue::message letter;
  auto& origin = letter.dead_letter.emplace();
  origin.queue = "wages";
  origin.id = "ann";
  letter.last_error = queue::job_error{"secret", {}};
  CHECK(sought_id("ann").names(letter));
  message_access{.patterns = {"orders*"}, .shows_content = false}.redact(letter);
  CHECK_FALSE(sought_id("ann").names(letter));
  CHECK(dead_letter_group_id(letter) == dead_letter_group_id({}));
}
