// The map that the machine reads, against a plain map that is changed at once.
#include "cluster/replica/state/state_view.hpp"

#include "cluster/base/random.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/storage/keys.hpp"
#include "cluster/storage/memory_store.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using dice = burrow::random;

namespace {

const std::string prefix = keys::prefix({1}, {});
constexpr overlay::target where{{1}, {}};

struct bench {
  explicit bench(std::uint64_t seed) : chance(seed), store(memory_options{seed, 300, 64, 0, {1, 1}}) {
    // Pairs outside of the shard's prefix must never show.
    write_batch around;
    around.put(family::queue, keys::queue({0}, {}, "z"), "other");
    around.put(family::queue, keys::queue({1}, {1}, "a"), "other");
    REQUIRE(store.write(around).ok());
  }

  std::string any_key() {
    // Of two lines and of the messages, whose first ones are known.
    if (chance.chance(300))
      return queue::key::ready({1}, static_cast<std::uint8_t>(chance.below(2)), {chance.below(8)});
    if (chance.chance(300)) return queue::key::message({1}, {chance.below(8)});
    // Of those that most entries read it is remembered, too, that there is none.
    return std::string(chance.below(2), queue::key::tenant_family) +
           std::string(1, static_cast<char>('a' + chance.below(10))) + std::string(chance.below(2), 'x');
  }

  void change() {
    queue::delta d;
    std::map<std::string, std::optional<std::string>> changes;
    for (auto n = chance.between(1, 4); n > 0; --n) {
      const auto key = any_key();
      changes[key] = chance.chance(500) ? std::optional(std::to_string(chance.below(1000))) : std::nullopt;
    }
    for (const auto& [key, value] : changes) {
      const auto old = model.find(key);
      // Every other deleted key is a sample for empty_ranges.
      const hash128 old_hash{1, chance.below(2)};
      d.changes.push_back({key, value, old == model.end() ? std::nullopt : std::optional(old_hash)});
      if (value) model[key] = *value;
      else model.erase(key);
    }
    above.add({}, std::move(d));
  }
  void write() {
    write_batch batch;
    const auto up_to = above.write_to(batch, where, {});
    if (up_to == 0) return;
    REQUIRE(store.write(batch).ok());
    above.written(up_to, {});
  }

  /// One call of a machine: looks until nothing is missing, loading in between, with changes to the store meanwhile.
  template <class Look>
  auto look(Look what) {
    loaded_set loaded;
    for (int round = 0;; ++round) {
      REQUIRE(round < 100);
      state_view view(store, above, loaded, prefix);
      auto out = what(view);
      const auto wanted = view.take_wanted();
      if (wanted.empty()) return out;
      for (const auto& item : wanted) {
        if (const auto* const key = std::get_if<std::string>(&item.what)) {
          loaded.add(item, store.get(item.where, *key, read_tier::disk).value());
        } else {
          loaded.add(item, store.scan(item.where, std::get<scan_request>(item.what), read_tier::disk).value());
        }
      }
      if (chance.chance(300)) write(); // the overlay keeps what the load may have missed
    }
  }

  /// Messages that one call reads in a row, which has the view read ahead.
  std::string neighbours_differ() {
    const auto from = chance.below(8), to = chance.between(from, 8);
    return look([&](state_view& v) {
      for (auto at = from; at < to; ++at) {
        const auto key = queue::key::message({1}, {at});
        const auto got = v.get(key);
        if (got.what == queue::view::state::not_here) break;
        if (got.value != (model.contains(key) ? model.at(key) : "")) return "message " + std::to_string(at);
      }
      return std::string{};
    });
  }

  /// One get and one scan against the plain map; what differs, or nothing.
  std::string difference() {
    const auto key = any_key();
    const auto got = look([&](state_view& v) { return v.get(key); });
    const auto expected = model.find(key);
    if ((got.what == queue::view::state::found) != (expected != model.end())) return "presence of " + key;
    if (expected != model.end() && got.value != expected->second) return "value of " + key;

    if (auto wrong = neighbours_differ(); !wrong.empty()) return wrong;

    scan_request r;
    r.from = chance.chance(200) ? "\x02" : any_key();
    r.to = chance.chance(200) ? "zzz" : any_key();
    const bool is_open = chance.chance(100);
    r.order = chance.chance(500) ? direction::ascending : direction::descending;
    if (!queue::key::series_of(r.from).empty() && chance.chance(700)) { // as a take does, through the scan cache
      r.to = r.from;
      r.to.back() = static_cast<char>(chance.between(4, 9));
      r.order = direction::ascending;
    }
    r.items_max = chance.between(1, 8);
    auto asked = r;
    if (is_open) {
      asked.to.clear();
      r.to = "zzz";
    }
    const auto page = look([&](state_view& v) { return v.scan(asked); });
    std::vector<std::pair<std::string, std::string>> all;
    if (r.from < r.to) all.assign(model.lower_bound(r.from), model.lower_bound(r.to));
    if (r.order == direction::descending) std::reverse(all.begin(), all.end());
    const bool whole = all.size() <= r.items_max;
    if (!whole) all.resize(r.items_max);
    if (!page.here || page.items != all) return "items from " + r.from + " to " + r.to;
    if (page.complete && !whole) return "complete, and is not"; // it may be modest, never wrong
    if (!page.complete && whole && all.size() < r.items_max) return "not complete, without an end in sight";
    return {};
  }

  dice chance;
  memory_store store;
  overlay above;
  std::map<std::string, std::string> model;
};

} // namespace

TEST_CASE("overlay and store together read like one map") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    bench b(seed);
    for (int step = 0; step < 200; ++step) {
      b.change();
      if (b.chance.chance(300)) b.write();
      if (b.chance.chance(300)) b.above.retire({});
      CHECK(b.difference() == "");
    }
  }
}

TEST_CASE("messages that are read in a row are read ahead, and others are not") {
  const auto message = [](std::uint64_t n) { return queue::key::message({1}, {n}); };
  memory_store store;
  write_batch batch;
  for (std::uint64_t n = 100; n < 1000; ++n) batch.put(family::queue, prefix + message(n), std::to_string(n));
  REQUIRE(store.write(batch).ok());
  const overlay above;
  const loaded_set loaded;
  state_view view(store, above, loaded, prefix);
  const auto read = [&](std::uint64_t n) { REQUIRE(view.get(message(n)).value == std::to_string(n)); };
  for (const std::uint64_t n : {700, 600, 800}) read(n);
  for (const std::uint64_t n : {701, 601, 801}) CHECK_FALSE(above.kept(message(n)));
  std::size_t from_store = 0;
  for (std::uint64_t n = 100; n < 500; ++n) {
    from_store += above.kept(message(n)) ? 0 : 1;
    read(n);
  }
  CHECK(from_store <= 10);
}

TEST_CASE("a delta stays while a read that began before it was written is in use") {
  overlay above;
  queue::delta d;
  d.changes.push_back({"key", "new", {}});
  above.add({}, d);
  write_batch batch;
  const auto number = above.write_to(batch, where, {});
  above.written(number, load_id{7});
  above.retire(load_id{7});
  CHECK(above.map().count("key") == 1);
  above.retire(load_id{8});
  CHECK(above.map().empty());
  CHECK(above.bytes() == 0);
}

TEST_CASE("a delta that erases a pinned body waits, and all behind it") {
  overlay above;
  queue::delta first, second, third;
  first.changes.push_back({"a", "1", {}});
  second.bodies_erased.push_back({{5}, 2, 0, {}});
  third.changes.push_back({"a", "3", {}});
  above.add({{1}, {1}, 1, {}, {}}, first);
  above.add({{2}, {1}, 1, {}, {}}, second);
  above.add({{3}, {1}, 1, {}, {}}, third);
  write_batch batch;
  CHECK(above.write_to(batch, where, {body_key{{5}, 2}}) == 1);
  REQUIRE(batch.operations.size() == 2); // the value of its own moment, though a later delta changes it, and `applied`
  CHECK(batch.operations[0].value == "1");
  CHECK(codec::decode_applied({1}, batch.operations[1].value)->index.value == 1);
  write_batch rest;
  CHECK(above.write_to(rest, where, {}) == 3);
  CHECK(rest.operations.size() == 3);
}

TEST_CASE("of several changes of a key in one batch the last is written") {
  overlay above;
  for (const auto* const value : {"1", "2", "3"}) {
    queue::delta d;
    d.changes.push_back({"a", value, {}});
    above.add({}, d);
  }
  write_batch batch;
  CHECK(above.write_to(batch, where, {}) == 3);
  REQUIRE(batch.operations.size() == 2);
  CHECK(batch.operations[0].value == "3");
}

TEST_CASE("what came and went between two batches is not written") {
  overlay above;
  const auto change = [&](std::string_view key, std::optional<std::string> value, bool was_there) {
    queue::delta d;
    const auto old = was_there ? std::optional(hash_of(key, "1")) : std::nullopt;
    d.changes.push_back({std::string(key), std::move(value), old});
    above.add({}, std::move(d));
  };
  const auto written = [&] {
    write_batch batch;
    static_cast<void>(above.write_to(batch, where, {}));
    std::string keys;
    for (const auto& o : batch.operations) {
      const std::string_view key = std::string_view(o.key).substr(prefix.size());
      if (key != keys::applied_relative) keys += std::string(key) + (o.value.empty() ? "- " : "+ ");
    }
    return keys;
  };
  change("a", "1", false);
  change("b", "1", false);
  change("a", std::nullopt, true);
  CHECK(written() == "b+ ");
  change("b", std::nullopt, true); // the store has it, though it comes again
  change("b", "1", false);
  change("b", std::nullopt, true);
  CHECK(written() == "b- ");
  change("b", "1", false); // erased there by now
  change("b", std::nullopt, true);
  CHECK(written() == "");
}
