#include "actors/webhooks/directory_actor.hpp"

#include "actors/webhooks/sender_actor.hpp"
#include "actors/replica/replica_handles.hpp"

#include <caf/all.hpp>

#include <map>
#include <optional>
#include <set>

namespace burrow::webhooks {
namespace {

constexpr duration directory_tick{500}, read_timeout{10'000};

class directory {
 public:
  static constexpr const char* actor_name = "webhook_directory";

  directory(shell<directory>* self, directory_options options)
      : self_(self)
      , o_(std::move(options))
      , replicas_(self, o_.supervisor) {
    self_->set_down_handler([this](const caf::down_msg& m) { on_down(m); });
  }

  caf::behavior behavior() {
    return {
        [this](const became_takeable& m) {
          const auto found = accounts_.find(m.queue.tenant);
          if (found != accounts_.end() && found->second.sender) self_->send(found->second.sender, m);
        },
        [this](const leadership& m) { m.leads ? lead(m.shard) : forget(m.shard); },
        [this](const subscriptions_notice& m) {
          const auto found = shards_.find(m.shard);
          if (found == shards_.end()) return;
          found->second.changed.insert(m.source);
          read_next(m.shard, found->second);
        },
        [this](shard_results& m) {
          for (auto& answer : m.answers) on_answer(answer);
        },
        [this](const resolved& m) { on_resolved(m); },
        [this](const replicas& m) { replicas_.adopt(m); },
        [this](tick_atom) { tick(); },
        [this](stop_atom) { stop(); },
    };
  }

 private:
  /// It has one read in flight at most, so an older answer cannot overwrite a newer one.
  struct led_shard {
    std::optional<queue::list_shard_subscriptions> next_page = queue::list_shard_subscriptions{};
    std::vector<destination_ptr> partial; ///< of the last source of the previous page
    std::set<queue_ref> changed;          ///< read when there is no page left
    std::optional<queue_ref> reading;     ///< which of those is being read
    std::set<queue_ref> awaiting_signer;  ///< read again once the key of SNS is loaded
    std::uint64_t read_number = 0;        ///< 0 = no read is in flight
    duration read_until{0};
  };
  struct account {
    std::map<std::string, std::vector<destination_ptr>> sources; ///< none of the lists is empty
    caf::actor sender;
    duration idle_since{0}, longest_claim = claim_time;
    bool is_resolving = false, is_stopping = false;
  };

  [[nodiscard]] caf::actor me() const { return caf::actor_cast<caf::actor>(self_); }
  [[nodiscard]] duration now() const { return o_.clock().steady; }

  void lead(shard_id shard) {
    forget(shard);
    if (shard.value != 0 && !is_stopping_) read_next(shard, shards_[shard]); // shard 0 has no queues
  }

  void forget(shard_id shard) {
    if (shards_.erase(shard) == 0) return;
    std::vector<queue_ref> sources;
    for (const auto& [tenant, known] : accounts_)
      for (const auto& [name, destinations] : known.sources)
        if (destinations.front()->shard == shard) sources.push_back({tenant, name});
    for (const auto& source : sources) assign(source, {});
  }

  /// Only the local replica is asked, because another node may run a release that does not know these queries.
  void read_next(shard_id shard, led_shard& state) {
    if (state.read_number != 0 || (!state.next_page && state.changed.empty())) return;
    tick_soon();
    const auto replica = replicas_.of(shard);
    if (!replica) return;
    queue::query query;
    if (state.next_page) {
      query.what = *state.next_page;
    } else {
      state.reading = std::move(state.changed.extract(state.changed.begin()).value());
      query = {*state.reading, queue::list_subscriptions{}};
    }
    state.read_number = ++last_number_;
    state.read_until = now() + read_timeout;
    shard_work work{{}, {}, me(), nullptr};
    work.questions.push_back({{state.read_number}, std::move(query)});
    self_->send(replica, std::move(work));
  }

  /// The next tick reads it again.
  static void abandon_read(led_shard& state) {
    state.read_number = 0;
    if (state.reading) state.changed.insert(*std::exchange(state.reading, std::nullopt));
  }

  void on_answer(answer_effect& answer) {
    const auto found =
        std::ranges::find(shards_, answer.to.value, [](const auto& shard) { return shard.second.read_number; });
    if (found == shards_.end()) return;
    auto& state = found->second;
    auto* const page = answer.outcome ? std::get_if<queue::subscriptions_answer>(&*answer.outcome) : nullptr;
    if (page == nullptr) return abandon_read(state);
    state.read_number = 0;
    if (page->more && !state.reading)
      state.next_page = queue::list_shard_subscriptions{page->items.back().source, page->items.back().record.id};
    else
      state.next_page.reset();
    for (auto& item : page->items) {
      if (item.record.options.url.empty()) continue;
      const bool is_sns = item.record.options.format == queue::delivery_format::sns;
      if (is_sns && !item.record.options.url.starts_with("http")) continue; // e-mail or SMS, on a node for tests
      auto signer = is_sns ? request_signer() : std::nullopt;
      if (is_sns && !signer) { // its backlog waits, and uses up no attempts
        state.awaiting_signer.insert(item.source);
        tick_soon();
        continue;
      }
      if (!state.partial.empty() && state.partial.front()->view.source != item.source) assign_partial(state);
      const queue_ref dead_letters{item.source.tenant, queue::default_dead_letter_queue(item.source.queue)};
      state.partial.push_back(destination_of(std::move(item), found->first, *o_.rules, std::move(signer),
                                             {placement::shard_of(dead_letters, o_.routing), o_.default_ttl}));
    }
    if (state.reading && state.partial.empty()) assign(*state.reading, {});
    if (!state.next_page && !state.partial.empty()) assign_partial(state);
    state.reading.reset();
    read_next(found->first, state);
  }

  [[nodiscard]] std::optional<sns_signer> request_signer() const {
    const auto& keys = o_.rules->sns().keys;
    return keys ? keys->request_signer() : std::nullopt;
  }

  void assign_partial(led_shard& state) {
    const auto source = state.partial.front()->view.source;
    assign(source, std::exchange(state.partial, {}));
  }

  void assign(const queue_ref& source, std::vector<destination_ptr> destinations) {
    if (destinations.empty() && !accounts_.contains(source.tenant)) return;
    auto& known = accounts_[source.tenant];
    for (const auto& to : destinations) known.longest_claim = std::max(known.longest_claim, claim_time_of(*to));
    if (known.sender) self_->send(known.sender, assign_source{source.queue, destinations});
    if (!destinations.empty()) {
      known.sources[source.queue] = std::move(destinations);
    } else if (known.sources.erase(source.queue) > 0) {
      known.idle_since = now();
      tick_soon();
    }
    find_sender(source.tenant, known);
  }

  void find_sender(const tenant_id& tenant, account& known) {
    if (known.sender || known.sources.empty() || std::exchange(known.is_resolving, true)) return;
    self_->send(o_.supervisor, resolve{{tenant, std::string{webhook_sender_name}}, me()});
  }

  void on_resolved(const resolved& m) {
    auto& known = accounts_[m.queue.tenant];
    known.is_resolving = false;
    tick_soon();
    if (!m.handle || is_stopping_) return; // a sender without subscriptions ends with its supervisor
    known.sender = *m.handle;
    self_->monitor(known.sender);
    for (const auto& [name, destinations] : known.sources) self_->send(known.sender, assign_source{name, destinations});
  }

  void on_down(const caf::down_msg& m) {
    if (replicas_.down(m)) return;
    for (auto& named : accounts_) {
      if (named.second.sender.address() != m.source) continue;
      named.second.sender = nullptr;
      named.second.is_stopping = false;
      tick_soon();
    }
    quit_if_stopped();
  }

  void tick_soon() {
    if (!std::exchange(is_ticking_, true)) self_->delayed_send(self_, directory_tick, tick_atom_v);
  }

  void tick() {
    is_ticking_ = false;
    if (is_stopping_) return;
    for (auto& [shard, state] : shards_) {
      if (state.read_number != 0 && state.read_until <= now()) abandon_read(state);
      if (!state.awaiting_signer.empty() && request_signer())
        state.changed.merge(std::exchange(state.awaiting_signer, {}));
      if (state.read_number != 0 || !state.awaiting_signer.empty()) tick_soon();
      read_next(shard, state);
    }
    for (auto& [tenant, known] : accounts_) {
      find_sender(tenant, known);
      if (!known.sources.empty() || !known.sender || known.is_stopping) continue;
      // By then its requests have ended.
      known.is_stopping = now() >= known.idle_since + known.longest_claim;
      known.is_stopping ? self_->send(known.sender, stop_atom_v) : tick_soon();
    }
    std::erase_if(accounts_, [](const auto& named) {
      return named.second.sources.empty() && !named.second.sender && !named.second.is_resolving;
    });
  }

  void stop() {
    is_stopping_ = true;
    shards_.clear();
    for (const auto& named : accounts_)
      if (named.second.sender) self_->send(named.second.sender, stop_atom_v);
    quit_if_stopped();
  }

  void quit_if_stopped() {
    const auto has_sender = [](const auto& named) { return static_cast<bool>(named.second.sender); };
    if (is_stopping_ && std::ranges::none_of(accounts_, has_sender)) self_->quit();
  }

  shell<directory>* self_;
  directory_options o_;
  replica_handles replicas_;
  std::map<shard_id, led_shard> shards_;
  std::map<tenant_id, account> accounts_;
  std::uint64_t last_number_ = 0;
  bool is_ticking_ = false, is_stopping_ = false;
};

} // namespace

caf::actor spawn_directory(caf::actor_system& system, directory_options options) {
  return system.spawn(run_shell<directory, directory_options>, std::move(options));
}

} // namespace burrow::webhooks
