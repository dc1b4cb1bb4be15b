// ~redrive: whatever is taken was JSON, keeps its bounds, and names only what can be named.
#include "actors/text/json_scan.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/native/redrive_json.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"
#include "node/admin/messages/error_summary.hpp"
#include "node/admin/messages/text_layers.hpp"

#include <set>

namespace {

/// A redrive selects by body and by error. Decoded forms only shrink, and a shown pattern is still text.
void check_as_message(const std::string& text) {
  using namespace burrow;
  std::size_t previous_size = text.size() + 1;
  int layers = 0;
  const bool matches = any_text_layer(text, [&](std::string_view layer) {
    BURROW_ASSERT(layer.size() < previous_size);
    previous_size = layer.size();
    ++layers;
    return false;
  });
  BURROW_ASSERT(!matches && layers <= 1 + 2 * text_layer_depth);
  BURROW_ASSERT(error_pattern(text).empty() == text.empty());
  BURROW_ASSERT(!utf8_is_valid(error_summary(text)) || utf8_is_valid(shown_error_pattern(text)));
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  const std::string text{reinterpret_cast<const char*>(data), size};
  check_as_message(text);
  std::shared_ptr<partial_redrive> part;
  auto read = read_redrive(text, part);
  if (const auto* p = std::get_if<problem>(&read)) {
    const auto type = p->type;
    BURROW_ASSERT(type == problem_type::invalid_json || json_is_valid(text));
    return 0;
  }
  const auto& what = std::get<queue::redrive>(read);
  BURROW_ASSERT(json_is_valid(text));
  BURROW_ASSERT(!what.to || name_problem(*what.to).empty());
  BURROW_ASSERT(what.ids.size() <= limits::redrive_ids_max);
  for (const auto& id : what.ids) BURROW_ASSERT(name_problem(queue::chosen_id(id).id).empty());
  BURROW_ASSERT(std::set<std::string>(what.ids.begin(), what.ids.end()).size() == what.ids.size());
  BURROW_ASSERT(what.max_per_second >= 1 && what.max_per_second <= limits::redrive_rate_max);
  BURROW_ASSERT(!part || part->filter.from.empty() || (name_problem(part->filter.from).empty() && what.ids.empty()));
  const auto task = queue::parse_task(text);
  BURROW_ASSERT(!task || queue::text_of(*task) == text);
  return 0;
}
