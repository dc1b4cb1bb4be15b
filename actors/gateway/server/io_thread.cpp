#include "actors/gateway/server/io_thread.hpp"

#include "actors/common/loop_scheduler.hpp"
#include "actors/gateway/server/connection/connection.hpp"
#include "actors/dispatch/dispatcher.hpp"
#include "actors/gateway/server/response_size.hpp"
#include "cluster/base/time_format.hpp"

#include <boost/asio/dispatch.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <fmt/compile.h>

#include <ctime>
#include <random>

namespace burrow {
namespace {

constexpr auto sweep_every = std::chrono::milliseconds{500};
constexpr unsigned sweeps_a_measure = 20;
constexpr std::size_t idle_looked_at_max = 64;
/// In one turn of the loop. With less, batches are so small that their syncs cost more than is won.
constexpr auto answers_for = std::chrono::microseconds{400};

std::vector<std::string_view> routes_of_dialects(const dialect_list& dialects) {
  std::vector<std::string_view> out;
  for (const auto& one : dialects) out.insert(out.end(), one->routes.begin(), one->routes.end());
  return out;
}

} // namespace

gateway_shared::gateway_shared(gateway_options given)
    : options(std::move(given))
    , metrics(options.registry, routes_of_dialects(options.dialects))
    , bound(options.connections_max, options.unopened_files)
    , buffers(options.buffered_bytes_max)
    , keep_alive("\r\nConnection: keep-alive\r\nKeep-Alive: timeout=" +
                 std::to_string(std::chrono::duration_cast<std::chrono::seconds>(options.idle_max).count())) {
  metrics.connections_max(bound.most(false));
  if (options.tls) metrics.certificate_expires(options.tls->expires_s());
}

std::string gateway_shared::where_admin_is(const http_request& request) const {
  const bool near =
      request.client.starts_with("127.") || request.client == "::1" || request.client.starts_with("::ffff:127.");
  if (!near || admin_ports.empty()) return "The admin API is served on a separate port.";
  return "The admin API is on port " + admin_ports + " of this node.";
}

io_thread::io_thread(gateway_shared& shared, caf::actor_system& system, caf::actor supervisor)
    : shared_(shared)
    , system_(system)
    , supervisor_(std::move(supervisor))
    , dialects_(create_dialects(shared.options))
    , gate_(shared.options.gate) {
  std::random_device chance;
  id_prefix_ = std::uint64_t{chance()} << 32 | chance();
  if (auto* const scheduler = loop_scheduler::of(system)) actors_ = &scheduler->add(io_);
  start_dispatcher();
  sweep();
}

io_thread::~io_thread() = default;

void io_thread::start_dispatcher() {
  dispatcher_options options;
  options.supervisor = supervisor_;
  options.routing = shared_.options.routing;
  options.forward = shared_.options.forward;
  options.partitions = shared_.options.partitions;
  options.deliver = [this](std::vector<call_ptr> done) {
    net::dispatch(io_, [this, calls = std::move(done)]() mutable { deliver(std::move(calls)); });
  };
  dispatcher_ = spawn_dispatcher(system_, std::move(options));
  dispatcher_->attach_functor([this](const caf::error& why) {
    if (why != caf::exit_reason::user_shutdown) net::post(io_, [this] { dispatcher_lost(); });
  });
}

void io_thread::dispatcher_lost() {
  if (stopping_) return;
  start_dispatcher();
  for (const auto& c : all()) c->pipeline().calls().dispatcher_lost();
}

void io_thread::adopt(tcp_socket socket, const listener_options& from) {
  const auto context = from.tls ? shared_.options.tls->context() : nullptr;
  auto made = std::make_shared<connection>(*this, std::move(socket), from, context, false);
  connections_.insert(made.get());
  made->start();
}

void io_thread::adopt_overflow(tcp_socket socket, const listener_options& from) {
  std::erase_if(overflow_, [](const auto& one) { return one.expired(); });
  if (overflow_.size() >= shared_.bound.overflow_max()) {
    if (const auto oldest = overflow_.front().lock()) oldest->close_for_room();
    overflow_.pop_front();
  }
  const auto context = from.tls ? shared_.options.tls->context() : nullptr;
  auto added = std::make_shared<connection>(*this, std::move(socket), from, context, true);
  connections_.insert(added.get());
  overflow_.push_back(added);
  added->start();
}

void io_thread::forget(connection* one) {
  connections_.erase(one);
  if (one->is_counted()) shared_.metrics.connections(--shared_.connections);
}

bool io_thread::close_oldest_idle() {
  connection* found = nullptr;
  std::size_t looked = 0;
  for (auto* one : idle_) {
    if (++looked > idle_looked_at_max) break;
    if (one->has_input()) continue;
    if (found == nullptr) found = one;
    if (one->is_taking()) continue; // better one whose client has read its answer
    found = one;
    break;
  }
  if (found != nullptr) found->close_for_room();
  return found != nullptr;
}

void io_thread::flush_soon() {
  if (std::exchange(flushing_, true)) return;
  // Behind what is ready in this turn of the loop: the requests of all those connections go in one message.
  net::post(io_, [this] {
    flushing_ = false;
    dispatcher_->eq_impl(caf::make_message_id(), nullptr, actors_, std::exchange(outbox_, {}));
    if (actors_ != nullptr) actors_->turn();
  });
}

void io_thread::submit(client_call_ptr pending) {
  pending->request.operation = pending->plan.operation;
  pending->request.options = pending->plan.options;
  outbox_.begin.push_back(std::move(pending));
  flush_soon();
}

void io_thread::withdraw(client_call_ptr pending) { outbox_.withdraw.push_back(std::move(pending)), flush_soon(); }
void io_thread::unclaim(client_call_ptr pending) {
  if (!pending->request.operation) return; // the dispatcher has never had it
  outbox_.unclaim.push_back(std::move(pending));
  flush_soon();
}

bool io_thread::is_behind() const {
  return answer_bytes_ > shared_.buffers.bytes_max() / std::max(1U, shared_.options.threads);
}

void io_thread::deliver(std::vector<call_ptr> done) {
  for (const auto& one : done) {
    auto& delivered = static_cast<client_call&>(*one);
    delivered.expected_bytes = expected_response_bytes(*delivered.outcome);
    answer_bytes_ += delivered.expected_bytes;
  }
  answers_.push_front({std::move(done)});
  if (!std::exchange(answering_, true)) answer_some();
}

/// Sockets are read in between, so the log writer has the next batch while this one is answered. Deliveries take turns:
/// one answer of a quiet queue does not wait for hundreds of a busy one, nor for several of 8 MiB.
void io_thread::answer_some() {
  const auto until = std::chrono::steady_clock::now() + answers_for;
  while (!answers_.empty()) {
    auto next = std::move(answers_.front());
    answers_.pop_front();
    auto one = std::static_pointer_cast<client_call>(std::move(next.calls[next.answered++]));
    answer_bytes_ -= one->expected_bytes;
    if (next.answered < next.calls.size()) answers_.push_back(std::move(next));
    resume(std::move(one));
    // Pause after the last response too: more deliveries may already be queued ahead of the sockets.
    if (std::chrono::steady_clock::now() >= until) return net::post(io_, [this] { answer_some(); });
  }
  answering_ = false;
}

void io_thread::resume(client_call_ptr one) {
  if (one->resume)
    std::exchange(one->resume, nullptr)->go();
  else
    unclaim(std::move(one)); // its client went while this was on the way here
}

void io_thread::yield(std::unique_ptr<resumer> who) {
  yielded_.push_back(std::move(who));
  if (yielded_.size() == 1) resume_yielded();
}

void io_thread::resume_yielded() {
  net::post(io_, [this] {
    yielded_.front()->go(); // it stays in line meanwhile, so that a yield() from there posts nothing
    yielded_.pop_front();
    if (!yielded_.empty()) resume_yielded();
  });
}

std::vector<std::shared_ptr<connection>> io_thread::all() const {
  std::vector<std::shared_ptr<connection>> out;
  out.reserve(connections_.size());
  for (auto* c : connections_) {
    if (auto kept = c->weak_from_this().lock()) out.push_back(std::move(kept));
  }
  return out;
}

void io_thread::sweep() {
  timer_.expires_after(sweep_every);
  timer_.async_wait([this](boost::system::error_code ec) {
    if (ec || stopping_) return;
    const auto now = std::chrono::steady_clock::now();
    for (const auto& c : all()) c->check(now);
    while (shared_.connections.load() > shared_.bound.most(true) && close_oldest_idle()) {
    }
    if (++shared_.sweeps % (sweeps_a_measure * std::max(1U, shared_.options.threads)) == 0) {
      measure_files();
      refresh_certificate();
    } else if (shared_.options.tls && shared_.options.tls->is_reload_requested()) {
      refresh_certificate();
    }
    sweep();
  });
}

/// The store opens more of them as it grows.
void io_thread::measure_files() {
  if (shared_.connections.load() == 0) return;
  net::post(shared_.background, [&shared = shared_] {
    shared.bound.measure(shared.connections.load());
    shared.metrics.connections_max(shared.bound.most(false));
  });
}

void io_thread::refresh_certificate() {
  if (!shared_.options.tls) return;
  net::post(shared_.background, [&shared = shared_] {
    const auto read = shared.options.tls->refresh();
    shared.metrics.certificate_expires(shared.options.tls->expires_s());
    if (!read) shared.metrics.certificate_reload_failed();
    if (read && *read) shared.metrics.certificate_reloaded();
    if ((!read || *read) && shared.options.tls_changed) shared.options.tls_changed(read);
  });
}

void io_thread::close_idle() {
  net::post(io_, [this] {
    for (const auto& c : all()) c->close_if_idle();
  });
}

void io_thread::close_all() {
  net::post(io_, [this] {
    for (const auto& c : all()) c->close();
  });
}

void io_thread::drain_dispatcher() {
  net::post(io_, [this] { caf::anon_send(dispatcher_, drain_dispatcher_atom::value); });
}

std::future<void> io_thread::undos_finished() {
  auto finished = std::make_shared<std::promise<void>>();
  net::post(io_, [this, finished] {
    outbox_.after_undos = [finished] { finished->set_value(); };
    flush_soon();
  });
  return finished->get_future();
}

void io_thread::stop() {
  net::post(io_, [this] {
    stopping_ = true;
    if (actors_ != nullptr) std::exchange(actors_, nullptr)->close();
    caf::anon_send_exit(dispatcher_, caf::exit_reason::user_shutdown);
    work_.reset();
    io_.stop();
  });
}

void io_thread::await_dispatcher() {
  caf::scoped_actor self{system_};
  self->wait_for(dispatcher_);
  dispatcher_ = nullptr;
}

std::string_view io_thread::date() {
  const auto now = static_cast<std::int64_t>(std::time(nullptr));
  if (now != date_at_) {
    date_ = format_time(instant{now * 1000}, time_format::http);
    date_at_ = now;
  }
  return date_;
}

std::string io_thread::new_request_id() {
  // Unique is enough: the prefix tells threads and starts apart.
  return fmt::format(FMT_COMPILE("{:08x}{:08x}"), id_prefix_ >> 32,
                     static_cast<std::uint32_t>(id_prefix_ + ++id_next_));
}

} // namespace burrow
