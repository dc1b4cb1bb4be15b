// SHA-256 of a large body in slices. Without the SHA extensions 1 MiB takes 3 ms, which other connections would wait.
#pragma once

#include "actors/text/hex.hpp"
#include "cluster/base/assert.hpp"

#include <openssl/evp.h>

#include <array>
#include <memory>
#include <string>
#include <string_view>

namespace burrow::sqs {

class body_hasher {
 public:
  static constexpr std::size_t slice_bytes = std::size_t{32} << 10U;

  /// Takes the next slice of `body`. With the last one the hash, in hexadecimal digits; empty before.
  [[nodiscard]] std::string next(std::string_view body) {
    if (!context_) {
      context_.reset(EVP_MD_CTX_new());
      BURROW_ASSERT(context_ && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1);
    }
    const auto slice = body.substr(done_, slice_bytes);
    BURROW_ASSERT(EVP_DigestUpdate(context_.get(), slice.data(), slice.size()) == 1);
    done_ += slice.size();
    if (done_ < body.size()) return {};
    std::array<unsigned char, 32> sum{};
    BURROW_ASSERT(EVP_DigestFinal_ex(context_.get(), sum.data(), nullptr) == 1);
    std::string digits;
    append_hex(digits, sum);
    return digits;
  }

 private:
  std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context_{nullptr, EVP_MD_CTX_free};
  std::size_t done_ = 0;
};

} // namespace burrow::sqs
