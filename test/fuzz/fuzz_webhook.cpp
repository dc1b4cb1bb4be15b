// What subscribers and receivers supply to webhooks: no accepted text can add a header. Opens no socket.
#include "actors/webhooks/rules/address_guard.hpp"
#include "actors/webhooks/rules/retry.hpp"
#include "actors/webhooks/rules/signature.hpp"
#include "actors/webhooks/rules/target.hpp"
#include "node/base/url_passwords.hpp"

#include <tuple>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  using namespace burrow::webhooks;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const bool is_one_line = text.find_first_of(std::string_view{"\r\n\0", 3}) == std::string::npos;
  if (const auto target = parse_http_url(text)) BURROW_ASSERT(is_one_line && target->port != 0);
  if (const auto mail = parse_mailto(text)) BURROW_ASSERT(is_header_value(mail->to + mail->subject + mail->from));
  if (check_headers({{text, "x"}}) || check_headers({{"x", text}})) BURROW_ASSERT(is_one_line);
  if (const auto key = parse_secret(text)) BURROW_ASSERT(secret_text(*key) == text);
  if (const auto delay = parse_retry_after(text, {1'800'000'000'000}))
    BURROW_ASSERT(*delay >= std::chrono::seconds{1} && *delay <= std::chrono::hours{1});
  if (const auto guard = address_guard::parse(text)) std::ignore = guard->allows({});
  std::ignore = check_post_data(text);
  // Errors repeat URLs. Masking changes only text with credentials, and no text before a URL exposes its password.
  for (const auto mask : {mask_url_passwords, mask_endpoint_passwords}) {
    BURROW_ASSERT(mask(text) == text || text.find('@') != std::string::npos);
    BURROW_ASSERT(mask(text + " https://user:secret@host").ends_with("://user:****@host"));
  }
  return 0;
}
