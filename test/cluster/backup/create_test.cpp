// Incremental backups, damage, pruning, the manifest, and the records in the registry.
#include "cluster/backup/registry.hpp"
#include "cluster/backup/retention.hpp"
#include "cluster/backup/series.hpp"
#include "cluster/storage/keys.hpp"
#include "test/cluster/backup/direct_cluster.hpp"

#include <algorithm>

using namespace burrow;
using namespace std::chrono_literals;
using test::direct_cluster;

namespace {

/// 20 bodies of 100 bytes in one queue, five per object.
struct filled_cluster {
  direct_cluster cluster;
  queue_ref jobs = direct_cluster::queue_on(direct_cluster::source);

  filled_cluster() {
    cluster.options.object_bytes = 500;
    for (char c = 'a'; c < 'a' + 20; ++c) cluster.insert(jobs, std::string(100, c));
  }
  std::vector<std::string> ids() { return backup::backup_ids(cluster.target.list().value()); }
  void check_all_verify() {
    for (const auto& id : ids()) CHECK(cluster.problems_of(backup::load_manifest(cluster.target, id).value()).empty());
  }
};

std::ptrdiff_t shared_objects(const backup::manifest& a, const backup::manifest& b) {
  return std::ranges::count_if(b.shards[1].bodies, [&](const backup::body_object& object) {
    return std::ranges::count(a.shards[1].bodies, object) > 0;
  });
}

} // namespace

TEST_CASE_FIXTURE(filled_cluster, "an incremental backup copies new bodies and those of mostly dead objects") {
  std::uint64_t transferred = 0;
  cluster.on_report = [&](const backup::job_progress& progress) {
    transferred = progress.transferred;
    return result<void>{};
  };
  const auto first = cluster.back_up();
  REQUIRE(first.shards[1].bodies.size() == 4);
  const auto at_first = transferred;
  CHECK(shared_objects(first, cluster.back_up()) == 4);
  CHECK(transferred < at_first - 2000);

  cluster.take(jobs, queue::take_action::remove, 7); // the first object dies, and three of five remain in the second
  cluster.insert(jobs, "new");
  const auto third = cluster.back_up();
  CHECK(shared_objects(first, third) == 3);
  CHECK(third.messages() == 14);
  cluster.take(jobs, queue::take_action::remove, 1);
  CHECK(shared_objects(first, cluster.back_up()) == 2);
  check_all_verify();
}

TEST_CASE_FIXTURE(filled_cluster, "verification names a damaged or missing object and the next backup replaces it") {
  const auto first = cluster.back_up();
  for (const auto& [name, size] : first.objects()) {
    auto& bytes = cluster.target.objects.at(name);
    bytes[size / 2] ^= 1;
    const auto problems = cluster.problems_of(first);
    REQUIRE(problems.size() == 1);
    CHECK(problems[0].find(name) != std::string::npos);
    bytes[size / 2] ^= 1;
  }
  const auto body = backup::body_name(first.cluster, direct_cluster::source, first.shards[1].bodies[1]);
  cluster.target.objects.erase(body);
  CHECK(cluster.problems_of(first).at(0).ends_with("is missing"));
  CHECK(cluster.problems_of(cluster.back_up()).empty());
  cluster.target.objects.at(body)[50] ^= 1;
  cluster.options.full = true;
  CHECK(cluster.problems_of(cluster.back_up()).empty());
}

TEST_CASE_FIXTURE(filled_cluster, "backups check the shared objects in turn and write a damaged one again") {
  const auto first = cluster.back_up();
  const std::string name = first.objects().rbegin()->first; // the body object that is checked last
  cluster.target.objects.at(name)[50] ^= 1;
  backup::shared_check check{{}, 1};
  std::size_t backups = 0;
  for (; check.damaged.empty() && backups < 4; ++backups)
    REQUIRE(backup::create_backup(cluster, cluster.target, cluster.options, &check).ok());
  CHECK(backups > 1);
  CHECK(check.damaged == std::vector{name});
  check_all_verify();
}

TEST_CASE_FIXTURE(filled_cluster, "pruning by age keeps the latest complete backup") {
  const auto oldest = cluster.back_up();
  cluster.pass(10s);
  const auto middle = cluster.back_up();
  const auto latest = cluster.back_up();
  backup::prune_options options{cluster.options.cluster};
  options.expired_before = oldest.created + 5s;
  CHECK(backup::prune(cluster.target, options)->removed == std::vector{oldest.id});
  options.expired_before = latest.created + 1h;
  CHECK(backup::prune(cluster.target, options)->removed == std::vector{middle.id});
}

TEST_CASE_FIXTURE(filled_cluster, "deleting a backup spares the bodies that a running one may share") {
  const auto only = cluster.back_up();
  cluster.target.objects[backup::state_name(backup::make_id(only.created + 1h, only.cluster), {0}, 0)] = "running";
  CHECK_FALSE(backup::delete_backup(cluster.target, only.id).value());
  CHECK(ids().empty());
  CHECK(cluster.target.objects.size() == only.shards[1].bodies.size() + 1);
}

TEST_CASE_FIXTURE(filled_cluster, "a copy that lacks a body is not a backup") {
  auto& data = cluster.store_of(direct_cluster::source);
  write_batch batch;
  batch.erase(family::body, data.scan(family::body, {.from = {}, .to = {}}, read_tier::disk)->items.at(0).first);
  REQUIRE(data.write(batch).ok());
  CHECK(backup::create_backup(cluster, cluster.target, cluster.options).code() == errc::corrupt);
  CHECK(ids().empty());
}

TEST_CASE_FIXTURE(filled_cluster, "every backup verifies wherever a backup or a pruning stops") {
  using fault = backup::memory_target::fault;
  cluster.back_up();
  cluster.take(jobs, queue::take_action::remove, 9);
  const auto before = cluster.target.objects;
  bool finished = false;
  for (int allowed = 0; !finished; ++allowed) {
    REQUIRE(allowed < 100);
    cluster.target.objects = before;
    cluster.target.next_fault = [left = allowed]() mutable {
      --left;
      return left >= 0 ? fault::none : left == -1 ? fault::response_lost : fault::request_lost;
    };
    const auto created = backup::create_backup(cluster, cluster.target, cluster.options);
    finished = created && backup::prune(cluster.target, {cluster.options.cluster, 1});
    cluster.target.next_fault = [] { return fault::none; };
    CHECK_FALSE(ids().empty());
    check_all_verify();
  }
  REQUIRE(ids().size() == 1);
  CHECK(cluster.target.objects.size() == backup::choose_backup(cluster.target, {})->objects().size() + 1);
}

TEST_CASE_FIXTURE(filled_cluster, "pruning counts only complete backups and spares other clusters") {
  const auto own = cluster.options.cluster;
  cluster.options.cluster = {~0ULL, 1};
  const auto foreign = cluster.back_up();
  cluster.options.cluster = own;
  const auto oldest = cluster.back_up();
  const auto complete = cluster.back_up();
  cluster.leaderless = {direct_cluster::source};
  cluster.options.partial = true;
  const auto partial = cluster.back_up();
  cluster.target.objects["notes.txt"] = "kept";
  CHECK(backup::prune(cluster.target, {own, 1})->removed == std::vector{oldest.id});
  CHECK(ids() == std::vector{foreign.id, complete.id, partial.id});
  CHECK(cluster.target.objects.contains("notes.txt"));
  check_all_verify();
  CHECK(backup::choose_backup(cluster.target, {}).code() == errc::config_invalid);
  CHECK(backup::choose_backup(cluster.target, foreign.id).ok());
}

TEST_CASE_FIXTURE(filled_cluster, "pruning removes nothing unless it can read every kept manifest") {
  const auto oldest = cluster.back_up();
  const auto middle = cluster.back_up();
  cluster.back_up();
  cluster.target.objects.at(backup::manifest_name(middle.id)) = "{}";
  const auto before = cluster.target.objects;
  CHECK(backup::prune(cluster.target, {cluster.options.cluster, 2}).code() == errc::corrupt);
  CHECK(cluster.target.objects == before);
  const auto is_own = [&](std::string_view id) { return id != oldest.id; };
  CHECK(backup::prune(cluster.target, {cluster.options.cluster, 1, is_own})->removed == std::vector{middle.id});
  check_all_verify();
}

TEST_CASE("a cluster starts a new series of backups only if it is a copy") {
  const hash128 own{7, 7}, unused{~0ULL, 9};
  const instant backed_up{1'700'000'000'000};
  const auto id = backup::make_id(backed_up, own);
  backup::listing existing{{backup::manifest_name(id), 1}};
  const backup::directory_identity original{1, backed_up - 1h}, copy{2, backed_up + 1h};
  backup::series_evidence evidence{own, {}, backup::sealed_ids{}.with(id), backed_up, {}};
  const auto series_on = [&](const backup::directory_identities& directories) {
    evidence.directories = directories;
    return backup::choose_series(evidence, existing, unused).series;
  };
  const node_id a{1}, b{2}, c{3};
  CHECK(series_on({{a, copy}}) == unused);
  CHECK(series_on({{a, copy}, {b, std::nullopt}}) == own);
  CHECK(series_on({{a, original}, {b, original}}) == own);
  evidence.stored = backup::decode_series_record(backup::encode(backup::choose_series(evidence, existing, unused)));
  CHECK(series_on({{a, copy}, {b, original}}) == own);
  CHECK(series_on({{c, copy}}) == own);
  CHECK(series_on({{a, copy}, {b, copy}, {c, copy}}) == unused);
  existing.emplace(backup::manifest_name(backup::make_id(backed_up + 1s, own)), 1);
  CHECK(series_on({{a, original}}) == unused);

  for (int n = 1; n <= 200; ++n) evidence.sealed = evidence.sealed.with(backup::make_id(backed_up + n * 2s, own));
  CHECK(evidence.sealed.covers(id));
  CHECK_FALSE(evidence.sealed.covers(backup::make_id(backed_up + 301s, own)));
}

TEST_CASE_FIXTURE(filled_cluster, "a manifest survives encoding and no changed digit goes unnoticed") {
  const auto created = cluster.back_up();
  CHECK(backup::make_id({1'700'000'000'999}, {0xABCDEF0123456789, 0}) == "20231114T221320Z-abcdef01");
  auto text = backup::encode(created);
  CHECK(backup::decode_manifest(text)->shards == created.shards);
  for (auto& c : text) {
    if (c < '0' || c > '9') continue;
    c ^= 1;
    CHECK(backup::decode_manifest(text).code() == errc::corrupt);
    c ^= 1;
  }
  for (const auto* other : {"", "{}", "not a backup"}) CHECK(backup::decode_manifest(other).code() == errc::corrupt);
  auto later = created;
  later.shards[0].applied.machine_version = 999;
  CHECK(backup::decode_manifest(backup::encode(later)).code() == errc::config_invalid);
}

TEST_CASE_FIXTURE(filled_cluster, "a new backup is the latest even after one from a clock that was ahead") {
  auto ahead = cluster.back_up();
  ahead.id = backup::make_id(ahead.created + 24h, ahead.cluster);
  cluster.target.objects[backup::manifest_name(ahead.id)] = backup::encode(ahead);
  CHECK(cluster.back_up().id == backup::make_id(ahead.created + 24h + 1s, ahead.cluster));
}

TEST_CASE("a backup lease excludes other nodes until it expires or finishes") {
  const instant now{1'000'000};
  backup::lease held{42, {1}, now, now + backup::lease_length, false, "{}"};
  CHECK(backup::decode_lease(backup::encode(held)) == held);
  CHECK_FALSE(held.may_be_taken({2}, now));
  CHECK(held.may_be_taken({1}, now));
  CHECK(held.may_be_taken({2}, held.until));
  held.finished = true;
  CHECK(held.may_be_taken({2}, now));
  CHECK(backup::decode_lease("").may_be_taken({2}, now));
}

TEST_CASE("a scheduled backup is due after its interval and waits after a failure") {
  const instant now{1'700'000'000'000};
  CHECK(backup::next_backup_time(no_instant, no_instant, 1h, now) <= now);
  CHECK(backup::next_backup_time(now - 10min, now - 9min, 1h, now) == now + 50min);
  CHECK(backup::next_backup_time(now - 2h, now, 1h, now) == now + 5min);
  CHECK(backup::next_backup_time(now + 24h, now + 24h, 1h, now) <= now);
}
