#include "node/admin/identity/orphans.hpp"

#include "actors/gateway/access/keystone/authenticator.hpp"
#include "actors/gateway/access/keystone/project_tenants.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <span>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
using keystone::project_state;
constexpr std::size_t project_reads_max = 4; ///< at a time
constexpr std::chrono::seconds orphan_page_time{2}, project_read_time_max{20};

std::vector<project_state> read_project_states(const keystone::authenticator& tokens,
                                               std::span<const identity::table::tenant_ptr> tenants) {
  // Shared, because a read may finish after the deadline.
  const auto states = std::make_shared<std::vector<std::promise<project_state>>>(tenants.size());
  std::vector<std::future<project_state>> futures;
  for (std::size_t i = 0; i < tenants.size(); ++i) {
    futures.push_back(states->at(i).get_future());
    tokens.read_project(tenants[i]->name,
                        [states, i](const keystone::project_facts& facts) { states->at(i).set_value(facts.state); });
  }
  const auto deadline = std::chrono::steady_clock::now() + project_read_time_max;
  std::vector<project_state> out;
  out.reserve(futures.size());
  for (auto& one : futures)
    out.push_back(one.wait_until(deadline) == std::future_status::ready ? one.get() : project_state::unknown);
  return out;
}

std::optional<problem> problem_of_project(project_state state, const std::string& id, const settings& with) {
  if (state == project_state::denied)
    return problem{problem_type::refused,
                   fmt::format("Keystone does not allow the service user to read projects. Run: openstack role add "
                               "--user {} --system all reader",
                               with.keystone_user),
                   {}};
  if (state != project_state::unknown) return std::nullopt;
  return problem{problem_type::unavailable,
                 fmt::format("Keystone did not say whether the project {} exists. Run burrow doctor, then retry.", id),
                 {}};
}

} // namespace

identity_api::answer list_orphans(const keystone::authenticator* tokens, const identity_store& known,
                                  const settings& with, const std::string& after) {
  if (tokens == nullptr)
    return problem{problem_type::refused, "This node does not use Keystone, so no tenant has a project (auth).", {}};
  auto tenants = known.read([](const identity::table& all) { return all.tenants(); });
  std::erase_if(tenants,
                [&](const auto& one) { return one->name <= after || one->deleted || !keystone::may_be_project(*one); });
  json orphans = json::array(), next;
  const auto deadline = std::chrono::steady_clock::now() + orphan_page_time;
  for (std::span<const identity::table::tenant_ptr> rest{tenants}; !rest.empty() && next.is_null();) {
    const auto batch = rest.first(std::min(rest.size(), project_reads_max));
    rest = rest.subspan(batch.size());
    const auto states = read_project_states(*tokens, batch);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const auto& tenant = *batch[i];
      if (auto failure = problem_of_project(states[i], tenant.name, with)) return std::move(*failure);
      if (states[i] != project_state::deleted) continue;
      const bool is_certain = known.read([&](const identity::table& all) { return keystone::is_orphan(all, tenant); });
      orphans.push_back({{"tenant", tenant.name}, {"label", tenant.label}, {"certain", is_certain}});
    }
    if (!rest.empty() && std::chrono::steady_clock::now() >= deadline) next = batch.back()->name;
  }
  return json{{"orphans", std::move(orphans)}, {"next", std::move(next)}};
}

} // namespace burrow
