#include "test/support/queue/queue_generator_claims.hpp"

#include "cluster/queue/types/version.hpp"

namespace burrow::test {

void use_named_claims(queue::command& c, const queue_model& model, random& chance) {
  if (model.version < queue::version_named_claims) return;
  const auto some_time = [&] { return duration{static_cast<std::int64_t>(chance.between(1, 20'000))}; };
  auto* const take = std::get_if<queue::take>(&c.what);
  if (take != nullptr && take->idempotency_key.empty() && chance.chance(700)) {
    take->action = queue::take_action::claim;
    take->limit = std::min(take->limit, queue::named_claim_messages_max);
    take->named = true;
    take->hide = some_time();
    take->grace = some_time();
    take->bounds.keys_max = chance.chance(200) ? chance.between(1, 3) : 0;
    return;
  }
  const bool is_replaceable =
      std::holds_alternative<queue::change>(c.what) || std::holds_alternative<queue::remove>(c.what);
  const auto claims = model.claims_on_record(c.queue);
  if (!is_replaceable || claims.empty() || chance.chance(300)) return;
  c.what =
      queue::renew{claims[chance.below(claims.size())], chance.chance(400) ? duration{0} : some_time(), some_time()};
}

} // namespace burrow::test
