#include "node/base/files/secret_key_file.hpp"

#include "actors/common/text_file.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t secret_keys_max = 100;

std::string_view bare_part(std::string_view text) {
  constexpr std::string_view spaces = " \t\r";
  const auto from = text.find_first_not_of(spaces);
  return from == text.npos ? std::string_view{} : text.substr(from, text.find_last_not_of(spaces) - from + 1);
}

std::optional<std::string> bytes_of_hex(std::string_view text) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out;
  if (text.size() != 2 * secret_key_bytes) return std::nullopt;
  for (std::size_t i = 0; i < text.size(); i += 2) {
    const auto lower = lower_case(std::string(text.substr(i, 2)));
    const auto high = digits.find(lower[0]), low = digits.find(lower[1]);
    if (high == digits.npos || low == digits.npos) return std::nullopt;
    out += static_cast<char>(high << 4 | low);
  }
  return out;
}

} // namespace

result<std::vector<secret_key>> parse_secret_keys(std::string_view text) {
  std::vector<secret_key> out;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto end = std::min(text.find('\n'), text.size());
    const auto line = bare_part(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.front() == '#') continue;
    const auto equals = std::min(line.find('='), line.size());
    const auto name = parse_number(std::string(bare_part(line.substr(0, equals))));
    auto bytes = bytes_of_hex(bare_part(line.substr(std::min(equals + 1, line.size()))));
    if (!name || *name == 0 || *name > UINT32_MAX || !bytes)
      return error{
          errc::config_invalid,
          fmt::format("line {} must be NUMBER = KEY, with a number of at least 1 and a key of 64 hexadecimal digits",
                      number)};
    if (std::ranges::count(out, *name, &secret_key::number) > 0)
      return error{errc::config_invalid, fmt::format("line {}: duplicate key {}", number, *name)};
    out.push_back({static_cast<std::uint32_t>(*name), std::move(*bytes)});
  }
  if (out.empty()) return error{errc::config_invalid, "the file contains no key"};
  if (out.size() > secret_keys_max)
    return error{errc::config_invalid, fmt::format("more than {} keys", secret_keys_max)};
  return out;
}

result<std::vector<secret_key>> read_secret_keys(const std::string& path) {
  const auto text = read_text_file(path);
  if (!text) return error{errc::config_invalid, text.error().context};
  auto keys = parse_secret_keys(*text);
  if (!keys) return error{errc::config_invalid, fmt::format("{}: {}", path, keys.error().context)};
  return keys;
}

std::string text_of_secret_keys(const std::vector<secret_key>& keys) {
  std::string out =
      "# Seals the secrets of keys (secret_key_file). The last one seals, all of them open: the same file\n"
      "# for each node, and for no backup. burrow cert secrets adds a key.\n";
  for (const auto& key : keys) {
    out += fmt::format("{} = ", key.number);
    for (const char c : key.bytes) out += fmt::format("{:02x}", static_cast<unsigned char>(c));
    out += '\n';
  }
  return out;
}

std::vector<secret_key> with_new_key(std::vector<secret_key> keys, std::string chance) {
  std::uint32_t last = 0;
  for (const auto& key : keys) last = std::max(last, key.number);
  keys.push_back({last + 1, std::move(chance)});
  return keys;
}

} // namespace burrow
