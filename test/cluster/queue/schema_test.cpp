// The table of settings, the version that a command needs, and what version 5 stores for dialects.
#include "cluster/queue/types/settings_table.hpp"
#include "test/cluster/queue/machine_fixture.hpp"

#include <set>

namespace burrow::queue {
namespace {

TEST_CASE("schema: every row of the settings table is complete and unique") {
  std::set<std::string_view> names;
  std::uint64_t numbers = 0;
  for (const auto& row : setting_rows) {
    CAPTURE(std::string{row.name});
    CHECK(names.insert(row.name).second);
    CHECK(row.description.ends_with('.'));
    CHECK(row.version <= version_supported);
    CHECK(row.is_scalar() == (row.type <= setting_type::choice));
    CHECK(row.number.has_value() == (row.type != setting_type::flags));
    CHECK(row.default_value >= row.values().low);
    CHECK(row.default_value <= row.values().high);
    if (!row.number) continue;
    CHECK((numbers & bit_of(*row.number)) == 0);
    numbers |= bit_of(*row.number);
  }
}

TEST_CASE("schema: each scalar has a field of its own that holds its whole range") {
  queue_rules rules;
  std::optional<setting> previous;
  each_rule([&]<class T>(setting which, std::optional<T> queue_rules::*field) {
    CHECK((previous < which));
    previous = which;
    CHECK_FALSE((rules.*field).has_value());
    const auto high = range_of(which).high;
    rules.*field = static_cast<T>(high);
    CHECK(static_cast<std::uint64_t>(static_cast<T>(high)) == high);
  });
  CHECK(is_valid(settings{rules, {}, {}}));
}

TEST_CASE_FIXTURE(test::machine_fixture, "schema: a trailer counts as stored bytes, but not against max_body") {
  run({{{}, {}, set_version{version_trailers}}});
  auto send = items(2);
  send.fallback.body_bytes_max = 4;
  send.items[0].attributes.trailer_bytes = 6;
  send.items[1].attributes.trailer_bytes = 5;
  const auto stored = put(send);
  CHECK(stored.items[0].problem == errc::ok);
  CHECK(stored.items[1].problem == errc::body_too_large);
  CHECK(stats().bytes == 10);
  const auto taken = claim(1, std::chrono::seconds{1});
  REQUIRE(taken.items.size() == 1);
  CHECK(std::string{taken.items[0].client_body("0123456789")} == "0123");
  CHECK(check().empty());
}

TEST_CASE_FIXTURE(test::machine_fixture, "schema: properties are kept until they are erased or replaced by a label") {
  using values = std::map<std::string, std::string>;
  run({{{}, {}, set_version{version_properties}}});
  const auto apply_change = [&](configure_action how, const settings_change& change) {
    const auto result = run_one<settings_reply>(configure{how, change, {}, {}});
    CHECK(check().empty());
    return result.problem;
  };
  const auto stored = [&] { return ask<settings_answer>(get_settings{}).value; };
  settings_change first;
  first.values.labels = {{"label", ""}};
  first.values.properties = {{"a", "1"}, {"b", "2"}, {"c", ""}};
  first.named = bit_of(setting::zone);
  first.values.zone = "z";
  REQUIRE(apply_change(configure_action::merge, first) == errc::ok);
  CHECK(stored() == first.values);

  settings_change second;
  second.values.labels = {{"a", "label"}};
  second.labels_erased = {"b"};
  REQUIRE(apply_change(configure_action::replace, second) == errc::ok);
  CHECK(stored().labels == values{{"a", "label"}});
  CHECK(stored().properties == values{{"c", ""}});

  settings_change too_large;
  too_large.values.properties["d"] = std::string(properties_bytes_max - 1, 'x');
  CHECK(apply_change(configure_action::merge, too_large) == errc::invalid_settings);

  settings_change no_labels;
  no_labels.named = bit_of(setting::labels);
  REQUIRE(apply_change(configure_action::merge, no_labels) == errc::ok);
  CHECK(stored() == settings{});
  REQUIRE(apply_change(configure_action::merge, first) == errc::ok);
  REQUIRE(apply_change(configure_action::forget, {}) == errc::ok);
  CHECK(stored() == settings{});
}

} // namespace
} // namespace burrow::queue
