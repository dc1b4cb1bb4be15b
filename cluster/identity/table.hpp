// The table of all tenants and credentials, as each node keeps it in memory. Shard 0 holds it in pages, each a value of
// its registry that is replaced as a whole: so a change is atomic by itself, and pages that come late or twice do no
// harm. The number of the table is the sum of its pages' versions, and grows by one with each change.
#pragma once

#include "cluster/identity/credential.hpp"

#include <map>
#include <memory>
#include <unordered_map>

namespace burrow::identity {

/// Tenants by their name and credentials by their id: which page has one is a function of that, fixed for ever.
inline constexpr std::size_t pages_count = 1024;
[[nodiscard]] std::uint16_t page_of(std::string_view name_or_id);
/// Its key in shard 0's registry; the first digit tells sixteen groups apart.
inline constexpr std::string_view pages_prefix = "identity/page/";
[[nodiscard]] std::string page_key(std::uint16_t page);
[[nodiscard]] std::optional<std::uint16_t> page_in_key(std::string_view key);
/// Prefixes that the keys of all pages have: what is asked for at one time stays small.
[[nodiscard]] std::vector<std::string> page_groups();

struct page {
  std::uint64_t version = 0; ///< raised with each change; 0 = there is none yet
  std::vector<tenant> tenants;
  std::vector<credential> credentials;
  bool has_more = false; ///< a later program has written what is not here
  bool operator==(const page&) const = default;

  [[nodiscard]] tenant* find_tenant(std::string_view name);
  [[nodiscard]] credential* find_credential(std::string_view id);
};

/// Two tables with the same digest are equal: nodes compare them by it.
struct digest {
  std::uint64_t number = 0; ///< sum of the versions
  std::uint64_t mix = 0;    ///< tells tables apart that have come to one number by different changes
  bool operator==(const digest&) const = default;
};

class table {
 public:
  using credential_ptr = std::shared_ptr<const credential>;
  using tenant_ptr = std::shared_ptr<const tenant>;

  table()
      : pages_(pages_count) {}
  /// False: it is not newer than what is here, and has no effect. What has not changed keeps its pointer.
  bool apply(std::uint16_t index, page with);
  [[nodiscard]] credential_ptr find(std::string_view id) const;
  [[nodiscard]] tenant_ptr tenant_of(std::uint64_t number) const;
  [[nodiscard]] tenant_ptr named(std::string_view name) const;
  /// The keys of an issuer whose first condition this fact satisfies (claims.hpp).
  [[nodiscard]] std::vector<credential_ptr> with_first_fact(std::string_view issuer, std::string_view fact) const;
  [[nodiscard]] const digest& about() const { return about_; }
  [[nodiscard]] std::uint64_t version_of(std::uint16_t index) const { return pages_[index].version; }
  [[nodiscard]] std::size_t records_in(std::uint16_t index) const {
    return pages_[index].tenants.size() + pages_[index].credentials.size();
  }
  /// A page as it was applied, its records in order.
  [[nodiscard]] page page_at(std::uint16_t index) const;

  /// Examines all keys.
  [[nodiscard]] bool has_keys(std::uint64_t tenant_number) const;
  /// How many tenants are being removed.
  [[nodiscard]] std::size_t deleted() const { return deleted_; }

  /// In order of name and of id.
  [[nodiscard]] std::vector<tenant_ptr> tenants() const;
  [[nodiscard]] std::vector<credential_ptr> credentials() const;

 private:
  struct held {
    std::uint64_t version = 0;
    std::vector<tenant_ptr> tenants;         ///< in order of name
    std::vector<credential_ptr> credentials; ///< in order of id
  };
  /// The one that lies in memory already, if it was among the last few.
  [[nodiscard]] shared_text shared(const shared_text& text);

  std::vector<held> pages_;
  std::array<shared_text, 16> last_texts_;
  std::size_t next_text_ = 0;
  std::unordered_map<std::uint64_t, tenant_ptr> by_number_;
  std::map<std::string, credential_ptr> by_condition_; ///< by issuer, first condition and id
  digest about_;
  std::size_t deleted_ = 0;
};

/// Whether a node that is asked may still go by its table. In a cluster nobody can tell a node that is cut off what has
/// changed: so after a while it has to refuse. Times are of a clock that nobody sets.
class freshness {
 public:
  /// `alone`: there is nobody to hear from.
  freshness(bool alone, duration stale_after)
      : alone_(alone)
      , stale_after_(stale_after) {}
  void start(duration now) { heard_ = now; }
  /// Another node lives, and has this table; `own` is ours.
  void heard(const digest& theirs, const digest& own, duration now);
  /// Our table has changed.
  void caught_up(const digest& own);
  /// `leads`: shard 0 leads here, so whatever changes is known here first.
  [[nodiscard]] bool is_good(bool leads, duration now) const;
  /// Whether another node has reported a change that this one still lacks.
  [[nodiscard]] bool is_behind() const { return behind_since_.has_value(); }
  static constexpr duration behind_max{5'000};

 private:
  const bool alone_;
  const duration stale_after_;
  duration heard_{0};
  std::uint64_t newest_ = 0; ///< the highest number that anybody has told
  std::optional<duration> behind_since_;
};

} // namespace burrow::identity
