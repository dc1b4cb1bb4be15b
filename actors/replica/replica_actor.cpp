#include "actors/replica/replica_actor.hpp"

#include "actors/common/node_limits.hpp"
#include "actors/replica/replica_shell.hpp"
#include "cluster/queue/types/replies.hpp"
#include "actors/replica/shared_insert_allowance.hpp"
#include "cluster/queue/types/operation_traits.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// An arrival frees space at its source, so a full disk accepts it. But it writes as much as an insert, and its source
/// sends it again.
bool adds_bodies(const queue::action& command) {
  return queue::grows_store(command) || std::holds_alternative<queue::arrive>(command);
}

/// Arrivals name no tenant, so they share one bucket.
bool take_allowance(const writer_state& writer, const proposal& proposed, duration now) {
  if (!writer.allowance) return false;
  constexpr std::uint64_t record_bytes = 256;
  std::uint64_t bytes = record_bytes;
  for (const auto& body : proposed.bodies) bytes += record_bytes + body.size();
  return writer.allowance->take(proposed.what.queue.tenant, bytes, now);
}

} // namespace

replica_shell::replica_shell(shell<replica_shell>* self, replica_actor_options options)
    : self_(self)
    , o_(std::move(options))
    , accounts_(o_.shard.shard) {
  BURROW_ASSERT(o_.data != nullptr && o_.clock && !o_.helpers.readers.empty());
  self_->set_down_handler([this](const caf::down_msg& m) { down(m); });
  self_->send(o_.helpers.log_writer, fence{o_.shard.shard, o_.start, me()});
}

/// Its successor knows nothing of what was in flight.
replica_shell::~replica_shell() {
  for (auto& c : callers_.take_all())
    if (c.account) accounts_.done(std::move(c.account), c.share);
  accounts_.settle();
  if (o_.leader) o_.leader(o_.shard.shard, std::nullopt); // who leads it is not known here any more
  const auto& directory = o_.helpers.webhooks.directory;
  if (leads_ && directory) caf::anon_send(directory, leadership{o_.shard.shard, false});
  if (!o_.metrics) return;
  if (damaged_) o_.metrics->shard_off(quarantined_, -1);
  o_.metrics->shard_time_ahead(o_.shard.shard, duration{0});
  o_.metrics->moves(-static_cast<std::int64_t>(counted_.open), 0, 0);
}

caf::behavior replica_shell::behavior() {
  return {
      [this](shard_work& m) { work(m); },
      [this](flush_atom) {
        flushing_ = false;
        flush();
      },
      [this](const persisted& m) {
        if (m.start != o_.start || !core_) return;
        persisted_ = m.ticket;
        core_->persisted(now(), m.ticket);
        flush_later();
      },
      [this](tick_atom) {
        armed_.reset();
        if (!core_) return;
        core_->disk_hung(o_.disk && o_.disk->is_hung()); // a hung log writer cannot say so
        core_->tick(now());
        flush_later();
      },
      [this](loaded& m) { take_loaded(m); },
      [this](shard_results& m) { take_called(m); },
      [this](const replicas& m) { others_ = m.by_shard; },
      [this](const watch& m) { set_watch(m); },
      [this](const account_open& m) { open_account(m); },
      [this](const fenced& m) {
        if (m.start == o_.start && !core_ && !damaged_) ask_recovery();
      },
      [this](recovered& m) { begin(m); },
      [this](const disk_state& m) {
        disk_ = m;
        if (!core_) return;
        core_->disk_low(m.low || m.stop);
        flush_later();
      },
      [this](const writer_state& m) { writer_ = m; },
      [this](const services& m) { set_services(m); },
      [this](const get_replica_state& m) { self_->send(m.from, state()); },
      [this](const peer_said& m) { said(m); },
      [this](const node_suspect& m) { suspect(m); },
      [this](const wake_group&) { wake(); },
      [this](const change_group& m) { change(m); },
      [this](const know_version& m) {
        o_.shard.version_known = m.version;
        if (!core_) return;
        core_->know_version(m.version);
        flush_later();
      },
      [this](stop_atom) { stop(); },
  };
}

// ---- start ------------------------------------------------------------------------------------------------------

void replica_shell::ask_recovery() {
  recovering_ = true;
  self_->send(reader(), recover{o_.start, o_.shard, me()});
}

void replica_shell::begin(recovered& m) {
  if (m.start != o_.start || core_ || damaged_) return;
  recovering_ = false;
  if (!m.stored) {
    // Bytes that cannot be ours do not mend by another start; anything else may.
    const auto why = m.stored.code();
    const bool stays = why == errc::corrupt || why == errc::lost_writes || why == errc::unavailable;
    if (stays)
      out_of_service(m.stored.error());
    else
      self_->quit(caf::make_error(caf::sec::runtime_error, std::string{to_string(m.stored.code())}));
    return;
  }
  core_ = std::make_unique<replica>(o_.shard, *o_.data, std::move(m.stored).value(), now());
  if (disk_.low || disk_.stop) core_->disk_low(true);
  if (stopping_) core_->drain(now());
  flush_later();
}

// ---- inputs -----------------------------------------------------------------------------------------------------

void replica_shell::work(shard_work& m) {
  if (o_.metrics) o_.metrics->shard_took(m.proposals.size(), m.questions.size());
  const auto at = now();
  if (m.account && !m.proposals.empty()) accounts_.know(m.proposals.front().what.queue.tenant, m.account);
  for (auto& p : m.proposals) take_in(at, m, p);
  for (auto& q : m.questions) ask(at, m.from, q);
  for (auto& read : m.body_reads) read_bodies(at, m.from, read);
  inputs_ += m.proposals.size() + m.questions.size() + m.body_reads.size();
  if (inputs_ >= limits::drain_inputs_max)
    flush();
  else
    flush_later();
}

errc replica_shell::refused() const {
  if (damaged_) return errc::unavailable;
  if (stopping_) return errc::draining;
  return core_ ? errc::ok : errc::not_leader;
}

void replica_shell::take_in(const clock_reading& at, const shard_work& with, proposal& p) {
  auto why = refused();
  if (why == errc::ok && disk_.stop) why = errc::no_space;
  if (why == errc::no_space && std::holds_alternative<queue::insert>(p.what.what))
    core_->note_refusal(at, p.what.queue, queue::room_limit::disk);
  if (why == errc::ok && writer_.busy) why = errc::busy;
  // A retry may already be stored, so it needs its real result.
  if (why == errc::ok && writer_.under_pressure && !p.what.request.again && adds_bodies(p.what.what) &&
      !take_allowance(writer_, p, at.steady))
    why = errc::busy;
  if (why != errc::ok) return callers_.results_for(with.from).replies.push_back({p.from, why, {}});
  if (!is_doubtful(at, with, p)) propose(at, with.from, with.account, with.queue_exists, p);
}

namespace {

/// What the account is asked about: an insert, or, for another command that may make a queue, one like it.
std::optional<queue::insert> as_insert(const queue::action& what) {
  queue::insert out;
  if (const auto* const change = std::get_if<queue::configure>(&what)) {
    if (change->action == queue::configure_action::forget || change->copied) return std::nullopt;
    out.fallback = change->fallback;
  } else if (const auto* const redrive = std::get_if<queue::redrive>(&what)) {
    out.fallback = redrive->fallback;
    out.idempotency_key = redrive->idempotency_key;
  } else {
    return std::nullopt;
  }
  out.items.emplace_back().name = "any";
  return out;
}

void set_bounds(queue::action& what, const queue::defaults& bounds) {
  if (auto* const change = std::get_if<queue::configure>(&what)) change->fallback = bounds;
  if (auto* const redrive = std::get_if<queue::redrive>(&what)) redrive->fallback = bounds;
}

queue::reply refused_maker(const queue::action& what, errc problem) {
  const auto refused = [&](auto reply) {
    reply.problem = problem;
    return queue::reply{std::move(reply)};
  };
  if (std::holds_alternative<queue::redrive>(what)) return refused(queue::task_reply{});
  return refused(queue::settings_reply{});
}

result<queue::reply> refused_subscription(errc problem) {
  if (problem == errc::quota_contended) return problem;
  return queue::reply{queue::subscription_reply{problem}};
}

result<queue::reply> refused_schedule(errc problem) {
  if (problem == errc::quota_contended) return problem;
  return queue::reply{queue::done_reply{problem, false, {}}};
}

/// Only a tenant that has subscriptions on this shard pays for reading the queue's record.
std::uint16_t expected_copies(replica& core, const queue_ref& source, const queue::insert& command,
                              std::uint64_t of_tenant) {
  if (command.audience) {
    std::size_t recipients = 0;
    for (const auto& item : command.items) recipients = std::max(recipients, item.recipients.count());
    return static_cast<std::uint16_t>(recipients);
  }
  if (of_tenant == 0) return 0;
  const auto most = std::min<std::size_t>(of_tenant, queue::subscriptions_per_queue_max);
  return static_cast<std::uint16_t>(core.count_subscriptions(source).value_or(most));
}

} // namespace

void replica_shell::propose(const clock_reading& at, const caf::actor& from,
                            const std::shared_ptr<tenant_account>& account, bool queue_exists, proposal& p) {
  auto& what = p.what.what;
  auto* const subscribe = std::get_if<queue::subscribe>(&what);
  if (subscribe != nullptr && subscribe->action == queue::subscribe_action::create && account &&
      !p.what.request.again) {
    const auto reserved = account->ask(o_.shard.shard, *subscribe);
    if (!reserved)
      return callers_.results_for(from).replies.push_back({p.from, refused_subscription(reserved.code()), {}});
    p.from = callers_.add({from, p.from, account, *reserved});
    return core_->propose(at, std::move(p));
  }
  if (auto* const change = std::get_if<queue::change_schedule>(&what);
      change != nullptr && change->action == queue::schedule_action::put && account && !p.what.request.again) {
    const auto reserved = account->ask(o_.shard.shard, *change);
    if (!reserved) return callers_.results_for(from).replies.push_back({p.from, refused_schedule(reserved.code()), {}});
    p.from = callers_.add({from, p.from, account, *reserved});
    return core_->propose(at, std::move(p));
  }
  if (auto* const outcomes = std::get_if<queue::settle>(&what); outcomes != nullptr && account)
    account->limit_results(o_.shard.shard, *outcomes);
  auto* insert = std::get_if<queue::insert>(&what);
  if (insert != nullptr && account && !insert->skips_copies)
    insert->copies = expected_copies(*core_, p.what.queue, *insert, account->subscriptions(o_.shard.shard));
  auto maker = insert == nullptr ? as_insert(what) : std::nullopt;
  if (maker) insert = &*maker;
  // What was sent before may be stored: a refusal for want of room would be no answer to it.
  if (insert == nullptr || !account || p.what.request.again) {
    p.from = callers_.add({from, p.from});
    return core_->propose(at, std::move(p));
  }
  const auto answer = [&](result<queue::reply> outcome) {
    callers_.results_for(from).replies.push_back({p.from, std::move(outcome), {}});
  };
  const auto share = account->ask(o_.shard.shard, *insert, queue_exists);
  if (!share) return answer(errc::quota_contended);
  const auto refused = maker ? maker->items[0].refused : errc::ok;
  if (refused != errc::ok || (!maker && is_hopeless(*insert))) {
    accounts_.done(account, *share);
    // The message that it would replace may be in another partition.
    if (auto noop = fruitless(at, p); noop && std::holds_alternative<queue::layout_mismatch>(*noop))
      return answer(std::move(*noop));
    if (maker) return answer(refused_maker(what, refused));
    queue::reply refusal = refused_reply(*insert);
    if (queue::lacked_room(refusal)) core_->note_refusal(at, p.what.queue, queue::room_limit::account);
    return answer(std::move(refusal));
  }
  if (maker) set_bounds(what, maker->fallback);
  p.from = callers_.add({from, p.from, account, *share});
  core_->propose(at, std::move(p));
}

void replica_shell::ask(const clock_reading& at, const caf::actor& from, question& q) {
  if (const auto why = refused(); why != errc::ok) {
    callers_.results_for(from).answers.push_back({q.from, why, {}});
    return;
  }
  q.from = callers_.add({from, q.from});
  core_->ask(at, std::move(q));
}

void replica_shell::read_bodies(const clock_reading& at, const caf::actor& from, body_read& read) {
  if (refused() != errc::ok) return callers_.results_for(from).bodies.push_back({read.from, errc::unavailable});
  read.from = callers_.add({from, read.from});
  core_->read_bodies(at, std::move(read));
}

void replica_shell::open_account(const account_open& m) {
  accounts_.know(m.tenant, m.account);
  if (const auto why = refused(); why != errc::ok) return self_->send(m.from, account_opened{o_.shard.shard, why});
  const auto ours = callers_.add({m.from, {}, m.account});
  core_->ask(now(), {ours, {{m.tenant, {}}, queue::tenant_total{m.tenant}}, false});
  flush_later();
}

void replica_shell::account_told(const replica_callers::caller& who, const answer_effect& e) {
  if (!e.outcome) return self_->send(who.from, account_opened{o_.shard.shard, e.outcome.code()});
  const auto& totals = std::get<queue::tenants_answer>(e.outcome.value());
  const auto& items = totals.items;
  queue::tenant_usage held;
  if (!items.empty())
    held = {items[0].name, items[0].queues, items[0].bytes, items[0].subscriptions, false, items[0].schedules};
  who.account->settle(o_.shard.shard, {}, held);
  self_->send(who.from, account_opened{o_.shard.shard, errc::ok, totals.wide});
}

void replica_shell::take_loaded(loaded& m) {
  if (m.start != o_.start || !core_ || loads_.erase(m.id) == 0) return;
  core_->loaded(now(), m.id, std::move(*m.values));
  flush_later();
}

/// What other shards' replicas answered to calls.
void replica_shell::take_called(shard_results& m) {
  if (!core_) return;
  for (auto& r : m.replies) core_->called(now(), r.to, std::move(r.outcome));
  for (auto& a : m.answers) core_->called(now(), a.to, std::move(a.outcome));
  flush_later();
}

void replica_shell::set_watch(const watch& m) {
  const auto at = watchers_.find(m.queue);
  const bool is_wanted = m.on || m.endings;
  if (at != watchers_.end()) {
    const bool is_same_watcher = at->second.from == m.from;
    if (is_same_watcher) at->second = m;
    if (is_wanted ? is_same_watcher : !is_same_watcher) return;
    self_->demonitor(at->second.from);
    watchers_.erase(at);
  }
  if (!is_wanted) return;
  self_->monitor(m.from);
  watchers_.emplace(m.queue, m);
}

void replica_shell::down(const caf::down_msg& m) {
  std::erase_if(watchers_, [&](const auto& w) { return w.second.from.address() == m.source; });
}

/// What a reader had not answered when it ended is asked of its successor.
void replica_shell::set_services(const services& m) {
  const auto before = reader();
  const auto ticker_before = o_.helpers.ticker;
  if (leads_ && m.webhooks.directory && m.webhooks.directory != o_.helpers.webhooks.directory)
    self_->send(m.webhooks.directory, leadership{o_.shard.shard, true});
  o_.helpers = m;
  if (reader() != before) {
    if (recovering_) ask_recovery();
    for (const auto& [id, what] : loads_) self_->send(reader(), load{o_.start, what, me()});
  }
  if (m.ticker != ticker_before && armed_) self_->send(m.ticker, wake_at{armed_, me()});
}

void replica_shell::stop() {
  if (stopping_) return;
  stopping_ = true;
  if (!core_) return self_->quit();
  core_->drain(now());
  flush_later();
}

caf::actor spawn_replica_actor(caf::actor_system& system, replica_actor_options options) {
  return system.spawn(run_shell<replica_shell, replica_actor_options>, std::move(options));
}

} // namespace burrow
