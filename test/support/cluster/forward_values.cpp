#include "test/support/cluster/forward_values.hpp"

#include "cluster/queue/types/settings_table.hpp"

namespace burrow::test {

using namespace queue;

namespace {

struct drawing {
  random& chance;

  std::uint64_t number() { return chance.below(1ULL << chance.below(63)); }
  std::uint32_t small() { return static_cast<std::uint32_t>(chance.below(1U << chance.below(31))); }
  bool yes() { return chance.chance(500); }
  std::string text(std::size_t most = 12) { return some_bytes(chance, most); }
  instant time() { return yes() ? no_instant : instant{static_cast<std::int64_t>(chance.below(1ULL << 42))}; }
  errc problem() { return static_cast<errc>(chance.below(26)); }
  std::uint8_t digit() { return static_cast<std::uint8_t>(chance.below(10)); }
  shard_id shard() { return {static_cast<std::uint16_t>(chance.below(200))}; }

  message_attributes attributes() {
    message_attributes out;
    out.content_type = text();
    for (auto n = chance.below(4); n > 0; --n) out.meta.emplace(text(), text());
    out.priority = digit();
    out.group = text();
    out.sender = text();
    out.producer = text();
    out.traceparent = text();
    out.tracestate = text();
    if (yes()) out.persistent = yes();
    out.original_id = text();
    out.copy_hops = digit();
    if (yes()) out.topic = topic_origin{"news", {number(), number()}, {number(), number()}, text(), digit()};
    return out;
  }
  message a_message() {
    message out;
    out.id = {chance.next(), chance.next()};
    out.place = {number()};
    out.name = text();
    out.body = {{number()}, small(), static_cast<std::uint32_t>(chance.below(1 << 20)), {chance.next(), chance.next()}};
    out.attributes = attributes();
    out.attributes.trailer_bytes = out.body.size / 2;
    out.notes.expired_claims = digit();
    out.created = time();
    out.expires = time();
    out.hidden_until = time();
    out.claim = {number()};
    out.claimed = yes();
    out.claims = small();
    out.claims_total = small();
    out.revision = number();
    out.in_ttl_order = yes();
    if (yes()) out.last_error = job_error{"failed " + text(), {1'700'000'000'000}, text()};
    out.rerun_at = time();
    out.ttl_from = static_cast<ttl_source>(chance.below(4));
    out.ttl_restarted = time();
    out.first_claimed = time();
    out.redriven = {time(), digit()};
    out.notes.progress = text();
    out.notes.release_reason = text();
    out.postponed = yes();
    if (yes()) out.notes.holder = claim_holder{"web1:7:ab", time(), time(), time()};
    out.notes.runs_now = yes();
    out.notes.republished = yes();
    if (yes()) out.parent = a_parent();
    if (yes()) out.part = part_link{a_key(), digit(), {number()}};
    if (yes()) out.dead_letter = dead_letter_origin{text(), shard(), text(), text(), small(), time(), digit()};
    return out;
  }
  std::vector<message> messages() {
    std::vector<message> out;
    for (auto n = chance.below(4); n > 0; --n) out.push_back(a_message());
    return out;
  }
  std::vector<move_key> moves() {
    std::vector<move_key> out;
    for (auto n = chance.below(3); n > 0; --n) out.push_back({shard(), {number(), number()}});
    return out;
  }
  settings a_setting() {
    settings out;
    each_rule([&]<class T>(setting which, std::optional<T> queue_rules::*member) {
      const auto [low, high] = range_of(which);
      if (yes()) out.rules.*member = static_cast<T>(low + chance.below(std::min<std::uint64_t>(high - low + 1, 1000)));
    });
    if (yes()) out.rules.dead_letter = dead_letter_rule{"dead", shard(), 3, yes(), yes(), yes(), 17};
    if (yes()) out.labels.emplace("team", "blue");
    if (yes()) out.properties.emplace("policy", text());
    if (yes()) out.zone = "b";
    return out;
  }
  task_view task() {
    task_view out{{number()}, static_cast<task_state>(chance.below(4)), number(), number(), number(), number(),
                  time(),     time(), std::nullopt,                      number(), small()};
    if (yes()) out.to = text();
    return out;
  }
  delivery_health health() { return {time(), time(), digit(), 503, yes()}; }
  queue_summary summary() {
    queue_summary out{text(), number(), number(), number(), number(), number(),
                      time(), time(),   yes(),    number(), yes(),    small()};
    if (yes()) return out;
    out.discards.by_reason.at(small() % discard_reason_names.size()) = out.discards.unexpected = {7, time()};
    out.next_expiry = {time(), time()};
    out.delivery = health();
    out.rate_due = time();
    out.schedules = small();
    out.only_feeds_subscriptions = yes();
    out.endings = {number(), number(), time()};
    if (yes()) out.topic = topic_counts{number(), number(), number()};
    out.partition = digit();
    out.partitions = 12;
    out.keyed = 3;
    out.layout_revision = 1 + number();
    return out;
  }
  layout a_layout() {
    if (yes()) return {};
    if (yes()) return {.shards = {shard()}, .revision = 1 + number()};
    return {{shard(), {300}, {1024}}, 2, 1 + number(), yes(), number(), number(), duration{small()}, yes() ? 4U : 0U};
  }
  layout_mismatch mismatch() { return {yes() ? errc::moved : errc::behind, a_layout()}; }
  subscription_view a_subscription() {
    subscription_options options{.url = "u" + text(), .shard = shard(), .headers = {{text(), text()}}};
    if (yes()) options.retry = retry_policy{small(), small(), small(), small(), small(), backoff_function::geometric};
    if (yes()) options.post_data = text();
    subscription record{text(), options, time(), duration{small()}, time(), yes(), text(), text(), time(), {}};
    if (yes()) record.last_attempt = delivery_attempt{time(), 503, text()};
    if (yes()) record.recent_attempts.push_back({time(), 200, text(), small(), small(), text()});
    return {{text(), text()}, record,   number(), yes(),       yes(),   number(),
            number(),         number(), small(),  1 + small(), health()};
  }
  schedule a_schedule() {
    schedule out{{text(), text()}, text(), number(), {.every_s = 60}, yes(),   yes(),
                 time(),           time(), time(),   time(),          number()};
    if (yes()) out.timing = {"0 * * * *", "UTC"};
    if (yes()) out.last = schedule_attempt{time(), time(), text()};
    if (yes()) out.message = schedule_message{text(), small(), attributes()};
    out.is_held = yes();
    out.is_bulk_hold = yes();
    return out;
  }
  stats_answer stats() {
    const activity minute{number(), number(), number(), number(), number(), number(),
                          number(), number(), number(), number(), digit(),  number()};
    const setback_counts setbacks{number(), number(), number(), duration{small()}};
    group_waits groups{{number(), time()}, {number(), time()}};
    if (yes()) groups.backlog_since = time();
    if (yes()) groups.first_holds = {{time(), text()}, {time(), text()}};
    if (yes()) groups.last_hold = group_hold{time(), text()};
    parts_summary parts{number(), {}, number(), number()};
    if (yes()) parts.stalled = {text(), a_parent()};
    return {summary(), minute, yes(), time(), number(), duration{small()}, setbacks, groups, number(), parts};
  }
  std::string a_name() { return "n" + std::to_string(small()); }
  parts_key a_key() { return {number(), number()}; }
  part_counts some_counts() { return {yes() ? std::optional<std::uint32_t>(digit()) : std::nullopt, digit(), digit()}; }
  parent_link a_parent() {
    return {a_key(), a_name(), small(), parent_state::waiting, some_counts(), shard(), {}, {}, time()};
  }
  parent_address an_address() { return {a_name(), shard(), {number(), number()}, number()}; }
  tally_ref a_tally() { return {{a_name(), a_name()}, a_key()}; }
  tally_report a_report() { return {a_tally(), an_address(), small(), some_counts(), {number()}}; }
  job_status a_job() {
    job_status out{static_cast<job_state>(chance.below(8)), {number(), number()}, small()};
    for (instant* field : {&out.created, &out.ended, &out.due, &out.first_claimed}) *field = time();
    out.lacks_result = yes();
    for (auto* field : {&out.progress, &out.result, &out.dead_queue, &out.dead_reason, &out.kind, &out.task_id})
      *field = text();
    if (yes()) out.running = duration{small()};
    if (yes()) out.parts = a_parent();
    out.result_omitted = static_cast<result_omission>(chance.below(5));
    if (yes()) out.last_error = job_error{"failed " + text(), time()};
    return out;
  }
  ending_position an_ending() { return {time(), small(), text()}; }
  position from() {
    position out;
    if (yes()) out.after = place{number()};
    else if (yes()) out.marker = text();
    if (yes()) out.lifo = yes();
    if (yes()) out.priority = digit();
    return out;
  }
  moved_message moved() {
    moved_message out{{number(), number()}, {text(), text()}, a_message(), std::nullopt};
    // What an arrival sets anew does not cross.
    message kept;
    auto& m = out.what;
    kept.id = m.id, kept.name = m.name, kept.body = m.body, kept.attributes = m.attributes, kept.created = m.created;
    kept.expires = m.expires, kept.claims = m.claims, kept.claims_total = m.claims_total, kept.revision = m.revision;
    kept.dead_letter = m.dead_letter;
    kept.redriven = m.redriven;
    kept.ttl_from = m.ttl_from, kept.ttl_restarted = m.ttl_restarted, kept.first_claimed = m.first_claimed;
    kept.last_error = m.last_error;
    kept.parent = m.parent;
    kept.part = m.part;
    kept.due_date = time();
    m = kept;
    out.delayed_until = time();
    out.is_copy = yes();
    out.naming = static_cast<dead_letter_name>(chance.below(3));
    if (yes()) out.route = {shard(), 1 + number(), time()};
    out.keeps_ttl_start = yes();
    out.needs_queue = yes();
    if (yes()) out.ttl = duration{static_cast<std::int64_t>(small())};
    return out;
  }
};

} // namespace

std::string some_bytes(random& chance, std::size_t most) {
  std::string out(chance.below(most + 1), '\0');
  for (auto& c : out) c = static_cast<char>(chance.next());
  return out;
}

std::vector<shared_bytes> some_bodies(random& chance, std::size_t most) {
  std::vector<shared_bytes> out;
  for (auto n = chance.below(most + 1); n > 0; --n)
    out.push_back(chance.chance(100) ? shared_bytes() : shared_bytes(some_bytes(chance, 50)));
  return out;
}

query some_query(random& chance) {
  drawing d{chance};
  query out{{"t" + d.text(), "q" + d.text()}, queue_stats{}, d.yes() ? d.number() : 0};
  const auto limit = static_cast<std::uint32_t>(chance.below(257));
  switch (chance.below(25)) {
  case 0: {
    list_messages list;
    list.limit = limit;
    list.bytes_max = d.number();
    list.match_hidden = d.yes();
    list.lifo = d.yes();
    list.from = d.from();
    for (auto n = chance.below(3); n > 0; --n) list.match_meta.emplace_back(d.text(), d.text());
    list.examine_max = limit;
    if (d.yes()) list.taking = static_cast<take_action>(chance.below(3));
    list.order = static_cast<take_order>(chance.below(3));
    list.idempotency_key = d.text();
    if (d.yes()) list.filter = {{d.text(), d.text()}, d.text(), d.yes(), d.yes()};
    out.what = list;
    break;
  }
  case 1: out.what = get_message{d.text()}; break;
  case 2: break;
  case 3: out.what = look{d.yes(), d.text()}; break;
  case 4: out.what = list_queues{d.text(), d.text(), d.text(), limit, d.yes(), d.yes(), d.yes(), d.yes()}; break;
  case 5: out.what = list_tenants{d.text(), d.text(), limit, d.yes(), d.yes()}; break;
  case 6: out.what = tenant_total{d.text()}; break;
  case 7: out.what = registry_get{d.text()}; break;
  case 8: out.what = get_settings{}; break;
  case 9: out.what = list_tasks{}; break;
  case 10: out.what = get_task{{d.number()}}; break;
  case 11: out.what = list_leaving{d.shard(), {d.number(), d.number()}, limit % 257, chance.below(1000)}; break;
  case 12: out.what = look_ahead{{d.number()}}; break;
  case 13: out.what = get_claim{{d.number()}}; break;
  case 14: out.what = list_subscriptions{d.text()}; break;
  case 15: out.what = list_shard_subscriptions{{d.text(), d.text()}, d.text()}; break;
  case 16: out.what = list_purges{{d.text(), d.text()}, d.text()}; break;
  case 17: out.what = list_schedules{d.text(), d.text(), limit, d.yes()}; break;
  case 18: out.what = list_due_schedules{d.time(), d.number()}; break;
  case 19: out.what = get_jobs{{d.text(), d.text()}, d.yes()}; break;
  case 20: out.what = d.yes() ? list_endings{} : list_endings{job_state::dead, d.an_ending(), limit % 101}; break;
  case 21: out.what = d.yes() ? list_parts{} : list_parts{d.a_key(), d.small(), part_state::failed}; break;
  case 22: out.what = list_tallies{{d.a_tally()}, d.a_tally()}; break;
  case 23: out.what = check_parents{{d.a_report(), d.a_report()}}; break;
  default: out.what = names_taken{{d.text(), d.text()}};
  }
  return out;
}

reply some_reply(random& chance) {
  drawing d{chance};
  switch (chance.below(11)) {
  case 0: {
    insert_reply out{{}, d.problem(), d.yes(), d.number()};
    for (auto n = chance.below(4); n > 0; --n)
      out.items.push_back({static_cast<insert_status>(chance.below(4)),
                           d.problem(),
                           {chance.next(), chance.next()},
                           d.text(),
                           {d.number()},
                           d.number(),
                           d.time(),
                           duration{static_cast<std::int64_t>(d.small())},
                           d.digit()});
    return out;
  }
  case 1:
    return take_reply{d.messages(), d.number(), {d.number()}, d.yes(),
                      {d.number()}, d.yes(),    d.yes(),      d.digit(),
                      d.yes(),      d.yes(),    d.yes(),      d.number(),
                      d.problem(),  d.time(),   d.moves(),    static_cast<group_mode>(chance.below(3)),
                      {},           d.digit(),  d.small()};
  case 2: {
    targets_reply out{{}, d.yes(), d.yes(), d.time(), d.moves()};
    for (auto n = chance.below(4); n > 0; --n) {
      out.items.push_back(
          {d.problem(), {}, static_cast<settled_state>(chance.below(5)), duration{d.small()}, {}, d.digit()});
      if (d.yes()) out.items.back().item = d.a_message();
    }
    return out;
  }
  case 3: return purge_reply{d.number()};
  case 4: return done_reply{d.problem(), d.yes(), d.text(100)};
  case 5: return settings_reply{d.problem(), d.yes(), d.a_setting(), d.number(), d.a_layout(), d.yes()};
  case 6: return task_reply{d.problem(), d.task(), d.yes()};
  case 7: return subscription_reply{d.problem(), d.yes() ? std::optional(d.a_subscription()) : std::nullopt};
  case 8: return d.mismatch();
  case 9: return refused_reply{d.problem()};
  default:
    return arrive_reply{{d.problem(), errc::moved}, move_number{d.number(), d.number()}, {{{1, 2}, {{3}, 4, {5}}}}};
  }
}

answer some_answer(random& chance) {
  drawing d{chance};
  switch (chance.below(23)) {
  case 0: {
    messages_answer out{d.messages(), {d.number()}, d.yes(), d.yes(), std::nullopt, d.time(), d.yes(), d.yes(),
                        d.digit(), d.problem(), d.yes()};
    if (d.yes()) out.revision = d.number();
    if (d.yes()) out.claim = claim_view{d.time(), d.time()};
    return out;
  }
  case 1: {
    message_answer out{std::nullopt, d.yes(), d.time(), {d.time(), d.time()}};
    if (d.yes()) out.item = d.a_message();
    return out;
  }
  case 2: return d.stats();
  case 3: return look_answer{d.yes(), d.yes(), d.time(), d.yes(), d.yes()};
  case 4: return queues_answer{{d.summary(), d.summary()}, d.yes(), d.time(), d.yes()};
  case 5:
    return tenants_answer{{{d.text(), d.number(), d.number(), d.number(), d.number(), d.number()}}, d.yes(), d.yes()};
  case 6: return registry_answer{{{d.text(), d.text(100)}, {d.text(), d.text()}}};
  case 7: return settings_answer{d.a_setting(), d.number(), d.a_layout(), d.yes(), d.yes()};
  case 8: return tasks_answer{{d.task(), d.task()}};
  case 9: {
    task_answer out;
    if (d.yes()) out.item = d.task();
    return out;
  }
  case 10: return leaving_answer{{d.moved(), d.moved()}, {d.number(), d.number()}, d.yes()};
  case 11:
    return look_ahead_answer{d.yes(), d.number(), {{{d.number()}, d.text(), {d.text(), d.text()}, d.shard()}}};
  case 12: return subscriptions_answer{{d.a_subscription(), d.a_subscription()}, d.yes(), d.time(), d.number()};
  case 13: return d.mismatch();
  case 14: {
    auto purge = d.task();
    purge.older_than = duration{chance.below(1000)};
    return purges_answer{{{{d.text(), d.text()}, purge}}, d.text()};
  }
  case 15: return schedules_answer{{d.a_schedule(), d.a_schedule()}, d.yes(), d.time()};
  case 16: return due_schedules_answer{{{{d.text(), d.text()}, d.text(), d.time(), d.number()}}, d.yes()};
  case 17: return jobs_answer{{d.a_job(), std::nullopt, job_status{}}, d.time(), d.time(), d.small()};
  case 18: return endings_answer{{{d.an_ending(), d.a_job()}}, d.an_ending(), d.time(), d.small()};
  case 19: return parts_answer{d.yes(), d.some_counts(), d.small(), {{d.small(), d.a_job()}}, d.small()};
  case 20: return tallies_answer{{d.a_report()}, d.yes()};
  case 21: return parents_answer{{{parent_status::gone}, {parent_status::moved, d.an_address()}}};
  default: return names_answer{{d.yes(), d.yes(), d.yes()}, {{2}, {7}}};
  }
}

} // namespace burrow::test
