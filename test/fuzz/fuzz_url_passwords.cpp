// Any text as an error or a list of endpoints. Masking changes only text with credentials, and no text before a URL
// exposes its password.
#include "cluster/base/assert.hpp"
#include "node/base/url_passwords.hpp"

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  for (const auto mask : {mask_url_passwords, mask_endpoint_passwords}) {
    BURROW_ASSERT(mask(text) == text || text.find('@') != std::string_view::npos);
    BURROW_ASSERT(mask(std::string(text) + " https://user:secret@host").ends_with("://user:****@host"));
  }
  return 0;
}
