#include "cluster/queue/records/shared_bodies.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/subscription_records.hpp"

namespace burrow::queue {
namespace {

/// Returns whether other references remain.
bool remove_holder(draft& state, const body_ref& body) {
  const std::string key = key::shared_body(body);
  const auto stored = state.get(key);
  if (!state.ok()) return true;
  BURROW_ASSERT(stored);
  auto count = decode_shared_body(key, *stored);
  BURROW_ASSERT(count);
  if (--count->holders == 0)
    state.erase(key, *stored);
  else
    state.put(key, encode(*count), *stored);
  return count->holders > 0;
}

} // namespace

void share_body(draft& state, const body_ref& body, std::uint64_t holders) {
  state.put(key::shared_body(body), encode(shared_body{body, holders}), std::nullopt);
}

void add_holder(draft& state, const body_ref& body) {
  const std::string key = key::shared_body(body);
  const auto stored = state.get(key);
  const auto before = stored ? decode_shared_body(key, *stored) : std::nullopt;
  state.put(key, encode(shared_body{body, before ? before->holders + 1 : 1}), stored);
}

void release_shared_bodies(draft& state, std::vector<body_ref>& released) {
  std::erase_if(released, [&](const body_ref& body) { return body.shared && remove_holder(state, body); });
}

} // namespace burrow::queue
