#include "actors/webhooks/sender_actor.hpp"

#include "actors/queue/queue_actor.hpp"
#include "actors/replica/replica_handles.hpp"

#include <caf/all.hpp>
#include <spdlog/spdlog.h>

namespace burrow::webhooks {
namespace {

constexpr duration stop_grace{3'000};

struct sender_actor_options {
  tenant_id tenant;
  std::shared_ptr<const queue_settings> common;
  services helpers;
  caf::actor supervisor;
  std::shared_ptr<client> shared;
};

/// For callbacks that may outlive the actor, and must not keep it alive.
template <class Message>
void send_if_alive(const caf::actor_addr& to, Message message) {
  if (const auto handle = caf::actor_cast<caf::actor>(to)) caf::anon_send(handle, std::move(message));
}

class sender_actor {
 public:
  static constexpr const char* actor_name = "webhook_sender";

  sender_actor(shell<sender_actor>* self, sender_actor_options options)
      : self_(self)
      , o_(std::move(options))
      , replicas_(self, o_.common->nodes_supervisor)
      , core_(o_.shared->join(self->id(), [to = self->address()] { send_if_alive(to, flush_atom_v); })) {
    self_->monitor(o_.supervisor);
    self_->set_down_handler([this](const caf::down_msg& m) {
      if (m.source == o_.supervisor.address()) return self_->quit(caf::exit_reason::user_shutdown);
      replicas_.down(m);
    });
  }
  ~sender_actor() { o_.shared->leave(self_->id()); }
  sender_actor(const sender_actor&) = delete;
  sender_actor& operator=(const sender_actor&) = delete;

  caf::behavior behavior() {
    return {
        [this](const assign_source& m) {
          core_.assign(m.source, m.destinations, now().steady);
          flush_later();
        },
        [this](const became_takeable& m) {
          core_.notice(m.queue.queue, m.count > 0, now().steady);
          flush_later();
        },
        [this](const attempt_ended& m) {
          core_.responded(m.number, m.outcome, now().steady);
          flush_later();
        },
        [this](shard_results& m) { on_results(m); },
        [this](const replicas& m) { replicas_.adopt(m); },
        [this](const services& m) {
          o_.helpers = m;
          rearm_and_flush();
        },
        [this](tick_atom) { rearm_and_flush(); },
        [this](flush_atom) { flush(); },
        [](const make_room&) {}, // meant for idle queue actors
        [this](stop_atom) {
          core_.stop();
          quit_at_ = std::min(quit_at_, now().steady + stop_grace);
          flush_later();
        },
    };
  }

 private:
  [[nodiscard]] caf::actor me() const { return caf::actor_cast<caf::actor>(self_); }
  [[nodiscard]] clock_reading now() const { return o_.common->clock(); }

  void on_results(shard_results& m) {
    const auto at = now();
    for (auto& reply : m.replies) core_.replied(std::move(reply), at);
    for (const auto& answer : m.answers) core_.answered(answer, at);
    flush_later();
  }

  void rearm_and_flush() {
    armed_ = duration::max();
    flush_later();
  }

  void flush_later() {
    if (!std::exchange(is_flushing_, true)) self_->send(self_, flush_atom_v);
  }

  void flush() {
    is_flushing_ = false;
    const auto at = now();
    auto effects = core_.take_effects(at);
    for (const auto& line : effects.log_lines) spdlog::warn("{}", line);
    for (auto& [shard, calls] : effects.calls) send_calls(shard, calls);
    for (auto& request : effects.requests) {
      auto done = [to = self_->address(), number = request.number](attempt_outcome outcome) {
        send_if_alive(to, attempt_ended{number, std::move(outcome)});
      };
      o_.shared->send(std::move(request), std::move(done));
    }
    for (const auto one : effects.settled) o_.shared->count(one);
    if (core_.is_stopped() || at.steady >= quit_at_) return self_->quit();
    const auto first = std::min(effects.wake_at, quit_at_);
    if (first >= armed_) return;
    armed_ = first;
    self_->send(o_.helpers.ticker, wake_at{first, me()});
  }

  /// The router also reaches a new leader, so messages that are in flight when the leadership moves are not repeated.
  void send_calls(shard_id shard, sender_effects::shard_calls& calls) {
    const auto weight = o_.common->weight ? o_.common->weight(o_.tenant) : 1;
    for (auto& one : calls.proposals) one.weight = weight;
    shard_work work{std::move(calls.proposals), std::move(calls.questions), me(), nullptr};
    if (o_.helpers.router) return self_->send(o_.helpers.router, routed_work{shard, std::move(work)});
    if (const auto replica = replicas_.of(shard)) return self_->send(replica, std::move(work));
    shard_results refusals;
    for (const auto& one : work.proposals) refusals.replies.push_back({one.from, errc::not_leader, {}});
    for (const auto& one : work.questions) refusals.answers.push_back({one.from, errc::not_leader, {}});
    self_->send(self_, std::move(refusals));
  }

  shell<sender_actor>* self_;
  sender_actor_options o_;
  replica_handles replicas_;
  sender core_;
  duration armed_ = duration::max(), quit_at_ = duration::max();
  bool is_flushing_ = false;
};

} // namespace

sender_spawner sender_spawner_of(std::shared_ptr<client> shared) {
  return [shared = std::move(shared)](caf::event_based_actor& supervisor, const tenant_id& tenant,
                                      const std::shared_ptr<const queue_settings>& common, const services& helpers) {
    sender_actor_options options{tenant, common, helpers, caf::actor_cast<caf::actor>(&supervisor), shared};
    return supervisor.spawn<caf::monitored>(run_shell<sender_actor, sender_actor_options>, std::move(options));
  };
}

} // namespace burrow::webhooks
