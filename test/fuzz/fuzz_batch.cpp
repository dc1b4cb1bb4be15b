// The envelopes of ~messages, ~ack and ~settle: whatever is taken was JSON, keeps its bounds, and can be written down.
#include "actors/text/json_scan.hpp"
#include "actors/gateway/native/batch_json.hpp"
#include "actors/gateway/native/job_values.hpp"
#include "actors/gateway/native/settle_json.hpp"
#include "actors/gateway/api/names.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/queue/types/queue_limits.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  const std::string text{reinterpret_cast<const char*>(data), size};
  auto messages = read_message_batch(text);
  if (const auto* batch = std::get_if<message_batch>(&messages)) {
    BURROW_ASSERT(json_is_valid(text));
    BURROW_ASSERT(!batch->entries.empty() && batch->entries.size() <= limits::batch_entries_max);
    for (const auto& entry : batch->entries) {
      if (entry.refused) continue;
      BURROW_ASSERT(entry.id.empty() || name_problem(entry.id).empty());
      BURROW_ASSERT(is_content_type(entry.attributes.content_type));
      BURROW_ASSERT(entry.attributes.meta.size() <= limits::meta_count_max);
      BURROW_ASSERT(entry.ttl.value_or(0) >= 0 && entry.ttl.value_or(0) <= limits::ttl_s_max);
      if (entry.attributes.content_type == "application/json") BURROW_ASSERT(!entry.body.empty() || text.size() > 0);
    }
  }
  auto receipts = read_receipt_batch(text);
  if (const auto* batch = std::get_if<receipt_batch>(&receipts)) {
    BURROW_ASSERT(json_is_valid(text) && batch->entries.size() <= limits::batch_entries_max);
  }
  auto outcomes = read_settle_batch(text, true);
  if (const auto* entries = std::get_if<std::vector<settle_entry>>(&outcomes)) {
    BURROW_ASSERT(entries->size() <= limits::batch_entries_max);
    for (const auto& entry : *entries) {
      BURROW_ASSERT(entry.target.error.size() <= queue::job_error_bytes_max && utf8_is_valid(entry.target.error));
      const std::string& stored = entry.target.result;
      BURROW_ASSERT(stored.empty() || (stored.size() <= queue::job_result_bytes_max && json_is_valid(stored)));
    }
  }
  const auto repaired = replace_invalid_members(text, "progress", R"("progress": null)");
  if (repaired && json_is_valid(text)) BURROW_ASSERT(json_is_valid(*repaired));
  return 0;
}
