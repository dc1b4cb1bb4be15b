// ~redrive: whatever is taken was JSON, keeps its bounds, and names only what can be named.
#include "actors/text/base64.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/native/redrive_json.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"
#include "node/admin/messages/error_summary.hpp"
#include "node/admin/messages/job_arguments.hpp"
#include "node/admin/messages/selection_hints.hpp"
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

/// A redrive also selects by arguments. What is shown of them is limited, and is still text.
void check_as_job(const std::string& body, const std::string& criterion) {
  using namespace burrow;
  constexpr std::size_t paths_max = 16;
  const job_document document(body);
  const auto summary = document.argument_summary("id", "kind").value_or("");
  BURROW_ASSERT(summary.size() <= argument_summary_bytes_max && utf8_is_valid(summary));
  std::set<std::string> paths;
  document.collect_paths(paths, paths_max);
  BURROW_ASSERT(paths.size() <= paths_max);
  for (const auto& path : paths) {
    BURROW_ASSERT(!document.has_value(path, criterion) || document.has_path(path));
    BURROW_ASSERT(!document.has_path(path) || document.can_read(path));
  }
  const auto name = document.task_name();
  BURROW_ASSERT(name.empty() || document.has_value(task_name_path, name));
  const message_criteria criteria{.arguments = {{criterion, criterion}}};
  selection_hints hints(criteria);
  hints.examine({}, body);
  for (const auto& hint : hints.to_json())
    BURROW_ASSERT(hint.at("text").get<std::string>().empty() == criteria.matches({}, {}, body));
}

/// Mutations rarely produce an envelope, or a wrapper in it.
std::string celery_body_with(const std::string& value) {
  std::string call;
  burrow::base64_append(call, "[[" + value + R"(], {"a": [{"__type__": "uuid", "__value__": )" + value + "}]}]");
  return R"({"body": ")" + call + R"(", "headers": {"task": "a"}, "properties": {"delivery_info": {}}})";
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  const std::string text{reinterpret_cast<const char*>(data), size};
  check_as_message(text);
  for (const auto& body : {text, celery_body_with(text)}) check_as_job(body, text.substr(0, 64));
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
