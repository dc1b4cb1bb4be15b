// Reads that a reader carries out for a replica: what each is for, and which values are still in use. Numbered in the
// order in which they were asked for, so that a delta knows which of them may have missed it (overlay.hpp).
#pragma once

#include "cluster/replica/effect.hpp"
#include "cluster/replica/state/state_view.hpp"

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

namespace burrow {

/// What was loaded of the state for one call of the machine, until that call succeeds.
struct load_holder {
  loaded_set got;
  std::vector<load_id> held;
  bool loading = false;

  /// Errors: of the store.
  [[nodiscard]] result<void> add(const std::vector<load_item>& items, std::vector<loaded_item> values);
};

/// A reply or a read result that is complete but for its bodies.
using response = std::variant<reply_effect, answer_effect, bodies_effect>;

struct state_load {
  load_holder* into; ///< must outlive the load or be released
  std::vector<load_item> items;
};
struct body_load {
  response what;
  bool may_be_gone = false;
  std::vector<queue::body_ref> bodies; ///< all of the response, in order
  std::vector<std::size_t> asked;      ///< which of them are being read
  tenant_id tenant{};                  ///< whose share of the reader it uses
  std::size_t bytes = 0;               ///< of that share
};
/// An append waits for bodies that are on disk only.
struct send_load {
  raft::peer_message message;
  std::vector<std::pair<std::size_t, std::size_t>> asked; ///< entry, body in it
};
/// Old entries for a follower that is behind.
struct fetch_load {
  term in;
};
/// Of the state that is pinned for a follower.
struct session_load {
  raft::session_id session;
  std::optional<bulk_message> ask; ///< none: its `applied` record, to begin with
};
using load_purpose = std::variant<state_load, body_load, send_load, fetch_load, session_load>;

class load_table {
 public:
  /// Adds a load_effect to `effects` for each load.
  explicit load_table(std::vector<replica_effect>& effects)
      : effects_(effects) {}

  load_id start(std::vector<load_item> items, load_purpose purpose, raft::session_id from = {});
  /// Keys and pages of the state, for `holder`; in use until it is released.
  void start(load_holder& holder, std::vector<load_item> items);
  /// The values have come. Nothing: whoever asked has been answered otherwise.
  [[nodiscard]] std::optional<load_purpose> finish(load_id id);
  /// False if it held nothing.
  bool release(load_holder& holder);
  /// Forgets all that is under way and in use. Returns what waited for its bodies, in order.
  [[nodiscard]] std::vector<response> drop_all();

  [[nodiscard]] load_id last() const { return last_; }
  /// The first load of the state that is under way or whose values are in use.
  [[nodiscard]] std::optional<load_id> oldest_in_use() const;

 private:
  std::vector<replica_effect>& effects_;
  std::map<load_id, load_purpose> open_;
  std::set<load_id> in_use_;
  load_id last_;
};

} // namespace burrow
