#include "node/admin/health/part_texts.hpp"

#include "actors/gateway/api/references.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {

std::string part_counts_text(const queue::part_counts& counts) {
  const std::uint64_t ended = std::uint64_t{counts.done} + counts.failed;
  auto text = counts.total ? fmt::format("{} of {} ended", human_count(ended), human_count(*counts.total, "part"))
                           : human_count(ended, "part") + " ended";
  if (counts.failed > 0) text += fmt::format(", {} failed", human_count(counts.failed));
  return text;
}

std::string part_list_command(const queue_ref& holder, const std::string& id, std::string_view state) {
  return fmt::format("burrow queue parts {} {}{}{}", advice_argument(holder.tenant + '/' + holder.queue),
                     state.empty() ? "" : fmt::format("--state {} ", state), id.starts_with('-') ? "-- " : "",
                     advice_argument(one_line(id, 255)));
}

} // namespace burrow
