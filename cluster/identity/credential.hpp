// Who may do what: tenants, their credentials, the roles and queue patterns that bound these, and what each request
// needs. A secret comes in as its SHA-256, or sealed, and is never here itself.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::identity {

/// Part of the disk format: never renumber.
enum class role : std::uint8_t {
  reader = 1,
  producer = 2,
  consumer = 3,
  owner = 4,
  operator_ = 5,
  monitor = 6,
  worker = 7, ///< a consumer and a producer
};
[[nodiscard]] std::string_view to_string(role r);
[[nodiscard]] std::optional<role> role_of(std::string_view name);
/// Those that belong to no tenant.
[[nodiscard]] constexpr bool is_of_service(role r) { return r == role::operator_ || r == role::monitor; }

/// What a request needs (native.md section 13).
enum class right : std::uint8_t {
  open,    ///< nothing: nobody is asked who they are
  known,   ///< any good credential
  read,    ///< GET on queues and messages, ~stats
  insert,  ///< PUT, ~messages
  take,    ///< POST and DELETE on messages, ~ack, ~extend, ~settle
  manage,  ///< the account itself, ~settings, ~redrive, ~tasks
  watch,   ///< metrics and status of the service; no account
  operate, ///< everything else of the service
  entrust, ///< as operate, and in every mode: who makes tenants and keys decides who gets in later
};
[[nodiscard]] bool may(role who, right what);
[[nodiscard]] std::string_view to_string(right r);

/// A right as a member that has to be given: a row of a route table without one does not compile.
class required_right {
 public:
  required_right() = delete;
  constexpr required_right(right r)
      : right_(r) {} // NOLINT: a row names the right itself
  constexpr operator right() const { return right_; }

 private:
  right right_;
};

using secret_hash = std::array<unsigned char, 32>;
/// In a time that does not depend on where they differ.
[[nodiscard]] bool same(const secret_hash& a, const secret_hash& b);

inline constexpr std::size_t tenant_aliases_max = 16;

struct tenant {
  std::string name;
  std::uint64_t number = 0; ///< 12 digits, never 0: a name may be used again, a number is not
  bool suspended = false;
  std::uint64_t stored_bytes = 0, queues = 0; ///< 0 = as the node's settings say
  std::string label;
  instant created;
  bool deleted = false; ///< its keys are good for nothing, and all that it holds is being removed
  /// Its account held nothing when it was made: what an earlier one of this name was given is not good here.
  bool begins_anew = false;
  std::uint64_t requests = 0, bytes = 0; ///< a second, over all nodes; 0 likewise
  std::uint32_t weight =
      1; ///< how many turns it has where a shard has more to do than it can (replica/admission/admission.hpp)
  // A tenant that was stored before 0.3.0 has none of these.
  std::string project_name{}; ///< the last known name of its Keystone project; empty if it is not known to have one
  bool is_local = false;      ///< an operator created it, and not a Keystone token
  instant urls_revoked{};     ///< part of the signature of its pre-signed URLs; no_instant: never revoked
  /// Its numbers in other clusters. They name it in the ARNs and URLs of its own clients, and grant nothing.
  std::vector<std::uint64_t> aliases{};
  bool operator==(const tenant&) const = default;
};

/// When a credential was last good for something, as far as this node has seen since it started. No part of the record:
/// requests note it, on any thread, while others read the table.
class last_use {
 public:
  last_use() = default;
  last_use(const last_use& other)
      : at_s_(other.at_s()) {}
  last_use& operator=(const last_use& other) {
    at_s_.store(other.at_s(), std::memory_order_relaxed);
    return *this;
  }
  void note(instant now) const {
    const auto s = static_cast<std::uint32_t>(now.ms / 1000);
    if (at_s() != s) at_s_.store(s, std::memory_order_relaxed); // not for each request: other threads read the line
  }
  /// Seconds since 1970; 0: never.
  [[nodiscard]] std::uint32_t at_s() const { return at_s_.load(std::memory_order_relaxed); }
  bool operator==(const last_use& /*other*/) const { return true; }

 private:
  mutable std::atomic<std::uint32_t> at_s_{0};
};

/// Text that most records lack, or have in common with others: then it lies in memory once for all of them (table).
class shared_text {
 public:
  shared_text() = default;
  shared_text(std::string text) // NOLINT: it is text
      : text_(text.empty() ? nullptr : std::make_shared<const std::string>(std::move(text))) {}
  shared_text(const char* text) // NOLINT: likewise
      : shared_text(std::string(text)) {}
  [[nodiscard]] bool empty() const { return text_ == nullptr; }
  [[nodiscard]] std::string_view text() const { return text_ ? std::string_view(*text_) : std::string_view{}; }
  bool operator==(const shared_text& other) const { return text_ == other.text_ || text() == other.text(); }

 private:
  std::shared_ptr<const std::string> text_;
};

/// Who uses a key by means of an OpenID Connect token, or of a session or temporary credentials that came from one.
struct token_holder {
  /// A request that was admitted may finish for this long after `expires`. Long polls return at `expires`.
  static constexpr duration grace{2000};

  std::string subject; ///< printable ASCII
  instant expires;
  std::shared_ptr<const std::atomic<bool>> is_issuer_trusted; ///< false once the issuer has left the configuration
  std::string name{};                                         ///< of the person, if the token has one
  std::vector<std::string> accounts{};                        ///< those that the person can choose from
  std::string role_arn{};                                     ///< only for temporary credentials

  [[nodiscard]] bool may_continue(instant now) const { return now < expires + grace && *is_issuer_trusted; }
};

/// Each node has all of them in memory: the order of the members leaves no gaps.
struct credential {
  std::string id;
  std::uint64_t tenant = 0;        ///< 0 = of the service
  std::vector<std::string> queues; ///< patterns; none = all queues of the tenant
  std::string label;
  shared_text made_by;
  instant created;
  instant expires; ///< no_instant = never
  identity::role role = role::reader;
  bool disabled = false;
  bool restored = false; ///< came back with a backup, and is off until an operator says that it may be used here
  last_use used;
  secret_hash secret{};
  std::string sealed; ///< the secret once more, for signatures: actors/identity/secret_keys opens it; empty: it is not
  shared_text certificate; ///< subject of the client certificate that stands in for a secret; empty: it has a secret
  std::optional<instant> original_expiry{};     ///< `expires` before a rotation shortened it
  shared_text issuer{};                         ///< its tokens stand in for a secret (claims.hpp); empty for other keys
  std::vector<std::string> claims{};            ///< the conditions that such a token must meet
  std::shared_ptr<const token_holder> holder{}; ///< never stored: set in the copy that a token's requests use
  bool operator==(const credential&) const = default;

  [[nodiscard]] bool has_secret() const { return certificate.empty() && issuer.empty(); }
  [[nodiscard]] bool has_expired(instant now) const { return expires != no_instant && expires <= now; }
};

/// For people: a label need not be there.
[[nodiscard]] std::string shown_name(const credential& x);

/// `orders`, or `orders*` for all names that begin so.
[[nodiscard]] bool is_pattern(std::string_view text);
[[nodiscard]] bool matches(const std::vector<std::string>& patterns, std::string_view queue);

/// A part of the names that patterns allow.
struct name_range {
  std::string prefix;
  bool whole = false; ///< only this very name
  bool operator==(const name_range&) const = default;
};
/// What a list of names that begin with `prefix` may show, in byte order and without overlaps.
[[nodiscard]] std::vector<name_range> ranges_of(const std::vector<std::string>& patterns, std::string_view prefix);

/// Whether a record keeps all bounds: what an operator asks for, or another node says.
[[nodiscard]] bool is_valid(const tenant& x);
[[nodiscard]] bool is_valid(const credential& x);

inline constexpr std::size_t patterns_max = 16, label_bytes_max = 128, id_bytes_min = 16, id_bytes_max = 64,
                             sealed_bytes_max = 192, certificate_bytes_max = 512;
inline constexpr std::uint32_t tenant_weight_max = 100;
inline constexpr std::uint64_t tenant_number_min = 100'000'000'000, tenant_number_max = 999'999'999'999;

} // namespace burrow::identity
