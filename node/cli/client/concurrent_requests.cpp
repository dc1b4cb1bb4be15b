#include "node/cli/client/concurrent_requests.hpp"

#include <algorithm>
#include <exception>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <vector>

namespace burrow {
namespace {

constexpr std::size_t concurrent_connections_max = 16;
/// A connection costs a thread and a handshake. A short list also keeps its order this way.
constexpr std::size_t requests_per_connection_min = 16;

/// Hands out the indexes. Thread-safe.
class request_list {
 public:
  request_list(std::size_t count, const indexed_request& send, const std::function<void()>& on_sent)
      : count_(count)
      , send_(send)
      , on_sent_(on_sent) {}

  /// False if nothing is left to send.
  bool send_next(cli_client& client) {
    std::unique_lock lock{mutex_};
    if (next_ == count_ || !failures_.empty()) return false;
    const std::size_t index = next_++;
    lock.unlock();
    try {
      send_(client, index);
      lock.lock();
      on_sent_();
    } catch (...) {
      if (!lock.owns_lock()) lock.lock();
      failures_.emplace(index, std::current_exception());
    }
    return true;
  }

  /// Call it after all threads have ended.
  void throw_first_failure() const {
    if (!failures_.empty()) std::rethrow_exception(failures_.begin()->second);
  }

 private:
  const std::size_t count_;
  const indexed_request& send_;
  const std::function<void()>& on_sent_;
  std::mutex mutex_;
  std::size_t next_ = 0;
  std::map<std::size_t, std::exception_ptr> failures_;
};

/// Near a limit, requests would compete until one of them has used up its retries. So the first connection continues
/// alone.
bool has_room_for_more(const cli_client& client) { return client.has_spare_requests() && !client.has_retried(); }

std::vector<std::jthread> start_further_connections(const cli_client& client, std::size_t count, request_list& list) {
  std::vector<std::jthread> threads;
  while (threads.size() + 1 < count && has_room_for_more(client)) {
    auto other = client.with_new_connection();
    if (!other) break;
    try {
      threads.emplace_back([&list, own = std::move(*other)]() mutable {
        while (has_room_for_more(own) && list.send_next(own)) {
        }
      });
    } catch (const std::system_error&) { // the process may not have more threads
      break;
    }
  }
  return threads;
}

} // namespace

void send_concurrently(cli_client& client, std::size_t count, const indexed_request& send,
                       const std::function<void()>& on_sent) {
  request_list list(count, send, on_sent);
  const std::size_t connections = std::min(count / requests_per_connection_min, concurrent_connections_max);
  auto threads = start_further_connections(client, connections, list);
  while (list.send_next(client)) {
  }
  threads.clear();
  list.throw_first_failure();
}

} // namespace burrow
