// What the doctor says of facts that a test node cannot be brought to.
#include "node/admin/doctor/doctor.hpp"

#include "cluster/storage/format.hpp"
#include "cluster/storage/keys.hpp"
#include "node/admin/doctor/recent_counters.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace burrow;

namespace {

doctor_facts healthy() {
  doctor_facts f;
  f.running = true;
  f.now_unix = 1'000'000;
  f.disk_free = 500ULL << 30;
  f.disk_total = 1000ULL << 30;
  f.files_max = 1 << 20;
  f.sync_seconds = {0.001, 0.002, 0.001};
  f.clock_disciplined = true;
  f.format = keys::format_version;
  f.backup_unix = f.now_unix - 3600;
  return f;
}

severity of(const doctor_facts& f, std::string_view check) {
  severity out = severity::ok;
  for (const auto& one : diagnose(f))
    if (one.check == check) out = std::max(out, one.how);
  return out;
}

} // namespace

TEST_CASE("a healthy node has nothing to remark, and every check is there") {
  const auto all = diagnose(healthy());
  CHECK(worst(all) == severity::ok);
  for (const auto* check : {"disk", "sync", "files", "clock", "ports", "store", "shards", "config", "refusals",
                            "backup"})
    CHECK_MESSAGE(std::any_of(all.begin(), all.end(), [&](const auto& f) { return f.check == check; }), check);
}

TEST_CASE("the ports check names every listener that is configured") {
  auto f = healthy();
  const auto listed = [&f] {
    const auto all = diagnose(f);
    return std::ranges::find(all, std::string("ports"), &finding::check)->object;
  };
  const auto always = f.with.http + ", " + f.with.admin;
  CHECK(listed() == always);
  f.with.sqs = "127.0.0.1:9324";
  f.with.zaqar = "127.0.0.1:8888";
  CHECK(listed() == always + ", 127.0.0.1:9324, 127.0.0.1:8888");
}

TEST_CASE("each thing that is wrong is found, and says what to do") {
  const auto wrong = [](std::string_view check, severity how, auto change) {
    auto f = healthy();
    change(f);
    CHECK_MESSAGE(of(f, check) == how, check);
    for (const auto& one : diagnose(f))
      if (one.how != severity::ok) CHECK_MESSAGE(!one.advice.empty(), one.check);
  };
  wrong("disk", severity::warn, [](auto& f) { f.disk_free = 1500ULL << 20; });
  wrong("disk", severity::bad, [](auto& f) { f.disk_free = 900ULL << 20; });
  wrong("disk", severity::bad, [](auto& f) {
    f.disk_free = 40ULL << 30;
    f.table_bytes = 900ULL << 30;
  });
  wrong("sync", severity::warn, [](auto& f) { f.sync_seconds = {0.03, 0.03, 0.03}; });
  wrong("sync", severity::bad, [](auto& f) { f.sync_seconds = {0.3, 0.3, 0.3}; });
  wrong("sync", severity::bad, [](auto& f) { f.sync_seconds.clear(); });
  wrong("sync", severity::warn, [](auto& f) { f.in_memory = true; });
  wrong("files", severity::warn, [](auto& f) { f.files_max = 8192; });
  wrong("files", severity::bad, [](auto& f) { f.files_max = 1024; });
  wrong("clock", severity::warn, [](auto& f) { f.clock_disciplined = false; });
  wrong("clock", severity::warn, [](auto& f) { f.clock_disciplined.reset(); });
  wrong("sync", severity::bad, [](auto& f) { f.disk_hung = true; });
  wrong("clock", severity::warn, [](auto& f) { f.time_ahead_s = 9; });
  wrong("ports", severity::bad, [](auto& f) { f.ports_taken = {"127.0.0.1:1"}; });
  wrong("store", severity::bad, [](auto& f) { f.format = keys::format_latest + 1; });
  wrong("store", severity::bad, [](auto& f) { f.store_problem = "gone"; });
  wrong("store", severity::bad, [](auto& f) { f.restore_unfinished = true; });
  wrong("store", severity::warn, [](auto& f) { f.stalls = 3; });
  wrong("shards", severity::bad, [](auto& f) { f.damaged[7] = "a hole"; });
  wrong("shards", severity::bad, [](auto& f) { f.quarantined[7] = "an entry"; });
  wrong("shards", severity::warn, [](auto& f) { f.unchecked = true; });
  wrong("config", severity::warn, [](auto& f) { f.with.insecure_http = true; });
  wrong("config", severity::warn, [](auto& f) { f.with.accept_loss = "once"; });
  wrong("refusals", severity::warn, [](auto& f) { f.refusals = {{"burrow_refused_total busy", 4}}; });
  wrong("backup", severity::warn, [](auto& f) { f.backup_unix = f.now_unix - 27 * 3600; });
  wrong("backup", severity::warn, [](auto& f) { f.backup_unix.reset(); });
  wrong("certificates", severity::bad, [](auto& f) { f.member = true, f.with.cluster = "10.0.0.1:7700"; });
}

TEST_CASE("the HTTPS certificate is checked on a single node too") {
  constexpr std::int64_t day = 86'400;
  auto f = healthy();
  f.with.tls_certificate = "/etc/http.pem";
  f.https_until_unix = f.now_unix + 5 * day;
  CHECK(of(f, "certificates") == severity::warn);
  f.https_until_unix = f.now_unix + day;
  CHECK(of(f, "certificates") == severity::bad);
  f.https_until_unix = f.now_unix + 30 * day;
  CHECK(of(f, "certificates") == severity::ok);
  f.https_reload_failing = true;
  CHECK(of(f, "certificates") == severity::warn);
}

TEST_CASE("metrics on a public listener are a problem only without authentication") {
  auto f = healthy();
  f.with.http_metrics = true;
  CHECK(of(f, "config") == severity::warn);
  f.with.auth = "keys";
  CHECK(of(f, "config") == severity::ok);
}

TEST_CASE("a counter stops being recent five minutes after it last grew") {
  using namespace std::chrono_literals;
  using values = recent_counters::values;
  recent_counters recent;
  const auto counters_at = [](duration now) { return values{{"busy", now < 70s ? 0 : now < 20min ? 4 : 6}}; };
  std::map<duration, values> seen;
  for (duration now = 5s; now <= 30min; now += 5s) {
    if (recent.is_sample_due(now)) recent.add_sample(now, counters_at(now));
    seen[now] = recent.increases(now, counters_at(now));
  }
  CHECK(seen[60s].empty());
  CHECK(seen[70s] == values{{"busy", 4}});
  CHECK(seen[6min] == values{{"busy", 4}});
  CHECK(seen[7min].empty());
  CHECK(seen[21min] == values{{"busy", 2}});
  CHECK(seen[26min].empty());
}

TEST_CASE("certificates are looked at where there is a cluster") {
  auto f = healthy();
  CHECK(of(f, "certificates") == severity::ok);
  f.member = true;
  CHECK(of(f, "certificates") == severity::ok); // on loopback
  f.with.cluster_certificate = "/etc/a.pem";
  CHECK(of(f, "certificates") == severity::warn); // nobody knows until when
  constexpr std::int64_t day = 86'400;
  for (const auto& [days, how] : {std::pair{-1, severity::bad}, {1, severity::bad}, {13, severity::warn},
                                  {15, severity::ok}}) {
    f.certificate_until_unix = f.now_unix + days * day;
    CHECK_MESSAGE(of(f, "certificates") == how, days);
  }
  f.certificate_reloads_failed = true;
  CHECK(of(f, "certificates") == severity::warn);
  f.certificate_problem = "the key is of another certificate";
  CHECK(of(f, "certificates") == severity::bad);
}

TEST_CASE("a scheduled backup is overdue after twice its interval") {
  auto f = healthy();
  f.with.backup_every = 3600;
  f.backup_unix = f.now_unix - 7200;
  CHECK(of(f, "backup") == severity::ok);
  f.backup_unix = f.now_unix - 7201;
  CHECK(of(f, "backup") == severity::warn);
  f.with.backup_every = std::uint64_t{7} * 86'400;
  f.backup_unix = f.now_unix - std::int64_t{10} * 86'400;
  CHECK(of(f, "backup") == severity::ok);
}
