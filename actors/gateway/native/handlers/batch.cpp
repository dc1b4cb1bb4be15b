#include "actors/gateway/native/handlers/batch.hpp"

#include <algorithm>

namespace burrow::native {

void write_entry_result(json_writer& json, const entry_result& entry) {
  json.begin_object();
  if (!entry.id.empty()) json.member("id", entry.id);
  if (entry.failure) {
    const problem_facts& facts = facts_of(entry.failure->type);
    json.member("status", facts.status);
    json.begin_object("problem");
    write_problem_type(json, facts);
    if (!entry.failure->detail.empty()) json.member("detail", entry.failure->detail);
    json.end_object();
  } else {
    json.member("status", entry.status);
    if (entry.settled != nullptr) write_settled_state(json, *entry.settled);
  }
  json.end_object();
}

json_writer begin_batch_json(const std::vector<entry_result>& results) {
  json_writer json;
  json.reserve(64 * (results.size() + 1));
  json.begin_object();
  json.member("failed", std::ranges::count_if(results, [](const auto& entry) { return entry.failure.has_value(); }));
  json.begin_array("results");
  for (const auto& entry : results) write_entry_result(json, entry);
  json.end_array();
  return json;
}

} // namespace burrow::native
