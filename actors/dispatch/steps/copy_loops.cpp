// Refuses a subscription or a dead-letter rule that would let a subscription copy its own copies forever. Two changes
// at the same time can still form a loop; the machine ends that after queue::copy_hops_max copies.
#include "actors/dispatch/steps/steps.hpp"

#include <algorithm>

namespace burrow::dispatch_steps {
namespace {

constexpr std::size_t searched_queues_max = 128;

/// Breadth first.
struct loop_search {
  struct reached_queue {
    std::string name;
    std::size_t from = 0, depth = 0;
  };
  tenant_id tenant;
  std::vector<reached_queue> found; ///< the first is the queue that is being changed
  std::function<step()> then;

  /// Adds a queue to which found[from] leads.
  std::optional<error> add(std::size_t from, const std::string& name) {
    if (name == found.front().name) {
      std::string path = name;
      for (std::size_t at = from; at != 0; at = found[at].from) path.insert(0, found[at].name + " -> ");
      return error{errc::dead_letter_loop, "Copies and dead letters would form a loop: " + name + " -> " + path + "."};
    }
    if (name.empty() || std::ranges::count(found, name, &reached_queue::name) > 0) return std::nullopt;
    const std::size_t depth = found[from].depth + 1;
    if (found.size() > searched_queues_max || depth > queue::copy_hops_max)
      return error{errc::dead_letter_loop, "Copies and dead letters would pass through too many queues."};
    found.push_back({name, from, depth});
    return std::nullopt;
  }
};

step search_from(const std::shared_ptr<loop_search>& search, std::size_t index) {
  if (index == search->found.size()) return search->then();
  const queue_ref current{search->tenant, search->found[index].name};
  const auto follow_subscriptions = [search, index](operation_result& outcome) -> step {
    const auto* const subscriptions = std::get_if<queue::subscriptions_answer>(&outcome.what);
    if (subscriptions == nullptr) return std::move(outcome);
    for (const auto& one : subscriptions->items) {
      if (!one.record.options.controls.copies_arrivals) continue;
      if (auto why = search->add(index, receiving_queue(one.record.options))) return std::move(*why);
    }
    return search_from(search, index + 1);
  };
  return with_settings_of(current, [=](const queue::settings_answer& found) -> step {
    const auto& rule = found.value.rules.dead_letter;
    if (auto why = rule ? search->add(index, rule->queue) : std::nullopt) return std::move(*why);
    if (found.layout.is_partitioned()) return search_from(search, index + 1); // it has no subscriptions
    return perform(current, queue::list_subscriptions{}, follow_subscriptions);
  });
}

} // namespace

step check_copy_loops(const queue_ref& source, const std::string& first, std::function<step()> then) {
  const auto search = std::make_shared<loop_search>(loop_search{source.tenant, {{source.queue}}, std::move(then)});
  if (auto why = search->add(0, first)) return std::move(*why);
  return search_from(search, 1);
}

} // namespace burrow::dispatch_steps
