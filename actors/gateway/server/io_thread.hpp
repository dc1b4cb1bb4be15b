// One Asio thread of the gateway: its connections, its dispatcher, its dialects, and the one timer that sweeps
// deadlines. Everything here but submit-side hand-over is touched by that thread alone.
#pragma once

#include <utility>

#include "actors/gateway/api/dialect_set.hpp"
#include "actors/gateway/server/buffer_budget.hpp"
#include "actors/gateway/server/client_call.hpp"
#include "actors/gateway/server/connection_bound.hpp"
#include "actors/gateway/server/gateway_actor.hpp"
#include "actors/gateway/server/gateway_metrics.hpp"
#include "actors/gateway/server/recent_settings.hpp"
#include "actors/gateway/access/refusal_pace.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <caf/actor.hpp>
#include <caf/actor_system.hpp>

#include <atomic>
#include <deque>
#include <future>
#include <list>
#include <mutex>
#include <unordered_set>

namespace burrow {

namespace net = boost::asio;
using io_executor = net::io_context::executor_type;
using tcp_socket = net::basic_stream_socket<net::ip::tcp, io_executor>;
using steady_time = std::chrono::steady_clock::time_point;
using steady_timer =
    net::basic_waitable_timer<std::chrono::steady_clock, net::wait_traits<std::chrono::steady_clock>, io_executor>;

class connection;
class loop_unit;

/// What all threads of one gateway share.
struct gateway_shared {
  gateway_options options;
  gateway_metrics metrics;
  net::thread_pool background{1}; ///< collects metrics, which is slow
  std::atomic<std::size_t> connections{0};
  connection_bound bound;
  buffer_budget buffers;
  recent_settings known_settings;
  const std::string keep_alive; ///< the fields of an answer that another request may follow
  std::atomic<unsigned> sweeps{0};
  std::atomic<bool> draining{false};
  std::mutex mutex;
  std::vector<std::string> not_ready; ///< guarded by mutex
  std::string admin_ports;            ///< for people; set before any thread runs
  std::string client_url;             ///< how this machine reaches the native API, without TLS if possible; likewise

  explicit gateway_shared(gateway_options given);
  /// For who asks a public listener for administration. The port is told on this machine alone.
  [[nodiscard]] std::string where_admin_is(const http_request& request) const;
};

class io_thread {
 public:
  io_thread(gateway_shared& shared, caf::actor_system& system, caf::actor supervisor);
  ~io_thread();
  io_thread(const io_thread&) = delete;
  io_thread& operator=(const io_thread&) = delete;

  void run() { io_.run(); }
  [[nodiscard]] net::io_context& io() { return io_; }
  [[nodiscard]] gateway_shared& shared() { return shared_; }
  [[nodiscard]] const dialect_set& dialects() const { return dialects_; }
  [[nodiscard]] const burrow::gate& gate() const { return gate_; }
  [[nodiscard]] refusal_pace& refusals() { return refusals_; }

  // From this thread.
  void adopt(tcp_socket socket, const listener_options& from);
  /// Takes a connection for which there is no room, so that a health probe passes on a busy node. Of these the oldest
  /// makes way for a new one.
  void adopt_overflow(tcp_socket socket, const listener_options& from);
  void submit(client_call_ptr pending);
  void withdraw(client_call_ptr pending);
  void unclaim(client_call_ptr pending);
  /// For long work in slices: of all who wait here, one goes on in each turn of the loop.
  void yield(std::unique_ptr<resumer> who);
  /// Whether the results that wait for this thread have more bytes than its part of the buffers.
  [[nodiscard]] bool is_behind() const;
  void forget(connection* one);
  /// Connections that may be closed when there are too many: those without a request, the one idle for longest first.
  [[nodiscard]] std::list<connection*>& idle() { return idle_; }
  bool close_oldest_idle(); ///< false: there is none
  /// The value of a Date field; made once a second.
  [[nodiscard]] std::string_view date();
  [[nodiscard]] std::string new_request_id();

  // From any thread.
  void close_idle();
  void close_all();
  void drain_dispatcher();
  /// Becomes ready when the dispatcher has finished the undos that this thread has requested so far, and its own.
  [[nodiscard]] std::future<void> undos_finished();
  void stop();
  /// After stop(), once run() has returned: the dispatcher calls into this object, so its end is waited for.
  void await_dispatcher();

 private:
  void start_dispatcher();
  void dispatcher_lost();
  void flush_soon();
  void deliver(std::vector<call_ptr> done);
  void resume(client_call_ptr one);
  void answer_some();
  void resume_yielded();
  void sweep();
  void measure_files();
  void refresh_certificate();
  [[nodiscard]] std::vector<std::shared_ptr<connection>> all() const;

  gateway_shared& shared_;
  // Outlives the loop, whose end destroys the coroutines of connections that are still open.
  std::unordered_set<connection*> connections_;
  std::list<connection*> idle_;
  caf::actor_system& system_;
  caf::actor supervisor_;
  net::io_context io_{1};
  loop_unit* actors_ = nullptr; ///< those that run on this thread; null: all are with CAF's workers
  net::executor_work_guard<io_executor> work_{io_.get_executor()};
  steady_timer timer_{io_};
  const dialect_set dialects_;
  burrow::gate gate_;
  refusal_pace refusals_;
  caf::actor dispatcher_;
  dispatcher_work outbox_;
  struct delivery {
    std::vector<call_ptr> calls;
    std::size_t answered = 0;
  };
  std::deque<delivery> answers_; ///< with calls that are not answered yet
  std::size_t answer_bytes_ = 0; ///< client_call::expected_bytes of those calls
  bool answering_ = false;       ///< answer_some() is running or posted
  std::deque<std::unique_ptr<resumer>> yielded_;
  std::deque<std::weak_ptr<connection>> overflow_; ///< oldest first
  bool flushing_ = false, stopping_ = false;
  std::string date_;
  std::int64_t date_at_ = 0;
  std::uint64_t id_prefix_ = 0, id_next_ = 0;
};

} // namespace burrow
