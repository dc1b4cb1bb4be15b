// Named claims in the model. A claim's members are all messages that carry its id; the model keeps no list of them.
#include "test/support/queue/queue_model_turn.hpp"

namespace burrow::test {

using namespace queue;

namespace {

bool is_member(const queue_model::entry& e, claim_id claim) { return e.m.claimed && e.m.claim == claim; }

} // namespace

std::string queue_model_state::claim_key(claim_id claim) { return "claim " + std::to_string(claim.value); }

std::vector<claim_id> queue_model_state::claims_on_record(const queue_ref& ref) const {
  std::vector<claim_id> out;
  if (!memories.contains(ref)) return out;
  for (const auto& [key, record] : memories.at(ref).keys)
    if (key == claim_key(record.claim)) out.push_back(record.claim);
  return out;
}

const queue_model_state::kept_key* queue_model_state::named_claim(instant now, const queue_ref& ref,
                                                                  claim_id claim) const {
  if (!is_remembered(now, ref, claim_key(claim))) return nullptr;
  const auto* const record = &memories.at(ref).keys.at(claim_key(claim));
  const messages list = of(ref) != nullptr ? *of(ref) : messages{};
  if (std::ranges::any_of(list, [&](const entry& e) { return is_member(e, claim); })) return record;
  const auto kept = settings.find(ref);
  const bool had_settings = record->request == hash128{};
  const bool queue_was_deleted = had_settings && (kept == settings.end() || kept->second.created > claim.value);
  return queue_was_deleted ? nullptr : record;
}

answer queue_model_state::show_claim(instant now, const queue_ref& ref, claim_id claim) const {
  messages_answer a;
  a.now = now;
  a.queue_exists = of(ref) != nullptr;
  const auto* const record = named_claim(now, ref, claim);
  if (record == nullptr) return a;
  a.claim = claim_view{record->taken.now, record->expires};
  if (!a.queue_exists) return a;
  for (const auto& taken : record->taken.items)
    for (const auto& e : *of(ref))
      if (e.m.place == taken.place && is_member(e, claim)) a.items.push_back(e.m);
  return a;
}

void queue_model::claim_rules::outlive_claim(turn& t, entry& e, duration hide, duration grace) const {
  if (e.m.expires == no_instant || e.m.expires > t.now() + hide) return;
  const duration most = std::chrono::seconds(model.rules_of(t.ref).max_ttl_s.value_or(0));
  const duration ttl = most.count() > 0 ? std::min(most, hide + grace) : hide + grace;
  if (t.now() + ttl > e.m.expires) sqs_rules{model}.set_ttl(e.m, t.now(), ttl);
}

reply queue_model::claim_rules::renew(turn& t, const queue::renew& what) const {
  targets_reply out;
  out.now = t.now();
  out.queue_exists = !t.list.empty();
  if (model.named_claim(t.now(), t.ref, what.claim) == nullptr) {
    out.items.push_back({errc::message_not_found, std::nullopt});
    return out;
  }
  auto& record = t.memory.keys.at(claim_key(what.claim));
  for (const auto& taken : record.taken.items) {
    const auto at = t.at(taken.place);
    if (at == t.list.end() || !is_member(*at, what.claim)) continue;
    if (what.hide.count() > 0) outlive_claim(t, *at, what.hide, what.grace);
    const bool leaves = model.change(t, *at, std::nullopt, what.hide);
    out.items.push_back({errc::ok, at->m});
    if (leaves) t.list.erase(at);
  }
  record.taken.now = t.now();
  record.expires = t.now() + what.hide;
  if (what.hide.count() == 0) t.memory.keys.erase(claim_key(what.claim));
  out.visible_left = !model.takeable(t.ref, t.list, true).empty();
  return out;
}

} // namespace burrow::test
