// Searches that continue from their last result.
#include "cluster/base/random.hpp"
#include "cluster/storage/memory_store.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/seeds.hpp"

namespace burrow::test {
namespace {

struct searched_queue {
  const queue_ref name{"acme", "jobs"};
  memory_store data;
  direct_shard shard{data, options()};

  static replica_options options() {
    replica_options out{shard_id{1}, node_id{77}, false, nullptr};
    out.version_known = queue::version_supported;
    return out;
  }

  static queue::insert_item item(const std::string& colour, const std::string& id = {}) {
    queue::insert_item out;
    out.name = id;
    out.body_hash = hash_of("");
    out.attributes.meta = {{"colour", colour}};
    return out;
  }
  void insert(std::vector<queue::insert_item> items, bool waits_for_claim = false) {
    queue::insert command;
    command.items = std::move(items);
    command.waits_for_claim = waits_for_claim;
    for (std::uint32_t n = 0; n < command.items.size(); ++n) command.items[n].body = n;
    shard.run({name, {}, command}, std::vector<std::string>(command.items.size()));
  }
  void fill(int batches) {
    for (int n = 0; n < batches; ++n) insert(std::vector(100, item("grey")));
  }
  queue::messages_answer list(const queue::list_messages& request) {
    return std::get<queue::messages_answer>(shard.ask({name, request}).first);
  }
  /// As a queue actor does it.
  queue::messages_answer poll(queue::list_messages& request) {
    auto page = list(request);
    request.searched = page.searched.value_or(queue::search_mark{});
    return page;
  }
  static queue::list_messages search_for(const std::string& colour) {
    queue::list_messages out;
    out.match_meta = {{"colour", colour}};
    out.searched.emplace();
    return out;
  }
};

struct random_changes : searched_queue {
  explicit random_changes(std::uint64_t seed)
      : chance(seed) {}

  std::string any_id() { return "m" + std::to_string(chance.below(12)); }

  void configure() {
    queue::configure command;
    auto& rules = command.to.values.rules;
    command.to.named = bit_of(queue::setting::groups) | bit_of(queue::setting::priorities) |
                       bit_of(queue::setting::release_holds_group);
    const auto mode = chance.below(4);
    if (mode == 0) rules.priorities = 3;
    if (mode >= 2) rules.groups = mode == 2 ? queue::group_mode::fifo : queue::group_mode::fair;
    if (mode >= 2) rules.release_holds_group = true;
    shard.run({name, {}, command});
  }
  void put() {
    auto one = item(chance.chance(300) ? "red" : "blue", any_id());
    if (chance.chance(400)) one.hide = duration{chance.between(1, 10) * 200};
    one.attributes.group = "g" + std::to_string(chance.below(3));
    one.attributes.priority = static_cast<std::uint8_t>(chance.below(3));
    insert({one}, chance.chance(500));
  }
  /// Claims one of the named messages, and may report an outcome.
  void work() {
    const auto found = std::get<queue::message_answer>(shard.ask({name, queue::get_message{any_id()}}).first);
    if (!found.item) return;
    queue::take claim;
    claim.only = {found.item->place};
    claim.hide = duration{chance.between(1, 10) * 200};
    const auto taken = std::get<queue::take_reply>(shard.run({name, {}, claim}));
    if (taken.items.empty() || chance.chance(300)) return;
    queue::settle outcome;
    auto& target = outcome.targets.emplace_back();
    target.id = taken.items[0].shown_id();
    target.guard.receipt = taken.items[0].claim;
    target.outcome = chance.chance(500) ? queue::job_outcome::done : queue::job_outcome::release;
    if (target.outcome == queue::job_outcome::release) target.after = duration{chance.below(3) * 1000};
    shard.run({name, {}, outcome});
  }
  void step() {
    const auto kind = chance.below(100);
    if (kind < 30) return put();
    if (kind < 60) return work();
    if (kind < 75) return static_cast<void>(shard.run({name, {}, queue::remove{{{any_id(), {}}}}}));
    if (kind < 98) return shard.pass(duration{chance.below(5) * 200});
    configure();
  }

  random chance;
};

std::vector<queue::list_messages> every_kind_of_search() {
  std::vector<queue::list_messages> out(5, searched_queue::search_for("red"));
  out[1].match_hidden = true;
  out[2].taking = queue::take_action::claim;
  out[3].taking = queue::take_action::remove;
  out[4].lifo = true;
  return out;
}

} // namespace

TEST_CASE_FIXTURE(searched_queue, "resumed search: it examines only what was written since its last result") {
  fill(5);
  auto search = search_for("red");
  CHECK(poll(search).searched);
  search.examine_max = 10; // a whole search would stop there
  insert({item("blue")});
  const auto nothing = poll(search);
  CHECK((nothing.items.empty() && !nothing.more));
  insert({item("blue"), item("red", "wanted"), item("blue")});
  const auto found = poll(search);
  REQUIRE(found.items.size() == 1);
  CHECK(found.items[0].name == "wanted");
  CHECK_FALSE(found.more);
}

TEST_CASE_FIXTURE(searched_queue, "resumed search: after more writes than are kept, it examines everything") {
  fill(1);
  auto search = search_for("red");
  CHECK(poll(search).searched);
  insert({item("red", "early")});
  fill(50);
  CHECK(poll(search).items.size() == 1);
}

TEST_CASE_FIXTURE(searched_queue, "resumed search: a new leader examines everything") {
  fill(1);
  auto search = search_for("red"), other = search_for("green");
  CHECK(poll(search).searched);
  insert({item("red")});
  shard.finish();
  direct_shard restarted(data, options());
  static_cast<void>(restarted.ask({name, other}));
  CHECK(std::get<queue::messages_answer>(restarted.ask({name, search}).first).items.size() == 1);
}

TEST_CASE("resumed search: it finds what a whole search finds") {
  std::size_t resumed_finds = 0;
  for (const auto seed : seeds(60)) {
    CAPTURE(seed);
    random_changes world(seed);
    world.configure();
    world.fill(1);
    auto searches = every_kind_of_search();
    // A search for hidden messages changes what is kept for the others.
    if (seed % 2 == 0) searches.erase(searches.begin() + 1);
    for (int step = 0; step < 200; ++step) {
      world.step();
      // A search that misses a due message is woken by the entry that shows it, so that entry comes first here.
      world.shard.run({world.name, {}, queue::remove{{{"none", {}}}}});
      for (auto& search : searches) {
        if (world.chance.chance(300)) continue;
        auto whole = search;
        whole.searched.reset();
        const bool had_mark = search.searched != queue::search_mark{};
        const auto expected = world.list(whole), got = world.poll(search);
        REQUIRE(got.items == expected.items);
        if (had_mark && !got.items.empty()) ++resumed_finds;
      }
    }
  }
  CHECK(resumed_finds > 0);
}

} // namespace burrow::test
