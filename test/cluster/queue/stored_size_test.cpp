// What counts towards the stored bytes of an account besides bodies.
#include "test/cluster/queue/subscriptions/subscriptions_fixture.hpp"

namespace burrow::test {
namespace {

struct stored_size_fixture : subscriptions_fixture {
  void upgrade() { run({{{}, {}, queue::set_version{queue::version_counts_copies}}}); }
  std::uint64_t used() {
    CHECK(check() == "");
    const auto found = state.pairs.find(queue::key::tenant(ref.tenant));
    return found == state.pairs.end() ? 0 : queue::decode_tenant(found->second).value().bytes;
  }
  /// A body of 10 bytes, and 1000 bytes of id and metadata.
  static queue::insert with_metadata(const std::string& name, std::uint64_t quota = 0) {
    auto command = named({name});
    command.items[0].attributes.meta["k"] = std::string(999 - name.size(), 'v');
    command.fallback.tenant_bytes_max = quota;
    return command;
  }
};

} // namespace

TEST_CASE_FIXTURE(stored_size_fixture, "stored size: the metadata of copies count, also while they move") {
  upgrade();
  add(url_subscription(1));
  add(queue_subscription(2, "near", here));
  add(queue_subscription(3, "away", far));
  CHECK(put(with_metadata("a", 3996)).items[0].problem == errc::quota_exceeded);
  CHECK(put(with_metadata("a", 3997)).items[0].problem == errc::ok);
  CHECK(used() == 3997);
  CHECK(stats().bytes == 10);
  rebuild();
  upgrade();
  CHECK(used() == 3997);
  have_left(1);
  run_one<queue::purge_reply>(queue::purge{});
  remove_all("near");
  CHECK(used() == 999);
  submit(erase_command(1));
  CHECK(used() == 0);
}

TEST_CASE_FIXTURE(stored_size_fixture,
                  "stored size: an upgrade changes no usage, and old messages leave as they came") {
  put(with_metadata("a"));
  put(with_metadata("b"));
  upgrade();
  CHECK(used() == 20);
  put(with_metadata("b"));
  CHECK(used() == 1010);
  CHECK(put(with_metadata("b", 1)).items[0].problem == errc::ok);
  take_away(1);
  CHECK(used() == 1000);
  put(named({"b"}));
  CHECK(used() == 10);
}

TEST_CASE_FIXTURE(stored_size_fixture, "stored size: empty messages cannot be stored without limit") {
  upgrade();
  auto batch = items(100);
  for (auto& item : batch.items) item.body_size = 0;
  batch.fallback.tenant_bytes_max = 640;
  put(batch);
  CHECK(stats().visible == 32 + 10);
  CHECK(used() == 640);
}

TEST_CASE_FIXTURE(stored_size_fixture, "stored size: large settings and subscriptions count") {
  upgrade();
  queue::configure settings;
  settings.to.values.properties["p"] = std::string(50'000, 'v');
  settings.fallback.tenant_bytes_max = 40'000;
  CHECK(run_one<queue::settings_reply>(settings).problem == errc::quota_exceeded);
  settings.fallback.tenant_bytes_max = 50'000;
  CHECK(run_one<queue::settings_reply>(settings).problem == errc::ok);
  const auto of_settings = used();
  CHECK(of_settings > 48'000);
  settings.fallback.tenant_bytes_max = 1;
  CHECK(run_one<queue::settings_reply>(settings).problem == errc::ok);
  auto subscription = url_subscription(1);
  subscription.options.value().dialect_options = std::string(11'024 - subscription.options.value().url.size(), 'o');
  subscription.fallback.tenant_bytes_max = 50'000;
  CHECK(submit(subscription).problem == errc::quota_exceeded);
  subscription.fallback.tenant_bytes_max = 60'000;
  add(subscription);
  CHECK(used() == of_settings + 10'000);
  run_one<queue::settings_reply>(queue_deletion());
  CHECK(used() == 0);
}

} // namespace burrow::test
