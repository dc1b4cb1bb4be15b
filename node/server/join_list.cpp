#include "node/server/join_list.hpp"

#include "node/base/settings/listen_address.hpp"
#include "node/base/node_process.hpp"
#include "node/base/settings/settings.hpp"

#include <algorithm>
#include <thread>

namespace burrow {
namespace {

bool has_host_name(const std::string& address) {
  const auto parsed = parse_endpoint(address);
  return parsed && !transport::is_numeric_host(parsed->host);
}

} // namespace

std::optional<std::string> join_list::entry_of(const std::string& address) {
  if (std::ranges::find(entries_, address) != entries_.end()) return address;
  const auto wanted = parse_endpoint(address);
  if (!wanted) return std::nullopt;
  const auto own = hosts_.lookup(wanted->host).addresses;
  for (const auto& entry : entries_) {
    const auto listed = parse_endpoint(entry);
    if (!listed || listed->port != wanted->port) continue;
    if (std::ranges::find_first_of(own, hosts_.lookup(listed->host).addresses) != own.end()) return entry;
  }
  return std::nullopt;
}

std::optional<std::string> join_list::await_own_entry(const std::string& address) {
  const bool names = has_host_name(address) || std::ranges::any_of(entries_, has_host_name);
  const auto deadline = std::chrono::steady_clock::now() + own_name_patience;
  for (;;) {
    auto entry = entry_of(address);
    if (entry || !names || asked_to_end() || std::chrono::steady_clock::now() >= deadline) return entry;
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

} // namespace burrow
