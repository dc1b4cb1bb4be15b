#include "actors/transport/core.hpp"

#include <fmt/format.h>

namespace burrow::transport {

core::core(peer_transport_options options)
  : options_(std::move(options)), metrics_(options_.registry), random_(options_.seed) {
  gate_->io = &io_;
}

core::~core() { clear(); }

void core::begin() {
  listener_.accept();
  sweep();
}

void core::clear() {
  {
    const std::lock_guard lock{gate_->mutex};
    gate_->io = nullptr;
  }
  for (const auto& one : connections_) one->finish();
  peers_.clear();
  connections_.clear();
}

void core::end() {
  net::post(io_, [this] {
    ending_ = true;
    listener_.close();
    sweep_timer_.cancel();
    for (auto& [id, p] : peers_) p.fast.again.reset(), p.bulk.again.reset();
    for (const auto& one : connections_) one->close("this node is stopping", true);
    work_.reset();
    if (connections_.empty()) return;
    // All of them end within a few turns; this bounds the wait.
    end_timer_.expires_after(std::chrono::milliseconds{200});
    end_timer_.async_wait([this](error_code wrong) {
      if (!wrong) io_.stop();
    });
  });
}

void core::become(node_identity self) {
  options_.self = std::move(self);
  for (const auto& one : connections_) one->close("this node's identity changed", true);
  for (auto& [id, p] : peers_) dial_later(id, stream_kind::fast, duration{0});
}

void core::drain() {
  for (const auto& name : outbox_.take_dirty()) {
    if (name.peer == node_id{}) {
      for (auto& f : outbox_.take_own()) received({self().node, f.kind, f.shard, std::string(f.bytes.view())});
      continue;
    }
    const auto found = peers_.find(name.peer);
    if (found == peers_.end()) continue;
    if (const auto to = found->second.of(name.stream).up) to->flush();
  }
}

void core::ask(std::string host, std::uint16_t port, std::string question,
               std::function<void(result<std::string>)> done) {
  const auto one = std::make_shared<connection>(*this, stream_kind::join, node_id{});
  connections_.insert(one);
  one->ask(std::move(host), port, std::move(question), std::move(done));
}

void core::question(const std::shared_ptr<connection>& one, std::string text) {
  const std::weak_ptr<connection> kept = one;
  options_.sinks.join(std::move(text), one->address(), [gate = gate_, kept](std::string answer) {
    const std::lock_guard lock{gate->mutex};
    if (!gate->io) return;
    net::post(*gate->io, [kept, text = std::move(answer)] {
      if (const auto to = kept.lock()) to->answer(text);
    });
  });
}

void core::sweep() {
  sweep_timer_.expires_after(bounds::sweep_every);
  sweep_timer_.async_wait([this](error_code ec) {
    if (ec || ending_) return;
    const auto now = steady_clock::now();
    for (const auto& one : connections_) one->check(now, sweep_timer_.expiry());
    const bool missing = std::ranges::any_of(peers_, [](const auto& p) { return p.second.known && !p.second.fast.up; });
    const auto connected = [this](node_id id) { return peers_.contains(id) && peers_.at(id).fast.up != nullptr; };
    for (auto& probe : discovery_.search(now, missing, connected)) connections_.insert(std::move(probe));
    if (options_.sinks.seeds && self().cluster != hash128{}) options_.sinks.seeds(discovery_.reports());
    if (const auto news = certificates_.look(now)) {
      if (*news) {
        say(level::info, "certificates reloaded");
      } else {
        say(level::error,
            fmt::format("cannot reload the certificates, keeping the previous ones: {}", news->error().context));
      }
    }
    sweep();
  });
}

// ---- words --------------------------------------------------------------------------------------------------------

void core::say(level how, std::string text) const {
  if (options_.sinks.log) options_.sinks.log(how, "peer transport: " + std::move(text));
}

std::optional<std::size_t> line_limiter::next(std::size_t sort, steady_time now) {
  auto& last = last_[sort];
  if (last.at != steady_time{} && now - last.at < bounds::log_every) {
    ++last.since;
    return std::nullopt;
  }
  last.at = now;
  return std::exchange(last.since, 0);
}

void core::tell(node_id id, bool up, std::uint64_t life) {
  if (options_.sinks.link) options_.sinks.link({id, up, life});
}

} // namespace burrow::transport
