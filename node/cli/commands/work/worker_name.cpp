#include "node/cli/commands/work/worker_name.hpp"

#include "node/base/files/data_directory.hpp"

#include <fmt/format.h>
#include <openssl/sha.h>

#include <unistd.h>

#include <algorithm>
#include <array>

namespace burrow::work {
namespace {

constexpr std::size_t name_bytes_max = 64;
/// Fits beside any process id, so that HOST:* covers all workers of a host.
constexpr std::size_t host_bytes_max = 48;
/// The names of a deployment's pods differ at the end.
constexpr std::size_t name_tail_bytes = 16;

/// Replaces each run of other bytes than printable ASCII, and a blank at either end.
std::string printable_name(std::string_view text) {
  const auto is_printable = [](char byte) { return byte >= ' ' && byte <= '~'; };
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool is_outer_blank = text[at] == ' ' && (at == 0 || at + 1 == text.size());
    if (is_printable(text[at]))
      plain += is_outer_blank ? '_' : text[at];
    else if (at == 0 || is_printable(text[at - 1]))
      plain += '_';
  }
  return plain;
}

/// A text that has to change gets a digest, so that it stays distinct.
std::string fitted_name(std::string_view text, std::size_t limit) {
  auto plain = printable_name(text);
  if (plain == text && text.size() <= limit) return plain;
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  const auto suffix = fmt::format("~{:02x}{:02x}{:02x}", digest[0], digest[1], digest[2]);
  if (const auto room = limit - suffix.size(); plain.size() > room)
    plain = plain.substr(0, room - name_tail_bytes - 1) + '~' + plain.substr(plain.size() - name_tail_bytes);
  return plain + suffix;
}

} // namespace

std::string default_worker_name() {
  std::array<char, 256> buffer{};
  const bool is_known = ::gethostname(buffer.data(), buffer.size() - 1) == 0 && buffer[0] != '\0';
  std::string host = is_known ? buffer.data() : "unknown";
  std::ranges::replace(host, ':', '_');
  return fmt::format("{}:{}:{:04x}", fitted_name(host, host_bytes_max), ::getpid(), random_number() % 0x10000);
}

std::string valid_worker_name(std::string_view chosen) { return fitted_name(chosen, name_bytes_max); }

} // namespace burrow::work
