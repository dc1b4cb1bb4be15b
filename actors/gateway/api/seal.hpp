// Makes and opens what clients must not be able to make: receipts and cursors (native.md sections 7.6, 7.7 and 8).
// A MAC (HMAC-SHA256, half of it) binds each to its kind, tenant and queue, and names its key, so keys can be rotated.
// Not thread-safe: it keeps a MAC context per key, which costs a quarter of a new one. One per Asio thread.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/routing/partition_cursor.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

namespace queue {
struct condition;
struct ending_position;
} // namespace queue

/// Seals receipts and cursors (native.md section 7.7). The last one seals; all of them open.
struct seal_key {
  std::uint32_t number = 0;
  std::string bytes; ///< 32
};

struct receipt {
  claim_id claim;
  std::uint32_t claims = 0;
  burrow::place place;
  /// Claim numbers and places repeat between the partitions of a queue. 0: the queue had one partition, its home.
  shard_id shard{};
  bool operator==(const receipt&) const = default;

  /// Makes a change depend on this receipt.
  void add_to(queue::condition& guard) const;
};

/// A claim, for a dialect whose clients name whole claims.
struct claim_ref {
  claim_id claim;
  shard_id shard{}; ///< as in receipt
  bool operator==(const claim_ref&) const = default;
};

struct place_cursor {
  burrow::place place;
  bool lifo = false;
  std::optional<std::uint8_t> priority{}; ///< of a take that goes by priority: that of the message at `place`
  std::optional<partition_cursor> partitions{}; ///< of a partitioned queue; replaces `place` and `priority`
  bool operator==(const place_cursor&) const = default;
};

class sealer {
 public:
  /// Which life of a name an account is in, if there was an earlier one: what was sealed in another does not open. 0:
  /// the first, or a name that nobody has.
  using life_of = std::function<std::uint64_t(std::string_view tenant)>;
  /// At least one key; the last one seals.
  explicit sealer(const std::vector<seal_key>& given, life_of lives = nullptr);
  ~sealer();
  sealer(const sealer&) = delete;
  sealer& operator=(const sealer&) = delete;

  [[nodiscard]] std::string seal(const queue_ref& queue, const receipt& what) const;
  [[nodiscard]] std::string seal(const queue_ref& queue, const place_cursor& what) const;
  [[nodiscard]] std::string seal_ending(const queue_ref& queue, const queue::ending_position& position) const;
  [[nodiscard]] std::string seal_claim(const queue_ref& queue, const claim_ref& what) const;
  /// A cursor of a list of queues (`tenant` set) or of tenants (empty): the last name shown.
  [[nodiscard]] std::string seal_name(std::string_view tenant, std::string_view last) const;

  /// Nothing if it was changed, is another queue's, or its key is gone.
  [[nodiscard]] std::optional<receipt> open_receipt(const queue_ref& queue, std::string_view text) const;
  [[nodiscard]] std::optional<place_cursor> open_cursor(const queue_ref& queue, std::string_view text) const;
  [[nodiscard]] std::optional<queue::ending_position> open_ending(const queue_ref& queue, std::string_view text) const;
  [[nodiscard]] std::optional<claim_ref> open_claim(const queue_ref& queue, std::string_view text) const;
  [[nodiscard]] std::optional<std::string> open_name(std::string_view tenant, std::string_view text) const;

  /// A signature of `text` for this tenant, as 64 hexadecimal digits. It does not carry the text or name its key.
  [[nodiscard]] std::string sign(std::string_view tenant, std::string_view text) const;
  /// Whether any of the keys made this signature.
  [[nodiscard]] bool has_signed(std::string_view tenant, std::string_view text, std::string_view signature) const;

 private:
  struct keys;
  enum class kind : std::uint8_t {
    of_receipt = 1,
    of_place = 2,
    of_name = 3,
    of_signature = 4,
    of_claim = 5,
    of_ending = 6
  };
  [[nodiscard]] static std::string_view prefix_of(kind what);
  [[nodiscard]] std::string sealed(kind what, std::string_view tenant, std::string_view queue,
                                   std::string_view payload) const;
  [[nodiscard]] std::optional<std::string> opened(kind what, std::string_view tenant, std::string_view queue,
                                                  std::string_view text) const;
  /// The tenant as the MAC covers it.
  [[nodiscard]] std::string owner(std::string_view tenant) const;

  std::unique_ptr<keys> keys_;
  life_of lives_;
};

} // namespace burrow
