#include "cluster/schedule/cron.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace burrow::schedules {
namespace {

using local_times = std::vector<std::string>;

/// The next times after `start`, as the zone's clocks show them.
local_times times_after(const char* expression, const char* zone_name, const char* start, std::size_t count) {
  constexpr const char* format = "%Y-%m-%d %H:%M%Ez";
  cctz::time_zone zone;
  cctz::time_point<duration> at;
  REQUIRE(cctz::load_time_zone(zone_name, &zone));
  REQUIRE(cctz::parse(format, start, zone, &at));
  const auto cron = parse_cron(expression);
  REQUIRE(cron.ok());
  local_times times;
  for (instant time{at.time_since_epoch().count()}; times.size() < count;) {
    time = next_cron_time(*cron, zone, time).value();
    times.push_back(cctz::format(format, cctz::time_point<duration>(duration{time.ms}), zone));
  }
  return times;
}

} // namespace

TEST_CASE("cron accepts expressions as they are copied from a crontab") {
  for (const auto& [text, plain] : {std::pair{" 30\t2  * *\t*\r\n", "30 2 * * *"},
                                    {"0 0 * JAN,Feb Mon-FRI", "0 0 * 1,2 1-5"},
                                    {"0 0 * september Thursday", "0 0 * 9 4"},
                                    {"0 0 * * 7", "0 0 * * 0"},
                                    {"0 0 * * fri-sun", "0 0 * * 0,5,6"},
                                    {"0 0 * * 5-7", "0 0 * * 0,5,6"},
                                    {"0 0 * * mon/2", "0 0 * * 1,3,5"},
                                    {"0 0 * * 4/3", "0 0 * * 4"},
                                    {"0 0 * * fri/1", "0 0 * * 5,6"},
                                    {"0 0 * * sun/2", "0 0 * * 0,2,4,6"},
                                    {"0 0 * * 7/2", "0 0 * * 0"},
                                    {"0 0 * * 1-7/2", "0 0 * * 0,1,3,5"},
                                    {"0 0 * * mon-sun/2", "0 0 * * 0,1,3,5"},
                                    {"*/20 5/6 01-10/4 * *", "0,20,40 5,11,17,23 1,5,9 * *"},
                                    {"0 0 ? * mon", "0 0 * * 1"},
                                    {"0 0 * * friL,7#1", "0 0 * * 5l,sun#1"},
                                    {"@Hourly", "0 * * * *"},
                                    {"@daily", "0 0 * * *"},
                                    {"@weekly", "0 0 * * sun"},
                                    {"@monthly", "0 0 1 * *"},
                                    {"@yearly", "0 0 1 jan *"}}) {
    const std::string shown = text;
    CAPTURE(shown);
    CHECK(parse_cron(text).value() == parse_cron(plain).value());
  }
}

TEST_CASE("a cron error gives the position or the reason") {
  for (const auto& [text, expected] : {std::pair{"60 * * * *", "position 1, in the minute"},
                                       {"0  24 * * *", "position 4, in the hour"},
                                       {"0 0 0 * *", "position 5"},
                                       {"0 0 * foo *", "position 7"},
                                       {"0 0 * * 8", "position 9"},
                                       {"1,,2 * * * *", "position 3"},
                                       {"5-1 * * * *", "ends before it starts"},
                                       {"*/0 * * * *", "position 3"},
                                       {"*/90 * * * *", "use `every`"},
                                       {"0 0 L-31 * *", "position 7"},
                                       {"0 0 * * 1#6", "position 11"},
                                       {"99999999999999999999 * * * *", "position 1"},
                                       {"0 0 0 * * *", "no field for seconds"},
                                       {"* * *", "3 fields"},
                                       {"", "0 fields"},
                                       {"@reboot", "@hourly"},
                                       {"@every 5m", "use `every`"},
                                       {"0\u00a00 * * *", "position 2: the character is not ASCII"},
                                       {"0 9\u201317 * * *", "position 4: the character is not ASCII"},
                                       {"0 0 L-29 2 *", "never matches"},
                                       {"? 0 * * mon", "position 1"},
                                       {"0 0 15W * *", "Quartz"},
                                       {"0 0 * * L", "position 9"},
                                       {"0 0 * * wedn-x", "such as mon."},
                                       {"0 0 30 2 *", "never matches"},
                                       {"0 0 31 4,6 *", "never matches"}}) {
    const auto cron = parse_cron(text);
    const std::string shown = std::string(text) + ": " + (cron ? "accepted" : cron.error().context);
    CAPTURE(shown);
    CHECK((!cron && cron.error().context.find(expected) != std::string::npos));
  }
}

TEST_CASE("cron matches either day field if both are restricted, and finds leap days") {
  CHECK(times_after("0 0 13 * fri", "UTC", "2027-01-07 00:00+00:00", 3) ==
        local_times{"2027-01-08 00:00+00:00", "2027-01-13 00:00+00:00", "2027-01-15 00:00+00:00"});
  CHECK(times_after("0 0 */10 * fri", "UTC", "2027-01-07 00:00+00:00", 2) ==
        local_times{"2027-01-08 00:00+00:00", "2027-01-11 00:00+00:00"});
  CHECK(times_after("0 0 29 2 *", "UTC", "2096-02-29 00:00+00:00", 1) == local_times{"2104-02-29 00:00+00:00"});
}

TEST_CASE("cron counts days from the end of the month, and weekdays within it") {
  CHECK(times_after("0 0 L,L-2 * ?", "UTC", "2028-01-30 00:00+00:00", 3) ==
        local_times{"2028-01-31 00:00+00:00", "2028-02-27 00:00+00:00", "2028-02-29 00:00+00:00"});
  CHECK(times_after("0 0 ? * thu#1,sunL", "UTC", "2027-01-01 00:00+00:00", 3) ==
        local_times{"2027-01-07 00:00+00:00", "2027-01-31 00:00+00:00", "2027-02-04 00:00+00:00"});
  CHECK(times_after("0 0 * 2 mon#5", "UTC", "2027-01-01 00:00+00:00", 1) == local_times{"2044-02-29 00:00+00:00"});
}

TEST_CASE("a cron expression can name its time zone") {
  for (const auto* const text : {"0 9 * * mon  Europe/Berlin\n", "CRON_TZ=Europe/Berlin 0 9 * * mon"}) {
    CHECK(std::string(split_time_zone(text).expression) == "0 9 * * mon");
    CHECK(std::string(split_time_zone(text).zone) == "Europe/Berlin");
  }
  CHECK(std::string(split_time_zone("@daily UTC").zone) == "UTC");
  for (const auto* const text : {"", "0 9 * * mon", "0 0 9 ? * MON-FRI", "0 9 * * * 2030"})
    CHECK(split_time_zone(text).zone.empty());
}

TEST_CASE("an hourly cron expression gets no extra run when the clocks go forward") {
  CHECK(times_after("17 * * * *", "Europe/Berlin", "2027-03-28 01:00+01:00", 2) ==
        local_times{"2027-03-28 01:17+01:00", "2027-03-28 03:17+02:00"});
}

TEST_CASE("a cron time that the clocks skip runs once, at the end of the gap") {
  CHECK(times_after("15,30 2 * * *", "Europe/Berlin", "2027-03-27 12:00+01:00", 2) ==
        local_times{"2027-03-28 03:00+02:00", "2027-03-29 02:15+02:00"});
  CHECK(times_after("0 * * * *", "America/New_York", "2027-03-14 00:30-05:00", 3) ==
        local_times{"2027-03-14 01:00-05:00", "2027-03-14 03:00-04:00", "2027-03-14 04:00-04:00"});
  CHECK(times_after("10,40 2 * * *", "Australia/Lord_Howe", "2027-10-02 12:00+10:30", 3) ==
        local_times{"2027-10-03 02:30+11:00", "2027-10-03 02:40+11:00", "2027-10-04 02:10+11:00"});
}

TEST_CASE("a cron time that the clocks repeat runs once, unless the hour is *") {
  CHECK(times_after("30 2 * * *", "Europe/Berlin", "2027-10-30 12:00+02:00", 2) ==
        local_times{"2027-10-31 02:30+02:00", "2027-11-01 02:30+01:00"});
  CHECK(times_after("30 2 * * *", "Europe/Berlin", "2027-10-31 02:10+01:00", 1) ==
        local_times{"2027-11-01 02:30+01:00"});
  CHECK(times_after("0,30 * * * *", "America/New_York", "2027-11-07 00:45-04:00", 5) ==
        local_times{"2027-11-07 01:00-04:00", "2027-11-07 01:30-04:00", "2027-11-07 01:00-05:00",
                    "2027-11-07 01:30-05:00", "2027-11-07 02:00-05:00"});
  CHECK(times_after("45 1 * * *", "Australia/Lord_Howe", "2027-04-03 12:00+11:00", 2) ==
        local_times{"2027-04-04 01:45+11:00", "2027-04-05 01:45+10:30"});
  CHECK(times_after("15,45 * * * *", "Australia/Lord_Howe", "2027-04-04 01:00+11:00", 4) ==
        local_times{"2027-04-04 01:15+11:00", "2027-04-04 01:45+11:00", "2027-04-04 01:45+10:30",
                    "2027-04-04 02:15+10:30"});
}

} // namespace burrow::schedules
