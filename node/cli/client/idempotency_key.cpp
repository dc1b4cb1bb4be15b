#include "node/cli/client/idempotency_key.hpp"

#include "node/base/files/data_directory.hpp"

#include <fmt/format.h>

#include <chrono>

namespace burrow {

std::string new_idempotency_key() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  auto key = fmt::format("{:012x}", std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
  for (const char byte : random_bytes(10)) key += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return key;
}

} // namespace burrow
