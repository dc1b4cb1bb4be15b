// Lists, history and audit lines as an operator sees them: functions of what was surveyed.
#include "node/admin/common/audit_lines.hpp"
#include "node/admin/messages/message_views.hpp"
#include "node/admin/queues/queue_lists.hpp"
#include "node/admin/survey/survey.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace burrow;

namespace {

constexpr instant survey_time{1'900'000'000'000};

surveyed_queue queue_of(const std::string& account, const std::string& name, std::uint64_t visible, duration age = {}) {
  surveyed_queue out;
  out.account = account;
  out.stats.summary.name = name;
  out.stats.summary.visible = visible;
  out.has_details = true;
  out.stats.summary.oldest_visible_since = visible > 0 ? survey_time - age : no_instant;
  return out;
}

survey survey_of(queue_list all) {
  survey out;
  out.at = survey_time;
  out.complete = true;
  std::ranges::sort(all, {}, &surveyed_queue::ref);
  mark_dead_letter_queues(all);
  out.queues = std::make_shared<queue_list>(std::move(all));
  return out;
}

std::vector<std::string> names_in(const nlohmann::ordered_json& page) {
  std::vector<std::string> out;
  for (const auto& q : page["queues"]) out.push_back(q["queue"]);
  return out;
}

using queue_names = std::vector<std::string>;

} // namespace

TEST_CASE("queues are found by what is wrong with them") {
  using namespace std::chrono_literals;
  auto stuck = queue_of("shop", "stuck", 9, 12min), busy = queue_of("shop", "busy", 5, 2s),
       fresh = queue_of("shop", "fresh", 3, 5s);
  busy.stats.last_minute.inserted = 600;
  busy.stats.last_minute.claimed = busy.stats.last_minute.deleted = 300;
  auto off = queue_of("shop", "off", 4, 2min), source = queue_of("bank", "audit", 0);
  off.settings.take_paused = true;
  source.settings.dead_letters = "audit-dead";
  const auto all = survey_of({stuck, busy, fresh, off, source, queue_of("bank", "audit-dead", 2, 1min)});
  const auto where = [&](std::string condition) {
    queue_choice what;
    what.where = std::move(condition);
    return names_in(page_of(all, what));
  };
  CHECK(where("growing") == queue_names{"busy"});
  CHECK(where("old") == queue_names{"stuck"});
  CHECK(where("idle") == queue_names{"stuck"}); // not paused, nor for dead letters, and not since a moment ago
  CHECK(where("dead") == queue_names{"audit"});
  CHECK(where("paused") == queue_names{"off"});
  const auto page = page_of(all, {});
  CHECK(page["counts"] ==
        nlohmann::ordered_json::parse(R"({"all": 6, "growing": 1, "old": 1, "idle": 1, "dead": 1, "paused": 1,
                                          "discarded": 0, "expiring": 0, "failing": 0, "problem": 4})"));
  CHECK(page["sum"]["visible"] == 23);
  CHECK(page["sum"]["oldest_visible_age"] == 720);
  CHECK(page["sum"]["per_second"]["insert"] == 10.0);
  CHECK(page["queues"][0]["dead"] == 2);
  CHECK(page["queues"][1]["dead"].is_null());
}

TEST_CASE("figures sort down and queue_names up unless asked otherwise, and pages follow each other without a gap") {
  queue_list all;
  for (int i = 0; i < 250; ++i)
    all.push_back(queue_of("a", fmt::format("q{:03}", i), static_cast<std::uint64_t>(i % 50)));
  const auto seen = survey_of(std::move(all));
  queue_choice what;
  what.sort = "visible";
  CHECK(names_in(page_of(seen, what)).front() == "q049");
  what.down = false;
  CHECK(names_in(page_of(seen, what)).front() == "q000");
  what = {};
  what.text = "a/q1";
  queue_names found;
  for (bool more = true; more;) {
    const auto page = page_of(seen, what);
    CHECK(page["total"] == 100);
    for (auto& name : names_in(page)) found.push_back(name);
    more = page["next"].is_string();
    if (more) what.after = std::stoul(page["next"].get<std::string>());
    what.limit = 33;
  }
  CHECK(found.size() == 100);
  CHECK(std::ranges::is_sorted(found));
  what.after = 5000;
  CHECK(page_of(seen, what)["queues"].empty());
}

TEST_CASE("a history has a gap where nobody looked, and its points keep their places") {
  using namespace std::chrono_literals;
  queue_history history;
  auto one = survey_of({queue_of("a", "q", 7)});
  one.at = survey_time - 600s;
  history.add(one);
  one = survey_of({queue_of("a", "q", 9)});
  history.add(one);
  const auto page = history.page(std::nullopt, 900s, survey_time);
  REQUIRE(page.points.size() == 180);
  CHECK(page.step == 5s);
  CHECK(page.points.back().value()[0] == 9);
  CHECK_FALSE(page.points.front());
  std::size_t known = 0;
  for (const auto& p : page.points) known += p ? 1 : 0;
  CHECK(known > 10); // a point is good for a minute: rates are means of one
  CHECK(known < 25);
  CHECK(history.page(std::nullopt, 86'400s, survey_time).points.size() == 1440);
}

TEST_CASE("the history of a queue begins when somebody asks for it, and queue_names alone do not fill the memory") {
  queue_history history;
  for (int i = 0; i < 2000; ++i)
    static_cast<void>(
        history.page(queue_ref{"a", fmt::format("q{}", i)}, duration{900'000}, survey_time + duration{i}));
  const auto seen = survey_of({queue_of("a", "q1999", 3), queue_of("a", "q0", 4)});
  history.add(seen);
  const auto last = [&](const char* name) {
    return history.page(queue_ref{"a", name}, duration{900'000}, survey_time).points.back();
  };
  CHECK(last("q1999").value()[0] == 3);
  CHECK_FALSE(last("q0"));
}

TEST_CASE("whoever looks at hundreds of queues pushes out no chart of another account or of a busy queue") {
  queue_history history;
  auto busy = queue_of("shop", "busy", 3);
  busy.stats.last_minute.inserted = 9;
  const auto seen = survey_of({busy, queue_of("shop", "orders", 4), queue_of("greedy", "q0", 5)});
  const auto last = [&](const queue_ref& which, std::int64_t later) {
    return history.page(which, duration{900'000}, survey_time + duration{later}).points.back();
  };
  static_cast<void>(last({"shop", "orders"}, 0));
  history.add(seen);
  for (int i = 0; i < 900; ++i) static_cast<void>(last({"greedy", fmt::format("q{}", i)}, i));
  CHECK(last({"shop", "orders"}, 900).value()[0] == 4);
  CHECK(last({"shop", "busy"}, 900).value()[0] == 3);
  CHECK_FALSE(last({"greedy", "q0"}, 900));
}

TEST_CASE("people of an account see a survey of their queues, and no count that others are in") {
  using namespace std::chrono_literals;
  auto mail = queue_of("shop", "mail", 3, 1s), bills = queue_of("shop", "bills", 1, 1s);
  mail.settings.dead_letters = "mail-dead";
  bills.settings.dead_letters = "lost";
  const auto all = survey_of({queue_of("bank", "mail", 50), mail, queue_of("shop", "mail-dead", 7), bills,
                              queue_of("shop", "lost", 9), queue_of("shopping", "mail", 90)});
  const auto owner = page_of(part_of(all, {"shop", {}}), {});
  CHECK(names_in(owner) == queue_names{"bills", "lost", "mail", "mail-dead"});
  CHECK(owner["sum"]["visible"] == 20);
  CHECK(owner["counts"]["dead"] == 2);
  const auto some = page_of(part_of(all, {"shop", {"mail*", "bills"}}), {});
  CHECK(names_in(some) == queue_names{"bills", "mail", "mail-dead"});
  CHECK(some["counts"]["dead"] == 1);
  CHECK(some["queues"][0]["dead_letter_queue"].is_null()); // it lies where this key may not look
  CHECK(some["queues"][1]["dead"] == 7);
  CHECK(names_in(page_of(part_of(all, {"", {}}), {})).empty());
}

TEST_CASE("a queue whose messages wait behind their groups misses no taker") {
  using namespace std::chrono_literals;
  auto one = queue_of("shop", "steps", 5, 12min);
  const auto is_idle = [&] { return is_in("idle", survey_of({one}), one); };
  CHECK(is_idle());
  one.stats.summary.blocked = 5;
  CHECK_FALSE(is_idle());
}

TEST_CASE("a queue whose rate is used up is not idle") {
  using namespace std::chrono_literals;
  auto one = queue_of("shop", "hourly", 5, 12min);
  one.stats.summary.rate_due = survey_time + 1s;
  CHECK_FALSE(is_in("idle", survey_of({one}), one));
  one.stats.summary.rate_due = survey_time;
  CHECK(is_in("idle", survey_of({one}), one));
}

TEST_CASE("a preview is text where the body is, also when a character was cut in two") {
  nlohmann::ordered_json out;
  put_preview(out, std::string(255, 'x') + "\xC3\xA4" + "rest");
  CHECK(out["preview"] == std::string(255, 'x'));
  CHECK_FALSE(out.contains("preview_encoding"));
  put_preview(out, std::string_view{"\xFF\x00\x01", 3});
  CHECK(out["preview"] == "/wAB");
  CHECK(out["preview_encoding"] == "base64");
}

TEST_CASE("audit lines come newest first, and what is no line is left out") {
  const std::string text = R"--(alf a line"}
{"time": "2030-01-01T00:00:00Z", "event": "backup-create", "who": "10.0.0.1", "outcome": "begins", "directory": "/b"}
not JSON
{"time": "2030-01-02T00:00:00Z", "event": "request", "who": "anna (BK1)", "outcome": "200", "path": "/v1.0/shop/ORDERS"}
)--";
  const auto all = audit_entries(text, {});
  REQUIRE(all.size() == 2);
  CHECK(all[0]["event"] == "request");
  CHECK(all[1]["facts"]["directory"] == "/b");
  CHECK(audit_entries(text, {{}, "shop/orders", 10}).size() == 1);
  CHECK(audit_entries(text, {"2030-01-01T12:00:00Z", {}, 10}).size() == 1);
  CHECK(audit_entries(text, {{}, {}, 1}).size() == 1);
  CHECK(audit_entries({}, {}).empty());
}

TEST_CASE("only the healthy queues of a framework are folded") {
  queue_list all;
  for (const char* const name : {"celery.results", "eu-celery.control", "celery.broadcast.news", "celery.chords",
                                 "celery.events", "archive", "celery"}) {
    all.push_back(queue_of("shop", name, 5, std::chrono::hours(1)));
    all.back().settings.is_unattended = true;
  }
  all[3].settings.max_messages = 5;
  all[4].settings.is_unattended = false;
  const auto seen = survey_of(all);
  queue_choice what;
  CHECK(page_of(seen, what)["total"] == 7);
  what.folds_framework_queues = true;
  const auto page = page_of(seen, what);
  CHECK(names_in(page) == queue_names{"archive", "celery", "celery.chords", "celery.events"});
  CHECK(page["folded"] == 3);
  CHECK(page["counts"]["old"] == 4);
  CHECK(page["sum"]["visible"] == 20);
}
