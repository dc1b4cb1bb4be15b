#include "actors/transport/host_cache.hpp"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>

namespace burrow::transport {
namespace {

constexpr std::chrono::seconds host_fresh_for{1};
constexpr std::size_t hosts_max = 256, addresses_per_host_max = 64;

resolved_host query_host(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* first = nullptr;
  if (const int code = ::getaddrinfo(host.c_str(), nullptr, &hints, &first); code != 0)
    return {{}, "cannot resolve " + host + ": " + ::gai_strerror(code), code != EAI_NONAME && code != EAI_NODATA};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(first, ::freeaddrinfo);
  resolved_host out;
  for (const auto* at = first; at != nullptr && out.addresses.size() < addresses_per_host_max; at = at->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(at->ai_addr, at->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) continue;
    const std::string address = text.data();
    if (std::ranges::find(out.addresses, address) == out.addresses.end()) out.addresses.push_back(address);
  }
  if (out.addresses.empty()) out.failure = host + " has no address";
  return out;
}

} // namespace

bool is_numeric_host(const std::string& host) { return !query_host(host, AI_NUMERICHOST).addresses.empty(); }

resolved_host resolve_host(const std::string& host) { return query_host(host, 0); }

struct host_cache::table {
  struct entry {
    resolved_host latest;
    std::chrono::steady_clock::time_point stale_at{};
    bool running = false; ///< such an entry is never erased
  };
  std::mutex mutex;
  std::map<std::string, entry> entries;

  void store(const std::string& host, resolved_host found) {
    const std::lock_guard lock{mutex};
    auto& known = entries[host];
    if (!found.temporary || known.latest.addresses.empty()) known.latest = std::move(found);
    known.stale_at = std::chrono::steady_clock::now() + host_fresh_for;
    known.running = false;
  }
};

host_cache::host_cache()
    : table_(std::make_shared<table>()) {}

resolved_host host_cache::lookup(const std::string& host) {
  if (auto numeric = query_host(host, AI_NUMERICHOST); !numeric.addresses.empty()) return numeric;
  const std::lock_guard lock{table_->mutex};
  auto& entries = table_->entries;
  if (entries.size() >= hosts_max && !entries.contains(host)) {
    std::erase_if(entries, [](const auto& item) { return !item.second.running; });
    if (entries.size() >= hosts_max) return {{}, "cannot resolve " + host + ": too many lookups are running", true};
  }
  auto& known = entries[host];
  if (known.running || std::chrono::steady_clock::now() < known.stale_at) return known.latest;
  try {
    std::thread([shared = table_, host] { shared->store(host, resolve_host(host)); }).detach();
    known.running = true;
  } catch (const std::system_error& refused) {
    if (known.latest.addresses.empty()) return {{}, "cannot resolve " + host + ": " + refused.what(), true};
  }
  return known.latest;
}

} // namespace burrow::transport
