#include "actors/gateway/api/guarded_request.hpp"

namespace burrow {

step guarded_request::read_settings() {
  if (++reads_ > step_attempts_max) return error{errc::busy, "The queue keeps being deleted. Retry."};
  auto read = run<queue::settings_answer>(queue::get_settings{}, [this](const queue::settings_answer& found) {
    auto next = build(found.value, found.revision);
    return next.is_refusal() && may_be_cached() ? read_settings() : std::move(next);
  });
  read.allow_cached_settings = may_be_cached();
  return read;
}

} // namespace burrow
