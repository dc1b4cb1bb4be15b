// Subscriptions: each stored message yields exactly one copy for each subscription that its queue had at that moment.
// The checker knows only logged commands and their replies. It notes which copies are owed, strikes off those that
// clients remove, and at the end none may be left. That no body is lost or left over is checked with all other bodies.
#pragma once

#include "cluster/sim/checkers/state_hashes.hpp"

#include <map>
#include <string>
#include <vector>

namespace burrow::sim {

class fanout_checker {
 public:
  void logged(const state_hashes::told& t, findings& found);

  /// The ids of the subscriptions that the log has created for this queue and not deleted.
  [[nodiscard]] std::vector<std::string> ids_of(const std::string& source) const;
  /// Describes a copy that is still owed; empty if there is none.
  [[nodiscard]] std::string first_missing() const;
  [[nodiscard]] std::uint64_t delivered() const { return delivered_; }

 private:
  struct subscription {
    std::string destination, dead_letter;
    instant expires;
  };
  struct copy {
    std::string source, id;
    subscription to;
    instant made;
    bool may_be_lost = false; ///< its subscription was deleted with the backlog, or its delayed original replaced
    place original{};
    instant due{}; ///< of a delayed copy for a URL
  };
  void take_subscribe(const std::string& source, const queue::subscribe& what, const queue::subscription_reply& reply);
  void take_insert(const state_hashes::told& t, const queue::insert& what);
  void take_removal(const std::string& from, const queue::message& removed, findings& found);
  /// An empty id stands for all.
  void end_subscriptions(const std::string& source, const std::string& id);

  std::map<std::string, std::map<std::string, subscription>> sources_; ///< by name, then by id
  std::multimap<hash128, copy> owed_;                                  ///< by body, which no two inserts share
  instant latest_;
  std::uint64_t delivered_ = 0;
};

} // namespace burrow::sim
