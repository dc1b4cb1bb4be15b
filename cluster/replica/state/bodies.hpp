// Replies and read results that come with bodies: from memory if they are there, else held until a reader brings them.
// Bodies being read are pinned: the delta that erases one is not written before.
//
// A reader serves its loads in order, so each tenant has only a few MiB with it. Its further responses wait here.
#pragma once

#include "cluster/replica/context.hpp"

#include <list>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace burrow {

[[nodiscard]] std::size_t body_bytes_of(const queue::answer& found);

class response_bodies {
 public:
  explicit response_bodies(replica_context& with)
      : in_(with) {}

  struct outcome {
    response what;
    std::optional<error> damage; ///< then `what` cannot be shown
  };
  /// Adds the bodies of the messages in it. Nothing: a reader brings some of them, and loaded() has the outcome.
  [[nodiscard]] std::optional<outcome> add_to(response what, const tenant_id& tenant, std::uint32_t by_ref_above);
  /// Likewise, with a bodies_effect as the response.
  [[nodiscard]] std::optional<outcome> serve(body_read what);
  [[nodiscard]] outcome loaded(body_load load, std::vector<loaded_item> values);

  [[nodiscard]] const std::multiset<body_key>& pinned() const { return pins_; }
  /// Whether the results of the tenant's reads already fill its share. Takes do not count, or they could starve reads.
  [[nodiscard]] bool has_backlog(const tenant_id& tenant) const;
  /// Forgets the pins, and every load of the replica. Returns the responses that waited for their bodies.
  [[nodiscard]] std::vector<response> drop_all();

 private:
  struct deferred_load {
    std::vector<load_item> items;
    body_load load;
  };
  struct tenant_loads {
    std::size_t started_bytes = 0;
    std::size_t read_bytes = 0; ///< of results of reads, started or not
    std::list<deferred_load> deferred;
  };
  [[nodiscard]] std::optional<outcome> fill(body_load load, std::uint32_t by_ref_above);
  void start_deferred(tenant_loads& loads);
  void release_share(const body_load& load);

  replica_context& in_;
  std::multiset<body_key> pins_;
  std::map<tenant_id, tenant_loads, std::less<>> tenants_; ///< each has a load with the reader
};

} // namespace burrow
