// What the checkers found wrong, and what a run met. A run ends at the first finding.
#pragma once

#include <cstdint>
#include <string>

namespace burrow::sim {

class findings {
 public:
  void add(std::string checker, std::string what) {
    if (what_.empty()) what_ = std::move(checker) + ": " + std::move(what);
  }
  [[nodiscard]] bool any() const { return !what_.empty(); }
  [[nodiscard]] const std::string& what() const { return what_; }

 private:
  std::string what_;
};

/// Of worlds of cores and of whole replicas.
struct core_coverage {
  std::uint64_t elections = 0, truncations = 0, installs = 0, joint_changes = 0, transfers = 0, crashes = 0,
                crashes_between_vote_and_sync = 0, crashes_aimed = 0, fenced_restarts = 0, cuts = 0, syncs_failed = 0,
                replaced = 0, reads_served = 0, reads_failed = 0, committed = 0, fetches = 0, messages = 0, sleeps = 0,
                wakes_by_membership = 0, checks = 0, slow_failovers = 0;
};
/// Of worlds of whole replicas only.
struct replica_coverage {
  std::uint64_t operations = 0, unknown_outcomes = 0, refused = 0, histories = 0, applies_abandoned = 0, sessions = 0,
                clock_jumps = 0, bodies_gone = 0, disks_low = 0, calls = 0, moves_left = 0, arrivals = 0,
                arrivals_repeated = 0, moves_resent = 0, repeats = 0, bits_flipped = 0, disks_forgot = 0,
                replicas_lost = 0, borders_missed = 0, blocks_unreadable = 0, settings_changed = 0, long_regroups = 0;
  std::uint64_t backups = 0, backups_failed = 0, backed_up_in_transit = 0, restored_messages = 0;
  std::uint64_t bodies_from_zone = 0, bodies_from_leader = 0, bodies_missed = 0, bodies_wrong = 0,
                body_reads_during_installs = 0, body_fetches_failed = 0;
  std::uint64_t entries_before_finalize = 0, entries_with_mixed_versions = 0;
  std::uint64_t copies_delivered = 0;
  std::uint64_t jobs_settled = 0, takes_at_rate = 0, endings_read = 0;
  std::uint64_t schedule_runs = 0;
};

/// How often rare things happened: a run that meets none of them proves little.
struct coverage : core_coverage, replica_coverage {
  template <class Function>
  void each(Function&& f) const;
  void add(const coverage& other);
};

struct coverage_field {
  const char* name;
  std::uint64_t coverage::*count;
};
inline constexpr coverage_field coverage_fields[] = {
    {"elections", &coverage::elections},
    {"truncations", &coverage::truncations},
    {"installs", &coverage::installs},
    {"joint_changes", &coverage::joint_changes},
    {"transfers", &coverage::transfers},
    {"crashes", &coverage::crashes},
    {"crashes_between_vote_and_sync", &coverage::crashes_between_vote_and_sync},
    {"crashes_aimed", &coverage::crashes_aimed},
    {"fenced_restarts", &coverage::fenced_restarts},
    {"cuts", &coverage::cuts},
    {"syncs_failed", &coverage::syncs_failed},
    {"replaced", &coverage::replaced},
    {"reads_served", &coverage::reads_served},
    {"reads_failed", &coverage::reads_failed},
    {"committed", &coverage::committed},
    {"fetches", &coverage::fetches},
    {"sleeps", &coverage::sleeps},
    {"wakes_by_membership", &coverage::wakes_by_membership},
    {"slow_failovers", &coverage::slow_failovers},
    {"messages", &coverage::messages},
    {"checks", &coverage::checks},
    {"operations", &coverage::operations},
    {"unknown_outcomes", &coverage::unknown_outcomes},
    {"refused", &coverage::refused},
    {"histories", &coverage::histories},
    {"applies_abandoned", &coverage::applies_abandoned},
    {"sessions", &coverage::sessions},
    {"clock_jumps", &coverage::clock_jumps},
    {"bodies_gone", &coverage::bodies_gone},
    {"disks_low", &coverage::disks_low},
    {"calls", &coverage::calls},
    {"moves_left", &coverage::moves_left},
    {"arrivals", &coverage::arrivals},
    {"arrivals_repeated", &coverage::arrivals_repeated},
    {"moves_resent", &coverage::moves_resent},
    {"repeats", &coverage::repeats},
    {"bits_flipped", &coverage::bits_flipped},
    {"disks_forgot", &coverage::disks_forgot},
    {"replicas_lost", &coverage::replicas_lost},
    {"borders_missed", &coverage::borders_missed},
    {"blocks_unreadable", &coverage::blocks_unreadable},
    {"settings_changed", &coverage::settings_changed},
    {"long_regroups", &coverage::long_regroups},
    {"backups", &coverage::backups},
    {"backups_failed", &coverage::backups_failed},
    {"backed_up_in_transit", &coverage::backed_up_in_transit},
    {"restored_messages", &coverage::restored_messages},
    {"entries_before_finalize", &coverage::entries_before_finalize},
    {"entries_with_mixed_versions", &coverage::entries_with_mixed_versions},
    {"copies_delivered", &coverage::copies_delivered},
    {"schedule_runs", &coverage::schedule_runs},
    {"jobs_settled", &coverage::jobs_settled},
    {"takes_at_rate", &coverage::takes_at_rate},
    {"endings_read", &coverage::endings_read},
    {"bodies_from_zone", &coverage::bodies_from_zone},
    {"bodies_from_leader", &coverage::bodies_from_leader},
    {"bodies_missed", &coverage::bodies_missed},
    {"bodies_wrong", &coverage::bodies_wrong},
    {"body_reads_during_installs", &coverage::body_reads_during_installs},
    {"body_fetches_failed", &coverage::body_fetches_failed},
};

template <class Function>
void coverage::each(Function&& f) const {
  for (const auto& field : coverage_fields) f(field.name, this->*field.count);
}
inline void coverage::add(const coverage& other) {
  for (const auto& field : coverage_fields) this->*field.count += other.*field.count;
}

} // namespace burrow::sim
