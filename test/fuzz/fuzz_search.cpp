// What a search and the error groups read: decoded forms only shrink, and a shown pattern is still text.
#include "actors/text/json_scan.hpp"
#include "cluster/base/assert.hpp"
#include "node/admin/messages/error_summary.hpp"
#include "node/admin/messages/text_layers.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  const std::string text{reinterpret_cast<const char*>(data), size};
  std::size_t previous_size = size + 1;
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
  return 0;
}
