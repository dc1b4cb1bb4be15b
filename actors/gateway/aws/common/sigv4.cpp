#include "actors/gateway/aws/common/sigv4.hpp"

#include "actors/common/http_limits.hpp"
#include "actors/text/hex.hpp"
#include "actors/text/hmac.hpp"
#include "actors/gateway/api/names.hpp"
#include "actors/gateway/aws/common/sigv4_canonical.hpp"
#include "actors/text/timestamp.hpp"
#include "cluster/base/assert.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <unordered_map>

namespace burrow::sqs {
namespace {

constexpr std::int64_t skew_s = std::int64_t{15} * 60, expires_max = 604'800;
constexpr std::size_t keys_of_one = 4, owners_max = 4096, region_bytes_max = 64;

using sum = hmac_sha256::sum;

refusal incomplete(std::string why) { return {fault::incomplete_signature, std::move(why)}; }

bool has_header(std::string_view signed_ones, std::string_view lower) {
  while (!signed_ones.empty())
    if (equal_ignoring_case(take_until(signed_ones, ';'), lower)) return true;
  return false;
}

/// ID/yyyymmdd/REGION/SERVICE/aws4_request. An id has no slash.
bool read_scope(std::string_view text, signature& out) {
  out.id = take_until(text, '/');
  out.day = take_until(text, '/');
  out.region = take_until(text, '/');
  out.service = take_until(text, '/');
  return !out.id.empty() && out.day.size() == 8 && !out.region.empty() && !out.service.empty() && text == terminator;
}

/// Any name will do that could be one: it only has to be the client's own.
bool is_region(std::string_view text) {
  return text.size() <= region_bytes_max && std::ranges::all_of(text, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
         });
}

bool read_field(std::string_view text, signature& out) {
  if (!text.starts_with(algorithm)) return false;
  text.remove_prefix(algorithm.size());
  bool scoped = false;
  while (!text.empty()) {
    auto value = trimmed(take_until(text, ','));
    const auto name = take_until(value, '=');
    if (name == "Credential") scoped = read_scope(value, out);
    if (name == "SignedHeaders") out.headers = value;
    if (name == "Signature") out.digits = value;
  }
  return scoped;
}

std::optional<refusal> read_query(const http_request& request, signature& out) {
  const auto all = parameters_of(request.query);
  if (!all) return incomplete("The query string has invalid percent-encoding or too many parameters.");
  bool scoped = false, known = false;
  for (const auto& [name, encoded] : *all) {
    const auto value = percent_decoded(encoded).value_or(std::string{});
    if (name == "X-Amz-Algorithm") known = value == algorithm;
    if (name == "X-Amz-Credential") scoped = read_scope(value, out);
    if (name == "X-Amz-Date") out.date = value;
    if (name == "X-Amz-SignedHeaders") out.headers = value;
    if (name == "X-Amz-Signature") out.digits = value;
    if (name == "X-Amz-Expires") std::from_chars(value.data(), value.data() + value.size(), out.expires_s);
  }
  if (!known || !scoped)
    return incomplete("The query string requires X-Amz-Algorithm=AWS4-HMAC-SHA256 and X-Amz-Credential.");
  if (out.expires_s < 1 || out.expires_s > expires_max) return incomplete("X-Amz-Expires must be 1 to 604800 seconds.");
  return std::nullopt;
}

/// Seconds since 1970; nothing if it is no yyyymmddThhmmssZ.
std::optional<std::int64_t> seconds_of(std::string_view date) {
  const auto time = parse_basic_timestamp(date);
  return time ? std::optional(time->ms / 1000) : std::nullopt;
}

/// Converts `Sun, 30 Aug 2015 12:36:00 GMT` to the form that is signed. Other text is returned unchanged, because Date
/// may already have that form. seconds_of() validates the result.
std::string timestamp_of_date_header(std::string_view header) {
  constexpr std::array<std::string_view, 12> months = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                                       "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  auto rest = header;
  take_until(rest, ' '); // the day of the week
  const auto day = take_until(rest, ' ');
  const auto month = std::ranges::find(months, take_until(rest, ' ')) - months.begin() + 1;
  const auto year = take_until(rest, ' ');
  std::string time{take_until(rest, ' ')};
  const bool is_utc = rest == "GMT" || rest == "UTC" || rest == "+0000" || rest == "-0000"; // botocore writes -0000
  if (!is_utc || month > std::ssize(months)) return std::string{header};
  std::erase(time, ':');
  const auto two_digits = [](const std::string& number) { return number.size() == 1 ? "0" + number : number; };
  return std::string{year} + two_digits(std::to_string(month)) + two_digits(std::string{day}) + "T" + time + "Z";
}

std::optional<refusal> check_time(const signature& with, instant now) {
  const auto at = seconds_of(with.date);
  if (!at) return incomplete("The request requires X-Amz-Date in the form yyyymmddThhmmssZ, or a Date header in GMT.");
  const auto wrong = [](std::string why) { return refusal{fault::wrong_signature, std::move(why)}; };
  if (!with.date.starts_with(with.day)) return wrong("Date in Credential scope does not match X-Amz-Date or Date.");
  const auto now_s = now.ms / 1000;
  if (*at > now_s + skew_s)
    return wrong("Signature not yet current: " + with.date + " is more than 15 minutes in the future.");
  if (with.expires_s > 0 && *at + with.expires_s < now_s)
    return refusal{fault::request_expired, "Request has expired."};
  if (with.expires_s == 0 && *at < now_s - skew_s)
    return wrong("Signature expired: " + with.date + " is more than 15 minutes old.");
  return std::nullopt;
}

std::string_view view_of(const sum& bytes) { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }

hmac_sha256 signer_of(std::string_view secret, const signature& with) {
  hmac_sha256 key{"AWS4" + std::string{secret}};
  for (const auto part : std::array<std::string_view, 4>{with.day, with.region, with.service, terminator})
    key = hmac_sha256{view_of(key.of(part))};
  return key;
}

struct kept_signer {
  std::string day, region, service;
  hmac_sha256 made;
};
struct kept_owner {
  std::shared_ptr<const void> owner;
  std::vector<kept_signer> keys; ///< the oldest first
};

} // namespace

std::variant<signature, refusal> read_signature(const http_request& head) {
  const auto field = head.field("authorization");
  const bool in_query = head.query.find("X-Amz-Signature=") != head.query.npos;
  if (field.empty() && !in_query) return refusal{fault::missing_token, "Request is missing Authentication Token"};
  if (!field.empty() && in_query) return incomplete("Sign either the Authorization header or the query, not both.");
  // What decides may not come twice, or one could be signed and the other be obeyed.
  for (const auto* name : {"authorization", "x-amz-date", "x-amz-target", "content-type", "host"}) {
    std::size_t lines = 0;
    head.each_line(name, [&](std::string_view) { ++lines; });
    if (lines > 1) return incomplete("The header " + std::string{name} + " occurs more than once.");
  }
  signature out;
  if (in_query) {
    if (auto why = read_query(head, out)) return *why;
  } else if (!read_field(field, out)) {
    return incomplete("Authorization header requires 'Credential', 'SignedHeaders' and 'Signature' parameters of "
                      "AWS4-HMAC-SHA256.");
  } else {
    out.date = trimmed(head.field("x-amz-date"));
    if (out.date.empty()) out.date = timestamp_of_date_header(trimmed(head.field("date")));
  }
  // A name may be repeated, and its header is hashed each time.
  if (static_cast<std::size_t>(std::ranges::count(out.headers, ';')) >= limits::http_fields_max)
    return incomplete("'SignedHeaders' lists too many headers.");
  if (!has_header(out.headers, "host")) return incomplete("'Host' must be a 'SignedHeader' in the AWS Authorization.");
  if (!head.field("x-amz-target").empty() && !has_header(out.headers, "x-amz-target"))
    return incomplete("'X-Amz-Target' must be a 'SignedHeader' in the AWS Authorization.");
  if (!is_region(out.region)) return refusal{fault::wrong_signature, "Credential should be scoped to a valid region."};
  const auto payload = head.field("x-amz-content-sha256");
  if (!payload.empty() && payload.size() != std::tuple_size_v<sum> * 2)
    return refusal{fault::wrong_signature,
                   "X-Amz-Content-Sha256 must be the SHA-256 of the body. Unsigned payloads are not accepted."};
  if (auto why = check_time(out, head.received)) return *why;
  return out;
}

struct signature_checker::state {
  EVP_MD* digest = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  std::unordered_map<const void*, kept_owner> owners;
  std::string text;

  state() { BURROW_ASSERT(digest != nullptr && context != nullptr); }
  ~state() {
    EVP_MD_CTX_free(context);
    EVP_MD_free(digest);
  }
  state(const state&) = delete;
  state& operator=(const state&) = delete;

  [[nodiscard]] sum hash(std::string_view bytes) const {
    sum out{};
    unsigned size = 0;
    const bool ok = EVP_DigestInit_ex(context, digest, nullptr) == 1 &&
                    EVP_DigestUpdate(context, bytes.data(), bytes.size()) == 1 &&
                    EVP_DigestFinal_ex(context, out.data(), &size) == 1;
    BURROW_ASSERT(ok && size == out.size());
    return out;
  }

  /// Null: there is none yet.
  [[nodiscard]] const hmac_sha256* find(const std::shared_ptr<const void>& owner, const signature& with) const {
    const auto at = owners.find(owner.get());
    if (!owner || at == owners.end()) return nullptr;
    const auto key = std::ranges::find_if(at->second.keys, [&](const kept_signer& k) {
      return k.day == with.day && k.region == with.region && k.service == with.service;
    });
    return key == at->second.keys.end() ? nullptr : &key->made;
  }

  /// The region may be any text, so there would be no end to them.
  void keep(std::shared_ptr<const void> owner, const signature& with, const hmac_sha256& made) {
    if (!owner) return;
    if (owners.size() >= owners_max && !owners.contains(owner.get())) owners.clear();
    auto& [who, keys] = owners[owner.get()];
    who = std::move(owner);
    if (keys.size() == keys_of_one) keys.erase(keys.begin());
    keys.push_back({with.day, with.region, with.service, made});
  }

  /// What is signed, into `text`. False: the body is not the one that a field speaks of.
  bool write(const http_request& request, const signature& with, const signed_address& address) {
    text.clear();
    text += request.method_text;
    text += '\n';
    append_path(text, address.path);
    text += '\n';
    append_query(text, request.query);
    text += '\n';
    append_headers(text, request, with.headers, address.host);
    text += '\n';
    text += with.headers;
    text += '\n';
    const auto begin = text.size();
    text += with.body_hash;
    if (with.body_hash.empty()) append_hex(text, hash(request.body));
    const auto said = request.field("x-amz-content-sha256");
    if (!said.empty() && said != std::string_view{text}.substr(begin)) return false;
    const auto whole = hash(text);
    text = algorithm;
    text.append("\n").append(with.date).append("\n");
    for (const auto* part : {&with.day, &with.region, &with.service}) text.append(*part).append("/");
    text += terminator;
    text += '\n';
    append_hex(text, whole);
    return true;
  }
};

signature_checker::signature_checker()
    : state_(std::make_unique<state>()) {}
signature_checker::~signature_checker() = default;

std::optional<refusal> signature_checker::check(const http_request& request, const signature& with,
                                                std::string_view secret, std::shared_ptr<const void> owner) const {
  const auto wrong = [&] {
    return refusal{fault::wrong_signature,
                   "The request signature we calculated does not match the signature you provided. Check your "
                   "secret, and whether a proxy has changed the Host header. The server received the host " +
                       std::string{request.field("host").substr(0, 255)} + "."};
  };
  std::optional<hmac_sha256> fresh;
  const auto* by = state_->find(owner, with);
  if (by == nullptr) by = &fresh.emplace(signer_of(secret, with));
  const auto is_signed_for = [&](const signed_address& address) {
    if (!state_->write(request, with, address)) return false;
    std::string digits;
    append_hex(digits, by->of(state_->text));
    return digits.size() == with.digits.size() && CRYPTO_memcmp(digits.data(), with.digits.data(), digits.size()) == 0;
  };
  if (!std::ranges::any_of(signed_addresses(request), is_signed_for)) return wrong();
  if (fresh) state_->keep(std::move(owner), with, *fresh);
  return std::nullopt;
}

} // namespace burrow::sqs
