// Claimed jobs by the worker that holds them. A hung job stands first, and a dead worker has not been heard for long.
// Pure.
#pragma once

#include "node/admin/messages/claim_scan.hpp"

#include <nlohmann/json.hpp>

#include <map>

namespace burrow {

/// A worker as the gateways remember it. Empty members are unknown.
struct worker_sighting {
  std::string name{}, who{}, client{};
  std::optional<duration> silence{}; ///< since its last request
};

class worker_table {
 public:
  static constexpr std::size_t workers_max = 1000, jobs_max = 10;

  /// `taker` stands for the worker if the claim has no name. `job` must outlive the table.
  void add_job(const claimed_job& job, const worker_sighting& taker);
  /// For a worker with a name, which may be idle.
  void add_sighting(const worker_sighting& worker);

  [[nodiscard]] std::size_t size() const { return rows_.size(); }
  /// A list of the schema Worker.
  [[nodiscard]] nlohmann::ordered_json to_json() const;

 private:
  struct row {
    worker_sighting worker;
    std::vector<const claimed_job*> jobs;
  };
  row& row_of(const worker_sighting& worker);

  std::map<std::string, row> rows_;
};

} // namespace burrow
