#include "actors/gateway/zaqar/message_json.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/gateway/text/hex.hpp"
#include "actors/gateway/text/json_write.hpp"
#include "actors/gateway/zaqar/metadata.hpp"
#include "cluster/base/assert.hpp"

#include <algorithm>
#include <charconv>

namespace burrow::zaqar {
namespace {

constexpr int claim_digits = 16;

/// python-zaqarclient raises an error if a message has any other field.
void append_message(std::string& out, std::string_view queue_path, const queue::message& m, std::string_view stored,
                    instant now) {
  out.append(R"({"id": ")").append(id_of(m));
  if (queue_path.empty()) {
    out += R"(", "claim_id": null, "claim_count": )";
    append_number(out, m.claims);
  } else {
    out.append(R"(", "href": ")").append(href_of(queue_path, m)).append("\"");
  }
  out += ", \"ttl\": ";
  append_number(out, m.expires == no_instant ? message_ttl_max_s : seconds_between(m.ttl_start(), m.expires));
  out += ", \"age\": ";
  append_number(out, seconds_between(m.ttl_start(), now));
  out += ", \"body\": ";
  json_of_bytes(out, m.client_body(stored));
  out += '}';
}

} // namespace

std::string id_of(const queue::message& m) {
  if (m.name.empty()) return m.id.text26();
  std::string out;
  percent_append(out, m.name);
  return out;
}

std::optional<std::string> stored_id(std::string_view id) {
  auto decoded = percent_decoded(id);
  if (!decoded || !name_problem(*decoded).empty()) return std::nullopt;
  return decoded;
}

std::string claim_text(claim_id claim) {
  std::string out;
  append_hex(out, claim.value, claim_digits);
  return out;
}

std::optional<claim_id> parse_claim(std::string_view text) {
  claim_id claim;
  const char* const end = text.data() + text.size();
  if (text.size() != claim_digits || std::from_chars(text.data(), end, claim.value, 16).ptr != end || claim.value == 0)
    return std::nullopt;
  return claim;
}

std::int64_t seconds_between(instant from, instant to) { return std::max<std::int64_t>(to.ms - from.ms, 0) / 1000; }

std::string href_of(std::string_view queue_path, const queue::message& m) {
  std::string out;
  out.reserve(queue_path.size() + 64);
  out.append(queue_path).append("/messages/").append(id_of(m));
  if (m.claimed) append_hex(out.append("?claim_id="), m.claim.value, claim_digits);
  return out;
}

std::string message_objects(std::string_view queue_path, std::span<const queue::message> messages,
                            std::span<const shared_bytes> bodies, instant now) {
  BURROW_ASSERT(bodies.size() >= messages.size());
  std::size_t size = 0;
  for (const auto& m : messages) size += m.body.size + queue_path.size() + 192;
  std::string out;
  out.reserve(size);
  for (std::size_t n = 0; n < messages.size(); ++n) {
    if (n > 0) out += ", ";
    append_message(out, queue_path, messages[n], bodies[n].view(), now);
  }
  return out;
}

} // namespace burrow::zaqar
