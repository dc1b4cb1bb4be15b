#include "node/server/old_directory.hpp"

#include "actors/transport/start.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/storage/format.hpp"
#include "node/base/files/audit.hpp"
#include "node/base/files/cluster_files.hpp"
#include "node/base/node_process.hpp"
#include "node/server/cluster_services.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <unistd.h>

#include <algorithm>
#include <set>
#include <thread>

namespace burrow {
namespace {

constexpr std::chrono::seconds greeting_interval{1};
constexpr int greetings_per_log_line = 60;

/// 0 if the store cannot be read. Opening it for writing would change its files, and might set it aside.
result<std::uint32_t> stored_format(const settings& with) {
  const auto lock = lock_directory(with.data);
  if (!lock) return lock.error();
  auto options = store_options(with);
  options.read_only = true;
  const auto store = rocks_store::open(options);
  const auto found =
      store ? (*store)->get(family::raft_state, keys::node_wide("node"), read_tier::disk) : store.error();
  const auto record = found ? codec::decode_node(found->value) : found.error();
  ::close(*lock);
  return record ? record->format : std::uint32_t{0};
}

struct member_releases {
  std::set<std::string> earlier; ///< the names of those that run an earlier release
  bool can_go_back = false;      ///< some member serves at version_oldest_served
};

/// A member that cannot be reached does not count.
result<member_releases> greet_members(const settings& with, const placement::map_order& known) {
  peer_transport_options options;
  options.self = {{}, {random_number() | 1U}, with.node, 1};
  if (!with.cluster_certificate.empty())
    options.tls = peer_transport_tls{{with.cluster_certificate, with.cluster_key, with.cluster_ca}};
  std::set<peer_address> addresses;
  const auto add = [&](const std::string& endpoints) {
    for (auto& address : peer_addresses_of(endpoints)) addresses.insert(std::move(address));
  };
  add(with.join); // members may have moved
  for (const auto& node : known.nodes)
    if (node.state != placement::node_state::gone) add(node.cluster);
  const auto peers = greet_peers(std::move(options), {addresses.begin(), addresses.end()});
  if (!peers) return peers.error();

  member_releases releases;
  for (const auto& [who, versions] : *peers) {
    const auto* const entry = placement::find(known.nodes, who.node);
    if (who.cluster != known.cluster || (entry != nullptr && entry->state == placement::node_state::gone)) continue;
    if (versions.supported < queue::version_supported) releases.earlier.insert(who.name);
    if (versions.stored == queue::version_oldest_served) releases.can_go_back = true;
  }
  return releases;
}

std::string old_members_text(std::uint32_t version, const std::set<std::string>& names) {
  return fmt::format("This directory has version {}, and {} {} an earlier release. Nothing was changed. Start this "
                     "node with its previous release again, or stop all nodes and start them with this one. That "
                     "cannot be undone.",
                     version, fmt::join(names, ", "), names.size() == 1 ? "runs" : "run");
}

} // namespace

result<std::uint16_t> await_old_members(const settings& with, const std::function<void(std::string)>& explain) {
  const auto file = read_cluster_file(with.data);
  if (!file) return file.error();
  if (!*file) return queue::version_supported;
  const auto& known = **file;
  // The map is synced before the format, so a crash can leave it ahead.
  if (known.map.version >= queue::version_oldest_served) return std::min(known.map.version, queue::version_supported);
  if (known.nodes.size() < 2) return queue::version_supported;
  const auto format = stored_format(with);
  if (!format) return format.error();
  if (*format >= keys::format_of_machine(queue::version_oldest_served)) return queue::version_oldest_served;

  for (int round = 0; !asked_to_end(); round = (round + 1) % greetings_per_log_line) {
    const auto members = greet_members(with, known);
    if (!members) return members.error();
    // Only a finalization leads to the oldest served version, so then this node has merely missed it.
    if (members->can_go_back || members->earlier.empty()) {
      explain({});
      return members->can_go_back ? queue::version_oldest_served : queue::version_supported;
    }
    const auto text = old_members_text(std::max(*format, keys::format_of_machine(known.map.version)), members->earlier);
    if (round == 0) spdlog::error("this node is not ready. {}", text);
    explain(text);
    std::this_thread::sleep_for(greeting_interval);
  }
  return error{errc::unavailable, "stopped while other nodes ran an earlier release; nothing was changed"};
}

result<void> raise_old_directory(const settings& with, data_directory& data, std::uint16_t version) {
  const auto before = data.identity.format;
  if (before >= keys::format_of_machine(queue::version_oldest_served)) return {};
  const audit_event event{"upgrade-finalize",
                          audit_user(),
                          "begins",
                          {},
                          {{"from", std::to_string(before)}, {"to", std::to_string(version)}}};
  if (auto noted = audit(with.data, event); !noted) return noted;
  if (auto raised = data.set_format(keys::format_of_machine(version)); !raised) return raised;
  spdlog::info("raised this directory from version {} to {}; the release that wrote it can no longer open it", before,
               version);
  return {};
}

} // namespace burrow
