// The tagged section of stored records, and the positional fields of a shard that follow it.
#include "cluster/base/random.hpp"
#include "cluster/queue/records/ending_records.hpp"
#include "cluster/queue/records/idempotency_records.hpp"
#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/schedule_records.hpp"
#include "cluster/queue/records/subscription_records.hpp"
#include "test/support/queue/tagged_sample.hpp"
#include "test/support/seeds.hpp"

#include <doctest/doctest.h>

#include <functional>

using namespace burrow;
using namespace burrow::queue;
using namespace std::string_literals;

namespace {

std::string as_section(const std::string& fields) {
  return std::string(tagged_section_marker) + static_cast<char>(fields.size()) + fields;
}

bool reads_sample_section(const std::string& bytes) {
  byte_reader in(bytes);
  test::tagged_sample sample;
  return test::sample_section::read(in, sample);
}

/// Zero in half of the cases, and otherwise of any length.
std::uint64_t sparse_number(burrow::random& dice) { return dice.chance(500) ? 0 : dice.next() >> dice.below(64); }

} // namespace

TEST_CASE("tagged section: fields that are zero or empty have no bytes") {
  CHECK(test::section_of({}).empty());
  CHECK(test::section_of({.small = 7}) == "\x81\x00\x02\x02\x07"s);
  byte_reader in("\x81\x01");
  test::tagged_sample sample;
  CHECK(test::sample_section::read(in, sample));
  CHECK(in.left() == 2);
}

TEST_CASE("tagged section: fields are stored in the order of their tags") {
  CHECK(test::section_of({true, 300, "xy", {5}}) == as_section("\x01\x01\x02\xAC\x02\x04\x02xy\xC8\x01\x05"));
}

TEST_CASE("tagged section: only what the encoder writes is read") {
  CHECK(reads_sample_section(as_section("\x01\x01\x02\x07")));
  const std::pair<const char*, std::string> cases[] = {{"no fields", ""},
                                                       {"an unknown tag between others", "\x01\x01\x03\x01\x04\x01x"},
                                                       {"an unknown tag at the end", "\x01\x01\x05\x01"},
                                                       {"a duplicate", "\x02\x07\x02\x07"},
                                                       {"the wrong order", "\x02\x07\x01\x01"},
                                                       {"a zero", "\x02\x00"s},
                                                       {"an empty text", "\x04\x00"s},
                                                       {"a flag above 1", "\x01\x02"},
                                                       {"a number that does not fit", "\x02\x81\x80\x04"},
                                                       {"a padded number", "\x02\x87\x00"s},
                                                       {"a tag without a value", "\x01\x01\x02"},
                                                       {"a text that is cut", "\x04\x03xy"}};
  for (const auto& one : cases)
    CHECK_MESSAGE(!reads_sample_section(as_section(one.second)), std::string_view(one.first));
}

TEST_CASE("tagged section: random fields are read back, and refused if they are truncated") {
  for (const auto seed : test::seeds(500)) {
    CAPTURE(seed);
    burrow::random dice(seed);
    const test::tagged_sample written{dice.chance(500),
                                      static_cast<std::uint16_t>(sparse_number(dice)),
                                      std::string(sparse_number(dice) % 200, static_cast<char>(dice.next())),
                                      {static_cast<std::int64_t>(sparse_number(dice))}};
    const auto section = test::section_of(written), record = section + "rest";
    byte_reader in(record);
    test::tagged_sample read;
    REQUIRE(test::sample_section::read(in, read));
    CHECK(read == written);
    CHECK(in.rest() == "rest");
    for (auto size = tagged_section_marker.size(); size < section.size(); ++size)
      REQUIRE_FALSE(reads_sample_section(section.substr(0, size)));
  }
}

TEST_CASE("tagged section: every record that has one refuses an unknown tag") {
  const queue_ref name{"shop", "orders"};
  stored_schedule timed;
  timed.item.timing.every_s = 3600;
  stored_subscription hook;
  hook.record.options.queue = "copies";
  hook.record.options.max_attempts = 1;
  job_status ending;
  ending.state = job_state::done;
  leaving_message leaving;
  leaving.from = name;
  settings labelled;
  labelled.labels = {{"team", "mail"}};
  const auto hook_key = key::subscription(name, std::string(26, '0'));
  const std::pair<std::string, std::function<bool(std::string_view)>> records[] = {
      {encode(shard_record{}), [](auto bytes) { return decode_shard(bytes).has_value(); }},
      {encode(queue_record{}), [](auto bytes) { return decode_queue(bytes).has_value(); }},
      {encode(tenant_record{}), [](auto bytes) { return decode_tenant(bytes).has_value(); }},
      {encode_more(labelled), [&](auto bytes) { return decode_more(bytes, labelled); }},
      {encode(timed), [&](auto bytes) { return decode_schedule(key::schedule(name, "daily"), bytes).has_value(); }},
      {encode(hook), [&](auto bytes) { return decode_subscription(hook_key, bytes).has_value(); }},
      {encode(ending), [](auto bytes) { return decode_ending(bytes).has_value(); }},
      {encode(pair_record{}), [](auto bytes) { return decode_pair(bytes).has_value(); }},
      {encode(leaving), [](auto bytes) { return decode_leaving({}, bytes).has_value(); }},
      {encode(task_record{}), [](auto bytes) { return decode_task({}, bytes).has_value(); }},
      {encode(memory_record{}), [](auto bytes) { return decode_memory(bytes).has_value(); }},
      {encode(remembered_id{}), [](auto bytes) { return decode_id(bytes).has_value(); }}};
  for (std::size_t n = 0; n < std::size(records); ++n) {
    CAPTURE(n);
    const auto& bytes = records[n].first;
    const auto& decodes = records[n].second;
    CHECK(decodes(bytes));
    CHECK_FALSE(decodes(as_section("\x7F\x01") + bytes));
    CHECK_FALSE(decodes(as_section("") + bytes));
  }
}

TEST_CASE("a shard's record has one of the lengths that releases wrote") {
  const std::string moves = "\x05\x00\x01\x00\x00\x00\x00\x00\x03"s;
  const std::pair<shard_record, std::string> cases[] = {
      {{.due = {5}}, "\x05\x00"s},
      {{.due = {5}, .ended = 3}, moves},
      {{.due = {5}, .ended = 3, .gateways_lost = true}, moves + "\x00\x01"s},
      {{.due = {5}, .ended = 3, .version = 4}, moves + "\x00\x00\x04"s},
      {{.due = {5}, .ended = 3, .version = 4, .regrouping = 2}, moves + "\x00\x00\x04\x02"s},
      {{.due = {5}, .ended = 3, .version = 5, .quiet_since = {7}}, moves + "\x00\x00\x05\x00\x07\x00"s},
      {{.due = {5}, .ended = 3, .version = 6, .schedules = 9}, moves + "\x00\x00\x06\x00\x00\x00\x09"s},
      {{.due = {5}, .dates = {.next_key = "k"}}, "\x80\x00\0\0\0\0\0\0\0\0\x01k\x00\x05\x00"s}};
  for (const auto& one : cases) {
    CHECK(encode(one.first) == one.second);
    CHECK(decode_shard(one.second) == one.first);
    CHECK_FALSE(decode_shard(one.second + '\0'));
  }
  CHECK_FALSE(decode_shard(moves + "\x00\x02"s));
  CHECK_FALSE(decode_shard(moves + "\x00\x00"s + static_cast<char>(version_supported + 1)));
}
