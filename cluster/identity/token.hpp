// How credentials are written: brw_ID_SECRET. A secret of ours ends in a check sum, so that the command and scanners of
// source code know a whole one. Chance comes in as bytes.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace burrow::identity {

inline constexpr std::string_view token_begin = "brw_";
/// The id of a credential that Keystone has validated is this and the id of its user. No key's id contains a colon.
inline constexpr std::string_view keystone_id_begin = "keystone:";
[[nodiscard]] inline bool is_keystone_id(std::string_view id) { return id.starts_with(keystone_id_begin); }
/// The start of the access id of temporary AWS credentials. No key's id contains an underscore.
inline constexpr std::string_view temporary_id_begin = "BT_";
inline constexpr std::size_t jwt_bytes_max = 20'000;
inline constexpr std::size_t secret_bytes = 40, secret_bytes_min = 32, secret_bytes_max = 128;
inline constexpr std::size_t id_chance_bytes = 18, secret_chance_bytes = 128;

/// 20 characters, BK and A-Z 2-7, of id_chance_bytes bytes.
[[nodiscard]] std::string make_id(std::string_view chance);
/// 40 of A-Z a-z 0-9, the last 6 a CRC-32 of the others, of secret_chance_bytes bytes. Nothing if too few of these are
/// of use, which does not happen by chance.
[[nodiscard]] std::optional<std::string> make_secret(std::string_view chance);
/// Whether a secret could be one of make_secret(): no letter of it is lost or wrong.
[[nodiscard]] bool is_whole(std::string_view secret);

/// Whether a secret may be brought along: 32 to 128 of A-Z a-z 0-9 and -._~+/=.
[[nodiscard]] bool is_secret(std::string_view text);

struct token {
  std::string_view id, secret; ///< point into the text
};
[[nodiscard]] std::string token_text(std::string_view id, std::string_view secret);
/// Nothing if it is none.
[[nodiscard]] std::optional<token> read_token(std::string_view text);
/// Whether it has the three parts of a signed JSON Web Token. Their contents are not examined.
[[nodiscard]] bool may_be_jwt(std::string_view text);
/// Something in the text is written like a token, or is a whole secret of ours without its id. Secrets that were
/// brought along (import) are known by their tokens alone.
[[nodiscard]] bool has_secret(std::string_view text);
/// Puts `...` in the place of each of these secrets, and of the claims and signature of each JSON Web Token.
void mask_secrets(std::string& text);

} // namespace burrow::identity
