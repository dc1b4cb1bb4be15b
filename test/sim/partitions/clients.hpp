// The clients of one queue. Each sends its next request a while after the result of the last, to any node.
#pragma once

#include "test/sim/partitions/cluster.hpp"

namespace burrow::partition_sim {

[[nodiscard]] operation operation_on(const queue_ref& name, operation_body body);
[[nodiscard]] operation take_on(const queue_ref& name, queue::take take, duration wait);
inline const cluster::result_handler ignore_result = [](const operation_result&) {};

class clients {
 public:
  /// Starts them.
  clients(context& world, const ledger& stored, cluster& nodes, role of);
  clients(const clients&) = delete;
  clients& operator=(const clients&) = delete;

  [[nodiscard]] const queue_ref& name() const { return name_; }
  /// Producers and operators send nothing more.
  void stop_writing() { is_writing_ = false; }
  void stop_reading() { is_reading_ = false; }
  /// From then on, a reader does not pause after a page with messages.
  void hurry_from(instant time) { hurries_from_ = time; }
  /// A new batch of messages.
  [[nodiscard]] operation draw_insert();
  /// Changes the labels, lifts a pause, and restores the settings that the queue's role needs.
  [[nodiscard]] queue::configure ordinary_settings();

 private:
  /// Calls `next` after up to `pause_max`.
  [[nodiscard]] cluster::result_handler then(duration pause_max, std::function<void()> next);
  void send(operation what, cluster::result_handler done);

  // clients_writing.cpp
  void produce();
  [[nodiscard]] queue::insert_item draw_item(bool is_deduplicated, bool is_sequenced);
  [[nodiscard]] operation repeat_insert();
  void operate();
  [[nodiscard]] queue::configure more_partitions(std::uint64_t added);
  void pause_and_grow();

  // clients_reading.cpp
  void work();
  void handle(const operation& claim, const operation_result& outcome);
  void send_receipts();
  void inspect();
  void follow(operation list);

  context& world_;
  const ledger& stored_;
  cluster& nodes_;
  role role_;
  queue_ref name_;
  bool is_writing_ = true, is_reading_ = true;
  std::optional<instant> hurries_from_;
  std::uint64_t last_number_ = 0;    ///< of keys, sequences and labels
  std::deque<operation> repeatable_; ///< recent inserts that may be sent again
  std::vector<queue::target> receipts_;
  std::deque<std::string> ids_; ///< of recent messages
};

} // namespace burrow::partition_sim
