#include "cluster/queue/types/discard_counts.hpp"

#include "cluster/queue/types/subscription.hpp"

namespace burrow::queue {

std::string describe_discards(const discard_counts& counts) {
  constexpr std::array<std::string_view, discard_reason_names.size()> phrases{
      " expired", " dropped by drop_oldest", " given up by the subscription", " left in a subscription that expired",
      " left in a subscription that was deleted"};
  const std::uint64_t total = counts.total().count;
  std::string text = std::to_string(total) + (total == 1 ? " message (" : " messages (");
  for (std::size_t i = 0; i < phrases.size(); ++i) {
    if (counts.by_reason[i].count == 0) continue;
    if (!text.ends_with('(')) text += ", ";
    text.append(std::to_string(counts.by_reason[i].count)).append(phrases[i]);
  }
  return text + ')';
}

std::string describe_queue(const queue_ref& ref, bool is_delivery_queue) {
  std::string text = ref.tenant + '/' + ref.queue;
  if (!is_delivery_queue) return text;
  const std::string source = source_of(ref).queue;
  return text + " (subscription " + ref.queue.substr(source.size() + 1) + " of " + source + ')';
}

} // namespace burrow::queue
