// HMAC-SHA256 (RFC 2104) for many short texts under one key: each message that is taken has three.
#pragma once

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <string_view>

namespace burrow {

// OpenSSL 3 deprecates SHA256_* for EVP_MAC, which allocates, copies and wipes contexts for each text. A SHA256_CTX is
// copied on the stack.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

class hmac_sha256 {
 public:
  using sum = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

  explicit hmac_sha256(std::string_view key) {
    block padded{};
    if (key.size() > padded.size())
      SHA256(reinterpret_cast<const unsigned char*>(key.data()), key.size(), padded.data());
    else
      std::ranges::copy(key, padded.begin());
    begin(inner_, padded, 0x36);
    begin(outer_, padded, 0x5C);
  }

  [[nodiscard]] sum of(std::string_view text) const {
    const sum inner = end(inner_, text.data(), text.size());
    return end(outer_, inner.data(), inner.size());
  }

 private:
  using block = std::array<unsigned char, 64>;

  static void begin(SHA256_CTX& state, block key, unsigned char pad) {
    for (auto& byte : key) byte ^= pad;
    SHA256_Init(&state);
    SHA256_Update(&state, key.data(), key.size());
  }
  static sum end(SHA256_CTX state, const void* bytes, std::size_t size) {
    sum out{};
    SHA256_Update(&state, bytes, size);
    SHA256_Final(out.data(), &state);
    return out;
  }

  SHA256_CTX inner_{}, outer_{}; ///< after the key's block
};

#pragma GCC diagnostic pop

} // namespace burrow
