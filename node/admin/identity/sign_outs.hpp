// Makes a sign-out hold on every node and across restarts. The node that gets the request stores it and tells the
// others before it responds. Each node also fetches the others' lists regularly, in case it was down or cut off.
#pragma once

#include "actors/gateway/access/ended_sessions.hpp"
#include "cluster/codec/admin_query.hpp"
#include "node/admin/common/job_runner.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

class sign_outs {
 public:
  using ask_others = std::function<std::vector<std::string>(const codec::admin_query& query)>;

  /// Loads the list from the data directory into `sessions`.
  sign_outs(std::shared_ptr<ended_sessions> sessions, std::string directory, ask_others ask);

  void start_catching_up(job_runner& jobs);
  /// Blocks until the other nodes have replied or timed out.
  void sign_out(const session& which);
  [[nodiscard]] std::string reply_to(const codec::sign_outs_query& query);

 private:
  /// Adds entries, and stores the list if that changes it. Returns whether it did.
  bool keep(std::string_view entries);

  const std::string directory_;
  const ask_others ask_;
  const std::shared_ptr<ended_sessions> sessions_;
  std::mutex file_mutex_;
};

} // namespace burrow
