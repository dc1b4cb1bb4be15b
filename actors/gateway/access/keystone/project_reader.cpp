#include "actors/gateway/access/keystone/project_reader.hpp"

#include <spdlog/spdlog.h>

namespace burrow::keystone {

void project_reader::read(const std::string& id, const completion& done) {
  if (!prefers_system_) return read_in_project(id, done);
  read_on_system(id, [this, id, done](const project_facts& facts) {
    if (facts.state != project_state::denied) return report(facts, done);
    read_in_project(id, done); // this also tells a wrong password from a missing role
  });
}

void project_reader::read_in_project(const std::string& id, const completion& done) {
  in_project_.read_project(id, [this, id, done](const outbound_response& response) {
    const auto facts = parse_project_facts(id, response.status, response.body);
    if (facts.state != project_state::denied) return report(facts, done);
    read_on_system(id, [this, done](const project_facts& second) { report(second, done); });
  });
}

void project_reader::read_on_system(const std::string& id, const completion& done) {
  on_system_.read_project(id, [this, id, done](const outbound_response& response) {
    auto facts = parse_project_facts(id, response.status, response.body);
    if (response.status == 0 && on_system_.health().is == service_health::state::sign_in_rejected)
      facts.state = project_state::denied;
    prefers_system_ = facts.state != project_state::denied;
    done(facts);
  });
}

void project_reader::report(const project_facts& facts, const completion& done) {
  const bool denied = facts.state == project_state::denied;
  if (facts.state != project_state::unknown && is_denied_.exchange(denied) != denied && denied)
    spdlog::warn("keystone: the service user may not read projects, so pre-signed URLs do not end with their project; "
                 "see burrow doctor");
  done(facts);
}

} // namespace burrow::keystone
