// One request to a dispatcher. From its submission until it is delivered, `outcome` and `number` are the dispatcher's.
// A caller can derive from it to keep its own state with the request.
#pragma once

#include "actors/common/operation.hpp"
#include "actors/dispatch/operation_options.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace burrow {

struct dispatch_request {
  std::shared_ptr<burrow::operation> operation;
  operation_options options{};
};

struct call {
  dispatch_request request;
  std::shared_ptr<operation_result> outcome;
  std::uint64_t number = 0; ///< the dispatcher's own

  // Of what another node asked for (forward_server.hpp).
  unsigned hops = 0; ///< how many nodes passed it on; 0 = a client of ours asked
  node_id sender;
  duration patience{0};
  std::uint64_t forward_id = 0; ///< the forward server's own
  bool is_withdrawn = false;    ///< likewise: the sender will not resend it
};
using call_ptr = std::shared_ptr<call>;

/// Asio thread → its dispatcher: all that came up in one turn of the loop.
struct dispatcher_work {
  std::vector<call_ptr> begin;
  std::vector<call_ptr> withdraw; ///< their clients are gone
  std::vector<call_ptr> unclaim;  ///< claims whose answer could not be written at all
  /// Forwarded long polls whose sender is out of reach, and may resend them.
  std::vector<call_ptr> disconnect{};
  std::vector<call_ptr> end_wait{};    ///< forwarded takes whose sender is stopping
  std::function<void()> after_undos{}; ///< if set, it is called as soon as no claim is being undone
};

} // namespace burrow
