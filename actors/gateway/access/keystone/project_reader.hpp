// Reads the state of a project. The role `service` does not allow that, so the service user needs either a rule in
// Keystone's policy, which applies to its usual token, or the role `reader` on the system, which needs another token.
// Everything but is_denied() runs on the pool's thread.
#pragma once

#include "actors/gateway/access/keystone/client.hpp"

#include <atomic>

namespace burrow::keystone {

class project_reader {
 public:
  using completion = std::function<void(const project_facts&)>;

  /// The references outlive the pool's thread.
  project_reader(const options& with, client& in_project, password_source password, http_pool& pool, metrics& counters)
      : in_project_(in_project)
      , on_system_(with, std::move(password), pool, counters, token_scope::system) {}

  /// `id` satisfies is_id(). Keystone also shows a domain as a project.
  void read(const std::string& id, const completion& done);
  /// Whether Keystone denied the last read that it decided on.
  [[nodiscard]] bool is_denied() const { return is_denied_; }

 private:
  void read_in_project(const std::string& id, const completion& done);
  void read_on_system(const std::string& id, const completion& done);
  void report(const project_facts& facts, const completion& done);

  client& in_project_;
  client on_system_;
  bool prefers_system_ = false; ///< saves a denied call, which Keystone would log
  std::atomic<bool> is_denied_ = false;
};

} // namespace burrow::keystone
