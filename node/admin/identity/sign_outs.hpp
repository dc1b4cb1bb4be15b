// Makes a sign-out hold on every node and across restarts. The node that gets the request stores it and tells the
// others before it responds. Each node also fetches the others' lists regularly, in case it was down or cut off.
#pragma once

#include "actors/gateway/access/ended_sessions.hpp"
#include "node/admin/common/job_runner.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// A question to another node. Alone it asks for that node's list; followed by an entry it adds to it.
inline constexpr std::string_view sign_outs_asked = "sign-outs ";

class sign_outs {
 public:
  using ask_others = std::function<std::vector<std::string>(const std::string& question)>;

  /// Loads the list from the data directory into `sessions`.
  sign_outs(std::shared_ptr<ended_sessions> sessions, std::string directory, ask_others ask);

  void start_catching_up(job_runner& jobs);
  /// Blocks until the other nodes have replied or timed out.
  void sign_out(const session& which);
  [[nodiscard]] std::string reply_to(std::string_view question);

 private:
  /// Adds entries, and stores the list if that changes it. Returns whether it did.
  bool keep(std::string_view entries);

  const std::string directory_;
  const ask_others ask_;
  const std::shared_ptr<ended_sessions> sessions_;
  std::mutex file_mutex_;
};

} // namespace burrow
