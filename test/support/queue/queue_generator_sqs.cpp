#include "test/support/queue/queue_generator_sqs.hpp"

#include "cluster/queue/types/compat/settings_guard.hpp"
#include "cluster/queue/types/version.hpp"
#include "test/support/queue/queue_generator.hpp"

namespace burrow::test {
namespace {

using namespace queue;

struct sqs_variation {
  const queue_ref& ref;
  const queue_model& model;
  random& chance;

  void operator()(insert& what) const {
    if (chance.chance(500)) what.fallback.ttl = std::chrono::seconds(345'600);
    for (auto& item : what.items) {
      if (chance.chance(700)) item.attributes.content_type = "text/plain; charset=utf-8";
      if (chance.chance(600)) item.ttl.reset();
      if (chance.chance(500)) item.name.clear();
    }
  }
  void operator()(take& what) const {
    if (!what.idempotency_key.empty()) return;
    if (chance.chance(600)) {
      const auto limit = what.limit;
      what = {};
      what.limit = limit;
      what.hide = duration{static_cast<std::int64_t>(chance.between(1, 2000))};
    }
    const auto kept = model.settings.find(ref);
    if (kept == model.settings.end() || !chance.chance(200)) return;
    what.request_hash = incarnation_guard(kept->second.revision - chance.below(2));
  }
  void operator()(configure& what) const {
    what.applies_retention = chance.chance(500);
    what.deletes_queue = chance.chance(600);
    what.fallback.ttl = std::chrono::seconds(chance.below(60));
    auto& rule = what.to.values.rules.dead_letter;
    if (!rule || chance.chance(200)) return;
    what.to.named |= bit_of(setting::dead_letter);
    rule->resets_ttl = false;
    rule->max_claims = 1;
    if (!chance.chance(400)) return;
    rule->queue = "far";
    rule->shard = queue_generator::far_shard;
  }
  void operator()(purge& what) const { what.unless_configured = chance.chance(400); }
  void operator()(redrive& what) const { what.needs_queue = chance.chance(700); }
  void operator()(left& what) const {
    for (const auto& number : what.numbers) {
      // The model does not know how a message returns that a task moved before the upgrade.
      const auto open = model.leaving.find({what.to, number});
      const bool is_modelled = open == model.leaving.end() || open->second.task == 0 || open->second.original;
      if (chance.chance(600) && is_modelled) what.refused.push_back(number);
    }
  }
  void operator()(arrive& what) const {
    if (model.version < 5) return;
    for (auto& item : what.items) {
      item.needs_queue = chance.chance(500);
      item.keeps_ttl_start = chance.chance(300);
      item.what.ttl_from = static_cast<ttl_source>(chance.below(4));
      if (chance.chance(500)) item.what.first_claimed = item.what.created + duration{5};
    }
    // The model finds each arrival in the state after its command, so a copy must not drop another one.
    if (model.version >= version_arrivals && what.items.size() == 1) what.items[0].is_copy = chance.chance(700);
  }
  void operator()(const auto&) const {}
};

} // namespace

void make_like_sqs(command& c, const queue_model& model, random& chance) {
  std::visit(sqs_variation{c.queue, model, chance}, c.what);
}

} // namespace burrow::test
