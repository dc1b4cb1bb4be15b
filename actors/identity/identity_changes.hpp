// Reads and changes the identity table where it is kept: in shard 0's registry. Blocks its caller, which is no actor.
#pragma once

#include "actors/identity/identity_store.hpp"

#include <caf/actor.hpp>
#include <caf/fwd.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {

/// How shard 0 is reached.
struct metadata_reach {
  caf::actor replica; ///< of this node
  caf::actor router;  ///< null: a lone node
  std::chrono::seconds patience{5};
};

using registry_items = std::vector<std::pair<std::string, std::string>>;
/// All values whose keys begin with one of these. Errors: as of a read; timed_out.
[[nodiscard]] result<registry_items> read_registry(caf::actor_system& system, const metadata_reach& shard,
                                                   const std::vector<std::string>& prefixes);
/// Puts `after` in the place of `before` (empty: there is none). Errors: etag_mismatch, if something else is there;
/// else as of a proposal.
[[nodiscard]] result<void> replace_in_registry(caf::actor_system& system, const metadata_reach& shard,
                                               const std::string& key, const std::string& before, std::string after);

/// All values whose keys begin with `prefix`. Where there is none yet, `value` is put under `key`, unless somebody else
/// is quicker: all callers get the same. Errors: unavailable; as of a read.
[[nodiscard]] result<registry_items> read_or_found(caf::actor_system& system, const metadata_reach& shard,
                                                   const std::string& prefix, const std::string& key,
                                                   const std::string& value);

/// Why a node with `auth = none` may not start: identity was on, and nobody has taken it back.
inline constexpr std::string_view identity_note_key = "identity/on";

/// Loads what shard 0 has into the store.
[[nodiscard]] result<void> load_identities(caf::actor_system& system, const metadata_reach& shard,
                                           identity_store& into);

class identity_changes {
 public:
  identity_changes(caf::actor_system& system, metadata_reach shard, std::shared_ptr<identity_store> store,
                   caf::actor spreader)
      : system_(system)
      , shard_(std::move(shard))
      , store_(std::move(store))
      , spreader_(std::move(spreader)) {}

  /// When change() returns: once the other nodes have it, or at once.
  enum class answers : std::uint8_t { once_spread, once_changed };
  /// Edits the page that has this name or id, as shard 0 holds it; `edit` may be called several times. Returns the
  /// names of the nodes that did not confirm it in time. Errors: those of `edit`; too_large (the page is full);
  /// not_leader, and others of shard 0: nothing was changed, but for unknown_outcome.
  [[nodiscard]] result<std::vector<std::string>> change(std::string_view name_or_id,
                                                        const std::function<result<void>(identity::page&)>& edit,
                                                        answers when = answers::once_spread);

  /// When keys were last used, as far as running nodes remember (last_use).
  [[nodiscard]] std::vector<std::uint32_t> uses_of(std::vector<std::string> ids) const;

  struct round {
    std::size_t changed = 0;           ///< keys
    std::optional<std::uint16_t> next; ///< the page to go on with; nothing: that was all
  };
  /// Edits all keys that `wants` picks, in pages from `from` on, for about a second. `edit` returns false for a key
  /// that is to go. Answers at once, each page once_changed. Errors: those of change().
  [[nodiscard]] result<round> change_keys(std::uint16_t from,
                                          const std::function<bool(const identity::credential&)>& wants,
                                          const std::function<bool(identity::credential&)>& edit);

 private:
  [[nodiscard]] std::vector<std::string> spread(std::uint16_t page, std::string value, answers when);

  caf::actor_system& system_;
  metadata_reach shard_;
  std::shared_ptr<identity_store> store_;
  caf::actor spreader_;
};

} // namespace burrow
