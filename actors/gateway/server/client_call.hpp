// A call that a connection waits for. Only the connection's thread uses the members that this adds.
#pragma once

#include "actors/dispatch/call.hpp"
#include "actors/gateway/api/dialect.hpp"

#include <memory>

namespace burrow {

/// Goes on with a coroutine that waits; a move-only handler behind a plain interface.
struct resumer {
  virtual ~resumer() = default;
  virtual void go() = 0;
};

struct client_call : call {
  burrow::plan plan;               ///< io_thread::submit() copies its operation and options for the dispatcher
  std::unique_ptr<resumer> resume; ///< null once it was resumed
  std::size_t expected_bytes = 0;  ///< expected_response_bytes() of its outcome, from its delivery on
};
using client_call_ptr = std::shared_ptr<client_call>;

} // namespace burrow
