// Who is let in, and what is said of those who are not.
#include "actors/transport/core.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow::transport {
namespace {

std::string_view in_words(refusal why) {
  switch (why) {
  case refusal::malformed: return "it sent data that is malformed or exceeds a limit";
  case refusal::other_version: return "it runs an earlier release, or uses a different protocol version";
  case refusal::other_cluster: return "it belongs to another cluster";
  case refusal::own_id: return "it has this node's id: the data directory was copied, or the node connected to itself";
  case refusal::name_in_use: return "its name or its id is in use by another running node";
  case refusal::old_life: return "a newer process of that node has already connected";
  case refusal::wrong_node: return "the connection was intended for another node";
  case refusal::certificate: return "its certificate does not match its node name";
  case refusal::no_admission: return "this node is not accepting join requests, or has received too many";
  case refusal::tls: return "TLS with a certificate from the cluster's CA is required";
  case refusal::too_slow: return "it did not identify itself in time";
  case refusal::too_many: return "too many unidentified connections";
  case refusal::recovered:
    return "it belongs to the cluster from before the recovery, and was not included in the recovery";
  case refusal::none:
  case refusal::not_joined:
  case refusal::crossed: break;
  }
  return "unknown reason";
}

/// Of a stranger: nothing but what was checked gets into a line.
std::string name_of(const connection& one) {
  const auto& name = one.theirs().who.name;
  return name.empty() ? one.address() : fmt::format("{} ({})", one.address(), name);
}

} // namespace

standing core::standing_of(const node_identity& who) const {
  standing out;
  out.version_needed = options_.versions.stored;
  for (const auto& [id, p] : peers_) {
    if (id == who.node) out.life = p.life;
    else if (p.name == who.name && p.fast.up) out.name_taken = true;
    // A copy of a running node has its id under another name.
    if (id == who.node && p.fast.up && p.fast.up->theirs().who.name != who.name) out.name_taken = true;
  }
  return out;
}

refusal core::called_by(const std::shared_ptr<connection>& one) {
  if (one->stream() == stream_kind::join) {
    const auto asked = std::ranges::count_if(connections_, [](const auto& c) { return c->admission(); });
    const bool room = static_cast<std::size_t>(asked) < bounds::admissions_max;
    return options_.sinks.join && room ? refusal::none : refusal::no_admission;
  }
  const auto& who = one->theirs().who;
  if (!peers_.contains(who.node)) {
    const auto strange = std::ranges::count_if(peers_, [](const auto& p) { return !p.second.known; });
    if (static_cast<std::size_t>(strange) >= bounds::strange_peers_max) return refusal::too_many;
    peers_[who.node].name = who.name;
  }
  auto& to = peers_[who.node].of(one->stream());
  if (to.calling && to.calling->greeted() && self().node < who.node) return refusal::crossed;
  if (to.called) to.called->close("replaced by a newer incoming connection", true);
  to.called = one;
  return refusal::none;
}

void core::refused(const connection& one, refusal why, std::string_view more) {
  metrics_.refused(why);
  const auto before = limiter_.next(static_cast<std::size_t>(why), steady_clock::now());
  if (!before) return;
  say(level::warning, fmt::format("refused {} {}: {}{}{}{}", one.dialed() ? "the node at" : "a connection from",
                                  name_of(one), in_words(why), more.empty() ? "" : "; ", more,
                                  *before > 0 ? fmt::format(" ({} more since the last report)", *before) : ""));
}

void core::refused_by(const connection& one, refusal why) {
  discovery_.refused(one, why);
  if (!is_fault(why)) return;
  const auto sort = refusal_names.size() + std::min(static_cast<std::size_t>(why), refusal_names.size() - 1);
  if (!limiter_.next(sort, steady_clock::now())) return;
  if (why == refusal::recovered)
    return say(level::error,
               fmt::format("the node at {} refused this node: the cluster was recovered without it (burrow recover) "
                           "and has a new history. This node's data belongs to the old history. Keep its data "
                           "directory if any messages are missing, and rejoin with an empty one",
                           name_of(one)));
  if (why == refusal::name_in_use)
    return say(
        level::warning,
        fmt::format("the node at {} refused this node: name_in_use. A running node has its name or its id. If the "
                    "data directory is a copy, stop this node, empty the directory and start it with join",
                    name_of(one)));
  say(level::warning, fmt::format("the node at {} refused this node: {}", name_of(one), to_string(why)));
}

// ---- who calls ----------------------------------------------------------------------------------------------------

void core::adopt(tcp_socket socket) {
  const auto one = std::make_shared<connection>(*this, std::move(socket));
  std::size_t strangers = 0;
  std::shared_ptr<connection> oldest;
  for (const auto& other : connections_) {
    if (!other->stranger() || other->closed()) continue;
    ++strangers;
    if (!other->admission() && (!oldest || other->began() < oldest->began())) oldest = other;
  }
  if (strangers >= bounds::strangers_max) {
    // The oldest has to go, not the new one: a peer is through in milliseconds, and who sits here is none.
    refused(oldest ? *oldest : *one, refusal::too_many);
    if (!oldest) return;
    oldest->close("too many unidentified connections", true);
  }
  connections_.insert(one);
  one->accept();
}

} // namespace burrow::transport
