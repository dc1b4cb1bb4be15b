#include "cluster/replica/state/bodies.hpp"

#include "cluster/storage/keys.hpp"

namespace burrow {
namespace {

/// More bodies, and those behind one that is not in memory, the reader has cheaper together.
constexpr std::size_t looked_up_max = 4;
/// The memory of a message in a response, apart from its body.
constexpr std::size_t message_overhead_bytes = 1024;

struct references {
  std::vector<queue::body_ref> bodies;
  bool replayed = false; ///< of an earlier reply: its messages, and so their bodies, may be gone
};

references bodies_of(const queue::reply& reply) {
  references out;
  if (const auto* const take = std::get_if<queue::take_reply>(&reply)) {
    out.bodies.reserve(take->items.size());
    for (const auto& m : take->items) out.bodies.push_back(m.body);
    out.replayed = take->replayed;
  } else if (const auto* const targets = std::get_if<queue::targets_reply>(&reply)) {
    for (const auto& t : targets->items) {
      if (t.item) out.bodies.push_back(t.item->body);
    }
  }
  return out;
}

references bodies_of(const queue::answer& answer) {
  references out;
  if (const auto* const list = std::get_if<queue::messages_answer>(&answer)) {
    for (const auto& m : list->items) out.bodies.push_back(m.body);
  } else if (const auto* const one = std::get_if<queue::message_answer>(&answer)) {
    if (one->item) out.bodies.push_back(one->item->body);
  } else if (const auto* const leaving = std::get_if<queue::leaving_answer>(&answer)) {
    for (const auto& m : leaving->items) out.bodies.push_back(m.what.body);
  }
  return out;
}

references bodies_of(const response& what) {
  if (const auto* const read = std::get_if<answer_effect>(&what)) return bodies_of(*read->outcome);
  const auto& reply = std::get<reply_effect>(what);
  auto out = bodies_of(*reply.outcome);
  out.replayed = out.replayed || reply.repeated;
  return out;
}

body_key key_of(const queue::body_ref& ref) { return {ref.index, ref.n}; }

/// Whether these are the bytes that the message names, as far as they must be there.
std::optional<error> check_body(const queue::body_ref& ref, const shared_bytes& bytes, const body_load& load) {
  // The reference of a body_read is not from this state. The message may be deleted here already, or the log may hold
  // an entry of a former leader at that index. Neither is damage, and the requester verifies the bytes.
  if (std::holds_alternative<bodies_effect>(load.what)) return std::nullopt;
  if (!bytes.present() && load.may_be_gone) return std::nullopt;
  if (bytes.present() && bytes.size() == ref.size && hash_of(bytes.view()) == ref.hash) return std::nullopt;
  const std::string how = bytes.present() ? "corrupt" : "missing";
  return error{errc::corrupt, "a message's body is " + how};
}

std::vector<shared_bytes>& bodies_in(response& what) {
  return std::visit([](auto& w) -> std::vector<shared_bytes>& { return w.bodies; }, what);
}

} // namespace

std::size_t body_bytes_of(const queue::answer& found) {
  std::size_t bytes = 0;
  for (const auto& body : bodies_of(found).bodies) bytes += body.size;
  return bytes;
}

std::optional<response_bodies::outcome> response_bodies::add_to(response what, const tenant_id& tenant,
                                                                std::uint32_t by_ref_above) {
  auto refs = bodies_of(what);
  if (refs.bodies.empty()) return outcome{std::move(what), {}};
  return fill({std::move(what), refs.replayed, std::move(refs.bodies), {}, tenant}, by_ref_above);
}

std::optional<response_bodies::outcome> response_bodies::serve(body_read what) {
  return fill({bodies_effect{what.from}, true, std::move(what.refs), {}}, 0);
}

std::optional<response_bodies::outcome> response_bodies::fill(body_load load, std::uint32_t by_ref_above) {
  std::vector<shared_bytes> found(load.bodies.size());
  std::vector<load_item> items;
  for (std::size_t i = 0; i < load.bodies.size(); ++i) {
    const auto& ref = load.bodies[i];
    if (by_ref_above > 0 && ref.size > by_ref_above) continue;
    found[i] = in_.bodies.find(key_of(ref));
    if (found[i].present()) continue;
    auto key = keys::body(in_.options.shard, in_.record.generation, ref.index, ref.n);
    const bool is_for_reader = !items.empty() || load.bodies.size() - i > looked_up_max;
    auto got = is_for_reader ? errc::not_here : in_.source.get(family::body, key, read_tier::memory);
    if (got) {
      if (got->found) found[i] = shared_bytes(std::move(got->value));
      if (auto damage = check_body(ref, found[i], load)) return outcome{std::move(load.what), damage};
    } else if (got.code() == errc::not_here) {
      items.reserve(load.bodies.size());
      items.push_back({family::body, std::move(key), ref.size});
      load.asked.push_back(i);
      load.bytes += ref.size + message_overhead_bytes;
      pins_.insert(key_of(ref));
    } else {
      return outcome{std::move(load.what), got.error()};
    }
  }
  bodies_in(load.what) = std::move(found);
  if (items.empty()) {
    return outcome{std::move(load.what), {}};
  }
  tenant_loads& loads = tenants_[load.tenant];
  if (std::holds_alternative<answer_effect>(load.what)) loads.read_bytes += load.bytes;
  loads.deferred.push_back({std::move(items), std::move(load)});
  start_deferred(loads);
  return std::nullopt;
}

void response_bodies::start_deferred(tenant_loads& loads) {
  for (; !loads.deferred.empty() && loads.started_bytes < limits::tenant_body_load_bytes_max;
       loads.deferred.pop_front()) {
    auto& [items, load] = loads.deferred.front();
    loads.started_bytes += load.bytes;
    in_.loads.start(std::move(items), std::move(load));
  }
}

void response_bodies::release_share(const body_load& load) {
  const auto found = tenants_.find(load.tenant);
  BURROW_ASSERT(found != tenants_.end());
  tenant_loads& loads = found->second;
  loads.started_bytes -= load.bytes;
  if (std::holds_alternative<answer_effect>(load.what)) loads.read_bytes -= load.bytes;
  start_deferred(loads);
  if (loads.started_bytes == 0) tenants_.erase(found);
}

bool response_bodies::has_backlog(const tenant_id& tenant) const {
  const auto found = tenants_.find(tenant);
  return found != tenants_.end() && found->second.read_bytes >= limits::tenant_body_load_bytes_max;
}

std::vector<response> response_bodies::drop_all() {
  pins_.clear();
  auto dropped = in_.loads.drop_all();
  for (auto& [tenant, loads] : std::exchange(tenants_, {}))
    for (auto& deferred : loads.deferred) dropped.push_back(std::move(deferred.load.what));
  return dropped;
}

response_bodies::outcome response_bodies::loaded(body_load load, std::vector<loaded_item> values) {
  BURROW_ASSERT(values.size() == load.asked.size());
  release_share(load);
  auto& found = bodies_in(load.what);
  for (std::size_t i = 0; i < values.size(); ++i) {
    const auto& ref = load.bodies[load.asked[i]];
    pins_.erase(pins_.find(key_of(ref)));
    if (!values[i].value) return {std::move(load.what), values[i].value.error()};
    auto& got = std::get<store::lookup>(*values[i].value);
    auto& into = found[load.asked[i]];
    if (got.found) into = shared_bytes(std::move(got.value));
    if (auto damage = check_body(ref, into, load)) return {std::move(load.what), damage};
  }
  return {std::move(load.what), {}};
}

} // namespace burrow
