#include "node/admin/survey/dead_letter_target.hpp"

#include "cluster/queue/types/moves.hpp"
#include "cluster/queue/types/settings.hpp"

namespace burrow {

dead_letter_target dead_letter_target_of(std::string_view source, std::string_view named_by_rule) {
  if (!named_by_rule.empty()) return {std::string(named_by_rule)};
  return {queue::default_dead_letter_queue(source), true};
}

dead_letter_target dead_letter_target_of(std::string_view source, const queue::queue_rules& rules) {
  return dead_letter_target_of(source, rules.dead_letter ? rules.dead_letter->queue : std::string{});
}

std::string default_source_of(std::string_view target) {
  constexpr std::string_view mark = "-dead";
  const auto position = target.rfind(mark);
  if (position == std::string_view::npos) return {};
  std::string source = std::string(target).erase(position, mark.size());
  return queue::default_dead_letter_queue(source) == target ? source : std::string{};
}

} // namespace burrow
