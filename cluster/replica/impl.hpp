// A replica: its parts, and what passes between them. Private to cluster/replica. Its functions stand in replica.cpp
// (inputs, the order of a turn, roles, damage), propose.cpp, apply.cpp, responses.cpp (reads, and whatever answers),
// persist.cpp, due.cpp (what it does by itself, and the timer), peers.cpp and snapshot_transfer/switch.cpp.
#pragma once

#include "cluster/replica/part_reporter.hpp"
#include "cluster/replica/state/bodies.hpp"
#include "cluster/replica/context.hpp"
#include "cluster/replica/time/due.hpp"
#include "cluster/replica/moves.hpp"
#include "cluster/replica/peers/outbox.hpp"
#include "cluster/replica/admission/proposals.hpp"
#include "cluster/replica/admission/rates.hpp"
#include "cluster/replica/reads.hpp"
#include "cluster/replica/peers/reports.hpp"
#include "cluster/replica/snapshot_transfer/catch_up.hpp"
#include "cluster/replica/snapshot_transfer/receiver.hpp"
#include "cluster/replica/snapshot_transfer/sender.hpp"
#include "cluster/replica/log/stored_log.hpp"
#include "cluster/replica/time/ticks.hpp"
#include "cluster/replica/log/writes.hpp"

#include <deque>
#include <memory>
#include <optional>

namespace burrow {

inline constexpr duration replica_idle_after{30'000};

struct replica::impl : replica_context {
  impl(replica_options o, const store& from, const stored_replica& stored, clock_reading at);

  // replica.cpp
  void fail(error why);
  void enter_quarantine(log_index entry);
  void advance_time(clock_reading at);
  void drain_core();
  void take_role(const raft::role_change& role);
  void begin_leading();
  void lose_leadership();

  // propose.cpp
  void propose(proposal what);
  void propose_waiting();
  void switch_version();

  // apply.cpp
  void apply_committed();
  [[nodiscard]] bool apply_next(const raft::entry& e);
  [[nodiscard]] bool apply_command(const raft::entry& e);
  void note_applied(const raft::entry& e, instant at, queue::delta changes);
  void finish_entry(const local_entry& local, queue::outcome& out);
  void finish_own(const queue::command& what);

  // responses.cpp
  void ask(question what);
  void answer_reads();
  void loaded(load_id id, std::vector<loaded_item> values);
  void serve_body_reads();
  void respond_with_bodies(response what, const tenant_id& tenant, std::uint32_t by_ref_above);
  void respond(response_bodies::outcome what);
  void respond(response what);
  void respond_without_bodies(const response& what);

  // persist.cpp
  void put_deltas();
  void emit_persist();
  void persisted(persist_ticket ticket);
  void cut_log();

  // peers.cpp
  void received(raft::peer_message m);
  void take_reports(const raft::raft_output& out);

  // snapshot_transfer/switch.cpp
  void begin_switch();
  void finish_switch();

  // time/leader_time.cpp
  void follow_clock();

  // due.cpp
  void check_due();
  /// Also drives the reports of parts. True if it has asked what is to be sent next.
  bool drive_moves();
  void propose_step(std::optional<queue::task_id> task);
  void tell_time_ahead();
  void emit_timer();
  [[nodiscard]] std::optional<duration> next_wake();

  // Each part may use those above it.
  log_writes writes;
  stored_log log;
  core_ticks ticks{*this};
  proposal_queue proposals{*this};
  response_bodies with_bodies{*this};
  read_queue reads{*this, with_bodies};
  move_driver moves{*this, reads};
  part_reporter parts{options.shard, record.start.value};
  due_work due{*this};
  peer_reports reports{*this};
  peer_outbox outbox{*this, writes};
  catch_up_reader catch_up{*this};
  snapshot_sender sender{*this};
  snapshot_receiver receiver{*this, writes};

  bool damaged = false, draining = false, disk_is_low = false;
  bool quarantined = false; ///< then `damaged` is set too: it serves as little
  term leads_in;
  leader_effect leader_told;
  struct {
    std::uint16_t known = 0;    ///< by every node
    std::uint16_t in_force = 0; ///< or on its way there; 0 = not looked up since leadership began
  } version;                    ///< of the machine

  // Apply.
  quarantine crashes;
  struct {
    std::deque<raft::entry> entries;
    std::size_t bytes = 0;
  } to_apply;
  load_holder apply_loads;
  rate_table rates{limits::rated_queues_max};

  struct switch_state {
    raft::snapshot_meta meta;
    codec::applied_record applied;
  };
  std::unique_ptr<switch_state> switching; ///< it is on its way to the disk

  std::optional<duration> delta_since; ///< when the oldest unsent delta was made
  duration active{now.steady};         ///< when something was last asked of it
  std::optional<std::optional<duration>> last_timer;
  std::optional<duration> time_ahead_told; ///< when; no value: there is no alarm
};

} // namespace burrow
