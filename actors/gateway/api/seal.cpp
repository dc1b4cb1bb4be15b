#include "actors/gateway/api/seal.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/hex.hpp"
#include "actors/text/hmac.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/base/bytes.hpp"
#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/jobs/ending_list.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <array>

namespace burrow {
namespace {

constexpr std::size_t mac_bytes = 16;
using mac = std::array<unsigned char, mac_bytes>;

} // namespace

struct sealer::keys {
  struct one {
    std::uint32_t number;
    hmac_sha256 made;
  };
  std::vector<one> all;

  [[nodiscard]] const one* find(std::uint32_t number) const {
    for (const auto& k : all) {
      if (k.number == number) return &k;
    }
    return nullptr;
  }
  static mac sign(const one& key, std::string_view bytes) {
    const auto whole = key.made.of(bytes);
    mac half{};
    std::copy_n(whole.begin(), mac_bytes, half.begin());
    return half;
  }
};

namespace {

// The first byte of a place cursor.
constexpr std::uint8_t cursor_lifo = 1, cursor_priority = 2, cursor_partitions = 4;

/// A cursor with a place in each of 64 partitions has up to 1200 characters.
constexpr std::size_t sealed_chars_max = 1500;

shard_id read_sealed_shard(byte_reader& from) { return {static_cast<std::uint16_t>(from.varint())}; }

partition_cursor read_sealed_partitions(byte_reader& from) {
  partition_cursor out;
  out.first = read_sealed_shard(from);
  while (from.ok() && !from.done()) {
    const auto shard = read_sealed_shard(from);
    out.places.push_back({shard, place{from.varint()}});
  }
  return out;
}

/// What the MAC covers: the payload, and what it is bound to but does not carry.
std::string bound(std::uint8_t kind, std::string_view tenant, std::string_view queue, std::string_view payload) {
  std::string out;
  out.reserve(8 + tenant.size() + queue.size() + payload.size());
  byte_writer to{out};
  to.u8(kind);
  to.sized(tenant);
  to.sized(queue);
  to.raw(payload);
  return out;
}

} // namespace

void receipt::add_to(queue::condition& guard) const {
  guard.receipt = claim;
  guard.receipt_claims = claims;
  guard.receipt_place = place;
  if (shard != shard_id{}) guard.receipt_shard = shard;
}

sealer::sealer(const std::vector<seal_key>& given, life_of lives)
    : keys_(std::make_unique<keys>())
    , lives_(std::move(lives)) {
  BURROW_ASSERT(!given.empty());
  for (const auto& k : given) keys_->all.push_back({k.number, hmac_sha256{k.bytes}});
}
sealer::~sealer() = default;

std::string sealer::owner(std::string_view tenant) const {
  std::string out(tenant);
  const auto life = lives_ && !tenant.empty() ? lives_(tenant) : 0;
  if (life != 0) out.append(1, '\0').append(std::to_string(life)); // no name has such a byte
  return out;
}

std::string_view sealer::prefix_of(kind what) {
  if (what == kind::of_claim) return "k1.";
  return what == kind::of_receipt ? "r1." : "c1.";
}

std::string sealer::sealed(kind what, std::string_view tenant, std::string_view queue, std::string_view payload) const {
  const auto& key = keys_->all.back();
  std::string bytes;
  bytes.reserve(8 + payload.size() + mac_bytes);
  byte_writer to{bytes};
  to.varint(key.number);
  to.raw(payload);
  const mac m = keys::sign(key, bound(static_cast<std::uint8_t>(what), owner(tenant), queue, bytes));
  bytes.append(reinterpret_cast<const char*>(m.data()), m.size());
  std::string out{prefix_of(what)};
  base64url_append(out, bytes);
  return out;
}

std::optional<std::string> sealer::opened(kind what, std::string_view tenant, std::string_view queue,
                                          std::string_view text) const {
  if (!text.starts_with(prefix_of(what)) || text.size() > sealed_chars_max) return std::nullopt;
  auto bytes = base64url_decoded(text.substr(3));
  if (!bytes || bytes->size() <= mac_bytes) return std::nullopt;
  const std::string given = bytes->substr(bytes->size() - mac_bytes);
  bytes->resize(bytes->size() - mac_bytes);
  byte_reader from{*bytes};
  const auto number = from.varint();
  const auto* key = from.ok() && number <= UINT32_MAX ? keys_->find(static_cast<std::uint32_t>(number)) : nullptr;
  if (key == nullptr) return std::nullopt;
  const mac m = keys::sign(*key, bound(static_cast<std::uint8_t>(what), owner(tenant), queue, *bytes));
  if (CRYPTO_memcmp(m.data(), given.data(), mac_bytes) != 0) return std::nullopt;
  return std::string{from.rest()};
}

std::string sealer::seal(const queue_ref& queue, const receipt& what) const {
  std::string payload;
  byte_writer to{payload};
  to.varint(what.claim.value);
  to.varint(what.claims);
  to.varint(what.place.value);
  if (what.shard != shard_id{}) to.varint(what.shard.value);
  return sealed(kind::of_receipt, queue.tenant, queue.queue, payload);
}

std::string sealer::seal(const queue_ref& queue, const place_cursor& what) const {
  std::string payload;
  byte_writer to{payload};
  const int direction = what.lifo ? cursor_lifo : 0;
  if (what.partitions) {
    to.u8(static_cast<std::uint8_t>(direction | cursor_partitions));
    to.varint(what.partitions->first.value);
    for (const auto& one : what.partitions->places) {
      to.varint(one.shard.value);
      to.varint(one.after.value);
    }
  } else {
    to.u8(static_cast<std::uint8_t>(direction | (what.priority ? cursor_priority : 0)));
    to.varint(what.place.value);
    if (what.priority) to.u8(*what.priority);
  }
  return sealed(kind::of_place, queue.tenant, queue.queue, payload);
}

std::string sealer::seal_claim(const queue_ref& queue, const claim_ref& what) const {
  std::string payload;
  byte_writer to{payload};
  to.varint(what.claim.value);
  to.varint(what.shard.value);
  return sealed(kind::of_claim, queue.tenant, queue.queue, payload);
}

std::string sealer::seal_name(std::string_view tenant, std::string_view last) const {
  return sealed(kind::of_name, tenant, {}, last);
}

std::optional<receipt> sealer::open_receipt(const queue_ref& queue, std::string_view text) const {
  const auto payload = opened(kind::of_receipt, queue.tenant, queue.queue, text);
  if (!payload) return std::nullopt;
  byte_reader from{*payload};
  receipt r;
  r.claim.value = from.varint();
  r.claims = static_cast<std::uint32_t>(from.varint());
  r.place.value = from.varint();
  if (!from.done()) r.shard = read_sealed_shard(from);
  return from.done() ? std::optional{r} : std::nullopt;
}

std::optional<place_cursor> sealer::open_cursor(const queue_ref& queue, std::string_view text) const {
  const auto payload = opened(kind::of_place, queue.tenant, queue.queue, text);
  if (!payload) return std::nullopt;
  byte_reader from{*payload};
  place_cursor c;
  const auto flags = from.u8();
  c.lifo = (flags & cursor_lifo) != 0;
  if (flags & cursor_partitions) {
    c.partitions = read_sealed_partitions(from);
  } else {
    c.place.value = from.varint();
    if (flags & cursor_priority) c.priority = from.u8();
  }
  return from.done() ? std::optional{std::move(c)} : std::nullopt;
}

std::optional<claim_ref> sealer::open_claim(const queue_ref& queue, std::string_view text) const {
  const auto payload = opened(kind::of_claim, queue.tenant, queue.queue, text);
  if (!payload) return std::nullopt;
  byte_reader from{*payload};
  claim_ref out;
  out.claim.value = from.varint();
  out.shard = read_sealed_shard(from);
  return from.done() ? std::optional{out} : std::nullopt;
}

std::optional<std::string> sealer::open_name(std::string_view tenant, std::string_view text) const {
  return opened(kind::of_name, tenant, {}, text);
}

std::string sealer::seal_ending(const queue_ref& queue, const queue::ending_position& position) const {
  std::string payload;
  byte_writer out{payload};
  out.u64(static_cast<std::uint64_t>(position.ended.ms));
  out.u32(position.bytes);
  out.raw(position.id);
  return sealed(kind::of_ending, queue.tenant, queue.queue, payload);
}

std::optional<queue::ending_position> sealer::open_ending(const queue_ref& queue, std::string_view text) const {
  const auto payload = opened(kind::of_ending, queue.tenant, queue.queue, text);
  if (!payload) return std::nullopt;
  byte_reader in{*payload};
  return queue::ending_position{{static_cast<std::int64_t>(in.u64())}, in.u32(), std::string(in.rest())};
}

std::string sealer::sign(std::string_view tenant, std::string_view text) const {
  std::string out;
  append_hex(out,
             keys_->all.back().made.of(bound(static_cast<std::uint8_t>(kind::of_signature), owner(tenant), {}, text)));
  return out;
}

bool sealer::has_signed(std::string_view tenant, std::string_view text, std::string_view signature) const {
  const auto covered = bound(static_cast<std::uint8_t>(kind::of_signature), owner(tenant), {}, text);
  return std::ranges::any_of(keys_->all, [&](const auto& key) {
    std::string expected;
    append_hex(expected, key.made.of(covered));
    return signature.size() == expected.size() &&
           CRYPTO_memcmp(signature.data(), expected.data(), expected.size()) == 0;
  });
}

} // namespace burrow
