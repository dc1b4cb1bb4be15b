#include "node/base/files/operator_key.hpp"

#include "actors/gateway/access/keystone/wire.hpp"
#include "cluster/identity/token.hpp"
#include "node/base/settings/settings_file.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

std::string_view without_spaces(std::string_view text) {
  constexpr std::string_view spaces = " \t\r";
  const auto from = text.find_first_not_of(spaces);
  return from == text.npos ? std::string_view{} : text.substr(from, text.find_last_not_of(spaces) - from + 1);
}

/// A key, an OpenID Connect token, or a Keystone token in one of its two formats, Fernet and JWS.
bool is_credential_text(std::string_view text) {
  const bool is_keystone_token = (text.starts_with("gAAAA") || text.starts_with("eyJ")) && keystone::may_be_token(text);
  return is_keystone_token || identity::may_be_jwt(text) || identity::read_token(text);
}

/// Without its quotes and comment. Empty if a quote is not closed.
std::string key_file_value(std::string_view raw) {
  auto value = setting_value(raw, hash_sign::comment);
  return value ? std::move(*value) : std::string{};
}

} // namespace

std::string text_of_key(const key_on_file& key) {
  std::string out = "# Whoever has this may do what its key may. Send it to nobody.\n";
  if (!key.endpoint.empty()) out += fmt::format("endpoint = {}\n", key.endpoint);
  return out + fmt::format("token = {}\n", key.token);
}

std::optional<key_on_file> read_key(std::string_view text) {
  key_on_file out;
  while (!text.empty()) {
    const auto end = std::min(text.find('\n'), text.size());
    const auto line = without_spaces(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.empty() || line.front() == '#') continue;
    const auto equals =
        identity::read_token(key_file_value(line)) ? line.npos : line.find('='); // a secret can have one
    const auto name = equals == line.npos ? std::string_view("token") : without_spaces(line.substr(0, equals));
    const auto value = key_file_value(equals == line.npos ? line : line.substr(equals + 1));
    if (name == "token" && is_credential_text(out.token) && is_credential_text(value)) return std::nullopt; // which?
    if (name == "token") out.token = value;
    if (name == "endpoint") out.endpoint = value;
  }
  return is_credential_text(out.token) ? std::optional(std::move(out)) : std::nullopt;
}

} // namespace burrow
