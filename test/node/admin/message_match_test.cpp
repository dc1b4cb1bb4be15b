// The pure rules for finding messages: error patterns, ids, text, and the shares of a scan.
#include "node/admin/messages/error_summary.hpp"
#include "node/admin/messages/message_match.hpp"
#include "node/admin/messages/message_scan.hpp"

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
