// The bounded JSON reader: what it returns is within the limits and can be copied and printed, and it refuses no valid
// text that is well within them.
#include "actors/text/json_document.hpp"
#include "cluster/base/assert.hpp"

#include <algorithm>

namespace {

using json = nlohmann::ordered_json;

/// Small, so that short inputs reach every limit.
constexpr burrow::json_limits small{.bytes = 512, .values = 24, .fields = 6, .levels = 5};

/// Measures a text with nlohmann's own parser, which does not recurse. Repeated fields count each time.
burrow::json_limits measure(std::string_view text, bool& valid) {
  burrow::json_limits out{.bytes = text.size(), .values = 0, .fields = 0, .levels = 0};
  std::vector<std::size_t> fields;
  const auto note = [&](int, json::parse_event_t event, json&) {
    using kind = json::parse_event_t;
    const bool opens = event == kind::object_start || event == kind::array_start;
    if (opens) fields.push_back(0);
    if (event == kind::object_end || event == kind::array_end) fields.pop_back();
    if (event == kind::key) out.fields = std::max(out.fields, ++fields.back());
    if (opens || event == kind::value) ++out.values;
    out.levels = std::max(out.levels, fields.size());
    return true;
  };
  valid = !json::parse(text, note, false).is_discarded();
  return out;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto request = burrow::parse_json(text, burrow::json_request_limits); !request.is_discarded())
    BURROW_ASSERT(!burrow::parse_json(json(request).dump()).is_discarded());

  const bool accepted = !burrow::parse_json(text, small).is_discarded();
  if (size > small.bytes) {
    BURROW_ASSERT(!accepted);
    return 0;
  }
  bool valid = false;
  const auto shape = measure(text, valid);
  const bool fits = valid && shape.levels <= small.levels && shape.fields <= small.fields;
  // The reader does not count the outermost value, and counts one value in an empty array or object.
  if (accepted) BURROW_ASSERT(fits && shape.values <= small.values + 1);
  // nlohmann stops at a NUL byte; the limits also apply to what follows it.
  if (fits && 2 * shape.values <= small.values && text.find('\0') == text.npos) BURROW_ASSERT(accepted);
  return 0;
}
