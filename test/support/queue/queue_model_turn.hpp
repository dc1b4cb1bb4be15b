// One command on one queue of the model. Only for the files of the model itself.
#pragma once

#include "cluster/queue/types/tasks/stamp.hpp"
#include "test/support/queue/queue_model.hpp"

#include <algorithm>

namespace burrow::test {

inline instant until(instant now, duration d) { return d.count() == 0 ? no_instant : now + d; }

struct queue_model::turn {
  const queue_ref& ref;
  const queue::apply_meta& meta;
  messages& list;
  kept_memory& memory;
  std::map<std::string, errc> refused_producers{};
  instant now() const { return meta.now; }
  messages::iterator find(const std::string& id) {
    auto at = std::find_if(list.begin(), list.end(), [&](const entry& e) { return e.m.name == id; });
    if (at != list.end() || id.empty()) return id.empty() ? list.end() : at;
    return std::find_if(list.begin(), list.end(),
                        [&](const entry& e) { return e.m.name.empty() && e.m.id.text26() == id; });
  }
  /// The id may have a stamp.
  messages::iterator find_chosen(const std::string& id) {
    const auto stamped = std::ranges::find(list, id, [](const entry& e) { return queue::stamped_id(e.m); });
    return stamped != list.end() ? stamped : find(id);
  }
  messages::iterator at(place p) {
    return std::find_if(list.begin(), list.end(), [&](const entry& e) { return e.m.place == p; });
  }
  bool visible() const {
    return std::any_of(list.begin(), list.end(), [](const entry& e) { return e.m.hidden_until == no_instant; });
  }
};

/// What version 5 adds for SQS (queue_model_sqs.cpp).
struct queue_model::sqs_rules {
  queue_model& model;

  [[nodiscard]] bool has_sqs_rule(const queue_ref& ref) const;
  [[nodiscard]] bool is_spent(const queue_ref& ref, const entry& e) const;
  [[nodiscard]] bool outlives_expiry(const queue_ref& ref, const entry& e) const;
  [[nodiscard]] move_terms sqs_terms(const queue_ref& ref, entry& e) const;
  void retain(const queue_ref& to, queue::message& m, const move_terms& terms, instant now) const;
  void apply_retention(turn& t, const queue::queue_rules& before, duration fallback) const;
  /// Version 8: the ttl of a native dead letter whose target has no default.
  [[nodiscard]] duration inherited_ttl(const queue_ref& source, const queue::message& item, instant now) const;
  /// Version 7, for a change of settings that does not apply its retention.
  void extend_retention(turn& t, const queue::queue_rules& before, duration fallback) const;
  void put_back(const leaving_one& refused, instant now) const;
  queue::reply purge(turn& t, const queue::purge& what) const;
  [[nodiscard]] bool is_outdated(const queue::command& c) const;
  /// Dead-letters what the machine's claim has. True if any of that left for another shard.
  bool divert(turn& t) const;
  void set_ttl(queue::message& m, instant now, duration ttl) const;
};

/// What named claims change (queue_model_claims.cpp).
struct queue_model::claim_rules {
  queue_model& model;

  queue::reply renew(turn& t, const queue::renew& what) const;
  void outlive_claim(turn& t, entry& e, duration hide, duration grace) const;
};

/// Outcomes, back-off, rates and replacements that wait (queue_model_jobs.cpp).
struct queue_model::job_rules {
  queue_model& model;

  queue::reply report(turn& t, const queue::settle& command) const;
  queue::target_result settle_one(turn& t, messages::iterator at, const queue::settle_target& report) const;
  [[nodiscard]] bool can_leave(const queue_ref& ref, const queue::message& item) const;
  /// Whether it becomes a dead letter when its claim runs out, because the back-off does not fit into its ttl.
  [[nodiscard]] bool lacks_time(const queue_ref& ref, const queue::message& item) const;
  /// Of a message that stays in its queue.
  void end_hide(const queue_ref& ref, entry& stored, instant now) const;
  void rerun(const queue_ref& ref, entry& stored, instant now) const;
  void delay_until(const queue_ref& ref, entry& stored, instant due, instant now) const;
  /// A change with a due time.
  [[nodiscard]] errc reschedule(turn& t, entry& stored, const queue::change& command) const;
  static void forget_claims(queue::message& item);
  void spend(turn& t, std::uint64_t taken) const;
  /// Before the settings change.
  void change_rate(turn& t, const queue::queue_rules& next) const;
  /// Clears `visible_left` if the rate is used up.
  void hold_back(turn& t, queue::reply& out) const;
};

inline bool is_beyond_longest_delay(const std::optional<instant>& due, instant now) {
  return due && *due - now > std::chrono::days(366);
}

inline std::string key_of(const std::string& key, std::uint32_t step) {
  return step == 0 ? key : key + ':' + std::to_string(step);
}

} // namespace burrow::test
