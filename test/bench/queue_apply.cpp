// Cost of the queue machine alone, over a map in memory: nanoseconds a message for inserts, takes and
// acknowledgements. The map's reads are in it (a look-up among millions of keys), its writes are not.
// usage: bench_queue_apply [messages] [rules | priorities]   the queue has settings; the second: messages of ten levels
#include "cluster/queue/types/version.hpp"
#include "test/bench/queue_machine.hpp"

#include <cstdlib>

using namespace burrow;
using namespace burrow::bench;
using namespace burrow::queue;

namespace {

configure rules(bool priorities) {
  configure what;
  auto& r = what.to.values.rules;
  r.default_ttl_s = 345'600;
  r.max_ttl_s = 1'000'000;
  r.max_body = 4096;
  r.max_messages = r.max_claimed = 100'000'000;
  r.max_bytes = std::uint64_t{1} << 40;
  r.overflow = overflow_rule::drop_oldest;
  r.require_receipt = true;
  r.priorities = priorities ? 10 : 1;
  what.to.named = bit_of(setting::zone) - 1;
  return what;
}

bool levels = false; ///< messages have priorities, in turn

insert one(std::string name, std::size_t count) {
  insert i;
  i.fallback.ttl = std::chrono::hours(96);
  i.fallback.tenant_bytes_max = std::uint64_t{1} << 40;
  for (std::size_t n = 0; n < count; ++n) {
    auto& item = i.items.emplace_back();
    item.name = name.empty() ? name : name + std::to_string(n);
    item.body = static_cast<std::uint32_t>(n);
    item.body_size = 1024;
    static std::uint8_t turn = 0;
    if (levels) item.attributes.priority = turn++ % 10;
  }
  return i;
}

template <class Work>
void measure(machine& m, const char* what, std::size_t messages, Work work) {
  m.spent = 0;
  m.state.gets = m.state.scans = 0;
  work();
  const auto each = [&](auto x) { return static_cast<double>(x) / static_cast<double>(messages); };
  std::printf("%-40s %6.0f ns, %.2f gets, %.2f scans a message\n", what, each(m.spent), each(m.state.gets),
              each(m.state.scans));
}

} // namespace

int main(int argc, char** argv) {
  const std::size_t count = argc > 1 ? static_cast<std::size_t>(std::atoll(argv[1])) : 100'000;
  machine m;
  m.run({{{}, {}, set_version{version_supported}}});
  const std::string with = argc > 2 ? argv[2] : "";
  levels = with == "priorities";
  if (!with.empty()) m.run({of(rules(levels))});
  measure(m, "insert, named, one an entry", count, [&] {
    for (std::size_t n = 0; n < count; ++n) m.run({of(one("message-" + std::to_string(n) + "-", 1))});
  });
  measure(m, "insert, nameless, one an entry", count, [&] {
    for (std::size_t n = 0; n < count; ++n) m.run({of(one({}, 1))});
  });
  measure(m, "insert, nameless, 64 commands an entry", count, [&] {
    for (std::size_t n = 0; n < count; n += 64) m.run(std::vector<command>(64, of(one({}, 1))));
  });
  measure(m, "insert, nameless, batches of 10", count, [&] {
    for (std::size_t n = 0; n < count; n += 10) m.run({of(one({}, 10))});
  });
  std::vector<std::vector<target>> taken;
  measure(m, "take 10", 2 * count, [&] {
    for (std::size_t n = 0; n < 2 * count; n += 10) taken.push_back(m.claim());
  });
  measure(m, "acknowledge 10", 2 * count, [&] {
    for (auto& targets : taken) m.run({of(burrow::queue::remove{std::move(targets)})});
  });
  measure(m, "take 1 by DELETE", count, [&] {
    for (std::size_t n = 0; n < count; ++n) {
      take t;
      t.action = take_action::remove;
      m.run({of(t)});
    }
  });
  return 0;
}
