#include "cluster/queue/types/retention.hpp"

#include "cluster/queue/types/compat/implied_rules.hpp"
#include "cluster/queue/types/version.hpp"

#include <algorithm>

namespace burrow::queue {

duration bounded_ttl(std::optional<duration> requested, duration fallback) {
  return std::clamp<duration>(requested.value_or(fallback), duration{0}, std::chrono::seconds(limits::ttl_s_max));
}

duration bounded_hide(std::optional<duration> requested, duration fallback) {
  return std::clamp<duration>(requested.value_or(fallback), duration{0}, std::chrono::seconds(limits::hide_s_max));
}

duration bounded_delay(duration requested) {
  return std::clamp<duration>(requested, duration{0}, std::chrono::seconds(limits::delay_s_max));
}

bool is_too_far_ahead(instant due, instant now) { return due > now + std::chrono::seconds(limits::delay_s_max); }

defaults defaults_under(std::uint16_t version, defaults node) {
  if (!node.is_ttl_unset || version >= version_0_10) return node;
  node.ttl = std::chrono::seconds(limits::default_ttl_s);
  node.is_ttl_unset = false;
  return node;
}

duration retention_of(const queue_rules& rules, duration fallback) {
  const duration ttl = rules.default_ttl_s ? std::chrono::seconds(*rules.default_ttl_s) : bounded_ttl({}, fallback);
  return rules.too_long(ttl) ? std::chrono::seconds(rules.max_ttl_s.value_or(0)) : ttl;
}

ttl_source source_of_ttl(const message& item, duration retention) {
  if (item.ttl_from != ttl_source::unknown || item.expires == no_instant) return item.ttl_from;
  return has_presumed_default_ttl(item, retention) ? ttl_source::presumed : ttl_source::unknown;
}

instant expiry_under(const message& item, duration retention) {
  if (retention.count() == 0) return no_instant;
  const instant expires = item.ttl_start() + retention;
  if (item.ttl_from != ttl_source::presumed) return expires;
  return item.expires == no_instant ? no_instant : std::max(item.expires, expires);
}

void set_ttl_end(message& item, instant end) {
  const bool overruns = item.outlives_ttl && item.claimed && end != no_instant && item.hidden_until > end;
  item.overrun_from = overruns ? end : no_instant;
  item.expires = overruns ? std::min(item.hidden_until, end + overrun_max) : end;
}

void forget_attempts(message& item) {
  item.notes = {};
  if (item.rerun_at != no_instant) item.parent.reset(); // it is that of the replaced body
  if (auto& link = item.parent) link = {.key = link->key, .queue = link->queue, .round = link->round};
  item.lateness = late_retry::unknown;
  item.outlives_ttl = false;
  set_ttl_end(item, item.ttl_end());
}

void forget_parts(message& item) {
  if (item.waits_for_parts()) item.hidden_until = no_instant;
  item.parent.reset();
  item.part.reset();
}

duration delay_of(const queue_rules& rules, const insert_item& item, const defaults& fallback) {
  const auto own = rules.default_hide_s;
  return bounded_hide(item.hide, own ? duration(std::chrono::seconds(*own)) : fallback.hide);
}

} // namespace burrow::queue
