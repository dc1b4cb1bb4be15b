#include "actors/identity/identity_actor.hpp"

#include "cluster/base/assert.hpp"

#include <caf/all.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace burrow {
namespace {

constexpr std::chrono::seconds compared_every{1};
/// A change is sent at most this often to a node that is alive: the message may be lost, or the node may be slow.
constexpr int sends_max = 4;

class identity_shell {
 public:
  static constexpr const char* actor_name = "identity";

  identity_shell(shell<identity_shell>* self, identity_actor_options options)
      : self_(self)
      , o_(std::move(options)) {
    BURROW_ASSERT(o_.store && o_.clock);
    o_.store->start(o_.clock().steady);
    if (o_.compares && o_.send) self_->delayed_send(self_, compared_every, tick_atom_v);
  }

  caf::behavior behavior() {
    return {
        [this](spread_identity& m) { spread(m); },
        [this](ask_key_uses& m) { ask_uses(m); },
        [this](const control_order_said& m) { heard(m); },
        [this](const members_changed& m) { members_ = m.members; },
        [this](const mapped_nodes& m) { mapped_ = m.states; },
        [this](const spread_overdue& m) { overdue(m.number); },
        [this](tick_atom) { compare(); },
        [this](stop_atom) { self_->quit(); },
    };
  }

 private:
  struct change {
    caf::actor from;
    std::uint64_t number = 0; ///< of the table that has it
    std::set<node_id> missing;
    std::string bytes;
    int sends = 1;
  };
  struct question {
    caf::actor from;
    std::vector<std::uint32_t> at_s; ///< the latest that anybody has said
    std::set<node_id> open;
  };

  /// Membership keeps a dead node for a day, even one that was replaced or decommissioned.
  [[nodiscard]] bool was_removed(const membership::member& one) const {
    const auto entry = mapped_.find(one.id);
    if (entry != mapped_.end() && entry->second == placement::node_state::gone) return true;
    if (mapped_.empty() || membership::is_here(one.state)) return false;
    return entry == mapped_.end() || entry->second == placement::node_state::leaving;
  }

  /// Every node that may still serve somebody. One that is held dead is told, too: perhaps only we are cut off from it.
  template <class Use>
  void each_other(Use use) const {
    if (!members_) return;
    for (const auto& m : *members_)
      if (m.id != o_.self && m.state != membership::member_state::left) use(m);
  }

  void spread(spread_identity& m) {
    const auto bytes = codec::encode_identity(codec::identity_pages{{{m.page, std::move(m.value)}}});
    change made{m.from, o_.store->about().number, {}, bytes};
    bool waits = false;
    each_other([&](const membership::member& one) {
      if (o_.send) o_.send(one.id, bytes);
      if (was_removed(one)) return;
      made.missing.insert(one.id);
      waits = waits || membership::is_here(one.state);
    });
    if (!m.from) return;
    if (!waits) return answer(made);
    changes_.emplace(++last_change_, std::move(made));
    self_->delayed_send(self_, o_.patience, spread_overdue{last_change_});
  }

  /// Returns whether there is a reason to wait longer.
  bool send_again(change& made) {
    if (!o_.send || ++made.sends > sends_max) return false;
    bool waits = false;
    each_other([&](const membership::member& one) {
      if (!made.missing.contains(one.id) || !membership::is_here(one.state)) return;
      o_.send(one.id, made.bytes);
      waits = true;
    });
    return waits;
  }

  void overdue(std::uint64_t number) {
    if (const auto open = changes_.find(number); open != changes_.end() && send_again(open->second)) {
      self_->delayed_send(self_, o_.patience, spread_overdue{number});
      return;
    }
    const auto late = changes_.extract(number);
    if (!late.empty()) answer(late.mapped());
    const auto unheard = questions_.extract(number);
    if (!unheard.empty()) self_->send(unheard.mapped().from, key_uses{std::move(unheard.mapped().at_s)});
  }

  void ask_uses(ask_key_uses& m) {
    question made{m.from, o_.store->uses_of(m.ids), {}};
    const auto bytes = codec::encode_identity(codec::identity_uses_question{++last_change_, std::move(m.ids)});
    each_other([&](const membership::member& one) {
      if (!o_.send || !membership::is_here(one.state)) return;
      o_.send(one.id, bytes);
      made.open.insert(one.id);
    });
    if (made.open.empty()) return self_->send(made.from, key_uses{std::move(made.at_s)});
    questions_.emplace(last_change_, std::move(made));
    self_->delayed_send(self_, o_.patience, spread_overdue{last_change_});
  }

  void uses_of(node_id from, const codec::identity_uses& theirs) {
    const auto at = questions_.find(theirs.number);
    if (at == questions_.end() || at->second.open.erase(from) == 0) return;
    auto& known = at->second.at_s;
    for (std::size_t i = 0; i < std::min(known.size(), theirs.at_s.size()); ++i)
      known[i] = std::max(known[i], theirs.at_s[i]);
    if (at->second.open.empty()) overdue(theirs.number);
  }

  void answer(const change& made) {
    identity_spread out;
    each_other([&](const membership::member& one) {
      if (made.missing.contains(one.id) && !was_removed(one)) out.missing.push_back(one.facts.name);
    });
    self_->send(made.from, std::move(out));
  }

  void has_it(node_id who, const identity::digest& theirs) {
    for (auto at = changes_.begin(); at != changes_.end();) {
      auto& made = at->second;
      if (theirs.number >= made.number) made.missing.erase(who);
      if (made.missing.empty())
        answer(made), at = changes_.erase(at);
      else
        ++at;
    }
  }

  void heard(const control_order_said& m) {
    if (m.kind != identity_order_kind || !o_.send) return;
    auto read = codec::decode_identity(m.bytes);
    if (!read) return;
    if (const auto* const theirs = std::get_if<codec::identity_digest>(&*read)) return digest_of(m.from, *theirs);
    if (const auto* const theirs = std::get_if<codec::identity_versions>(&*read)) return versions_of(m.from, *theirs);
    if (const auto* const theirs = std::get_if<codec::identity_uses>(&*read)) return uses_of(m.from, *theirs);
    if (const auto* const asked = std::get_if<codec::identity_uses_question>(&*read))
      return o_.send(m.from,
                     codec::encode_identity(codec::identity_uses{asked->number, o_.store->uses_of(asked->ids)}));
    for (auto& [page, value] : std::get<codec::identity_pages>(*read).pages) o_.store->take(page, std::move(value));
    const auto own = o_.store->about();
    o_.send(m.from, codec::encode_identity(codec::identity_digest{own, true}));
  }

  void digest_of(node_id from, const codec::identity_digest& theirs) {
    o_.store->heard(theirs.table, o_.clock().steady);
    const auto own = o_.store->about();
    // A node that compares nothing, as identity is off there, is heard by this.
    if (theirs.answer)
      has_it(from, theirs.table);
    else
      o_.send(from, codec::encode_identity(codec::identity_digest{own, true}));
    // Who has the lower number hears of ours, and asks in its turn.
    if (theirs.table.number >= own.number && theirs.table != own)
      o_.send(from, codec::encode_identity(o_.store->versions()));
  }

  void versions_of(node_id from, const codec::identity_versions& theirs) {
    auto [newer, lacking] = o_.store->newer_than(theirs);
    if (!newer.pages.empty()) o_.send(from, codec::encode_identity(newer));
    // Both lack something only if both have something: this ends with the next message.
    else if (lacking)
      o_.send(from, codec::encode_identity(o_.store->versions()));
  }

  void compare() {
    const auto bytes = codec::encode_identity(codec::identity_digest{o_.store->about(), false});
    each_other([&](const membership::member& one) { o_.send(one.id, bytes); });
    self_->delayed_send(self_, compared_every, tick_atom_v);
  }

  shell<identity_shell>* self_;
  identity_actor_options o_;
  member_list members_;
  std::map<node_id, placement::node_state> mapped_;
  std::map<std::uint64_t, change> changes_;     ///< that are on their way
  std::map<std::uint64_t, question> questions_; ///< that others have not all answered
  std::uint64_t last_change_ = 0;               ///< or question
};

} // namespace

caf::actor spawn_identity_actor(caf::actor_system& system, identity_actor_options options) {
  return system.spawn(run_shell<identity_shell, identity_actor_options>, std::move(options));
}

} // namespace burrow
