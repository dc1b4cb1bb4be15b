#include "actors/gateway/access/keystone/validator.hpp"

#include "actors/gateway/access/keystone/project_tenants.hpp"
#include "cluster/identity/token.hpp"

#include <limits>

namespace burrow::keystone {
namespace {

using identity::refusal;

void finish_with(outcome decided, const validator::callbacks& to) {
  to.keystone_finished();
  to.finished(std::move(decided));
}

identity::table::credential_ptr credential_of(const token_facts& facts, identity::role role, std::uint64_t tenant) {
  auto out = std::make_shared<identity::credential>();
  out->id = std::string{identity::keystone_id_begin} + facts.user_id;
  out->label = facts.user_name;
  out->role = role;
  out->tenant = tenant;
  out->expires = facts.expires;
  return out;
}

} // namespace

validator::validator(const options& with, client& keystone, project_reader& projects, http_pool& pool,
                     const identity_store& identities, tenant_changes tenants)
    : options_(with)
    , client_(keystone)
    , projects_(projects)
    , pool_(pool)
    , identities_(identities)
    , tenants_(std::move(tenants)) {}

void validator::validate_token(const std::string& token, const callbacks& to) {
  client_.validate_token(token, [this, to](const outbound_response& response) {
    auto facts = response.status == 200 ? parse_token_facts(response.body) : std::nullopt;
    if (rejects_subject(response.status, response.body)) return finish_with({refusal::token}, to);
    if (!facts) return finish_with(failure(), to);
    conclude(std::move(*facts), {}, to);
  });
}

void validator::validate_signature(std::vector<signed_parts> candidates, const callbacks& to) {
  const auto request = std::move(candidates.front());
  candidates.erase(candidates.begin());
  auto done = [this, to, access_id = request.key_id,
               others = std::move(candidates)](const outbound_response& response) {
    if (response.status == 401 && !others.empty()) return validate_signature(others, to);
    if (response.status == 404) return finish_with({refusal::unknown}, to);
    if (response.status == 401 || rejects_subject(response.status, response.body))
      return finish_with({refusal::token}, to);
    auto facts = response.status == 200 ? parse_token_facts(response.body) : std::nullopt;
    if (!facts) return finish_with(failure(), to);
    read_secret(std::move(*facts), access_id, to);
  };
  client_.verify_signature(request, std::move(done));
}

void validator::read_secret(token_facts facts, const std::string& access_id, const callbacks& to) {
  if (std::chrono::steady_clock::now() < next_secret_at_) return conclude(std::move(facts), {}, to);
  client_.read_ec2_secret(facts.user_id, access_id, [this, facts, to](const outbound_response& response) {
    if (response.status == 403) next_secret_at_ = std::chrono::steady_clock::now() + options_.cache;
    conclude(facts, response.status == 200 ? parse_ec2_secret(response.body) : std::string{}, to);
  });
}

void validator::conclude(token_facts facts, std::string ec2_secret, const callbacks& to) {
  to.keystone_finished();
  const bool needs_tenant = !facts.project_id.empty() && options_.roles.role_for(facts.roles) && !tenant_of(facts);
  if (!needs_tenant) {
    follow_name(facts);
    return to.finished(outcome_of(facts, std::move(ec2_secret)));
  }
  tenants_.create(facts, [this, facts, ec2_secret, to](const std::string& why_not) {
    pool_.post([this, facts, ec2_secret, to, why_not] { to.finished(outcome_of(facts, ec2_secret, why_not)); });
  });
}

void validator::follow_name(const token_facts& facts) const {
  const auto tenant = tenant_of(facts);
  if (!tenant || tenant->project_name == facts.project_name) return;
  if (tenant->project_name.empty() && tenant->label == facts.project_name)
    return tenants_.rename(facts.project_id, facts.project_name); // only confirms the tenant's origin
  // Keystone caches tokens with the name that the project had then, so the project itself is the better source.
  read_project(facts.project_id, [this, facts](const project_facts& project) {
    if (project.state == project_state::denied) tenants_.rename(facts.project_id, facts.project_name);
  });
}

void validator::read_project(const std::string& id, const project_reader::completion& done) const {
  projects_.read(id, [this, id, done](const project_facts& project) {
    if (!project.name.empty()) tenants_.rename(id, project.name);
    done(project);
  });
}

void validator::validate_project(const std::string& id, const callbacks& to) const {
  read_project(id, [this, id, to](const project_facts& project) {
    if (project.state != project_state::enabled || project.domain_id.empty())
      return finish_with(outcome_of_project(id, project.state), to);
    // Disabling a domain does not change the flag of its projects.
    projects_.read(project.domain_id, [this, id, to](const project_facts& domain) {
      finish_with(outcome_of_project(id, domain.state), to);
    });
  });
}

outcome validator::outcome_of_project(const std::string& id, project_state state) const {
  if (state == project_state::unknown) return failure();
  if (state == project_state::disabled) return {refusal::suspended, nullptr, "The project is disabled in Keystone."};
  const auto has_lost_project = [&](const identity::table& all) {
    const auto tenant = all.named(id);
    return !tenant || is_orphan(all, *tenant);
  };
  if (state == project_state::deleted && identities_.read(has_lost_project))
    return {refusal::suspended, nullptr, "The project was deleted in Keystone."};
  constexpr instant never{std::numeric_limits<std::int64_t>::max()};
  return {refusal::none, std::make_shared<const grant>(grant{.account = id, .expires = never})};
}

outcome validator::failure() const {
  const auto state = client_.health().is;
  if (state != service_health::state::sign_in_rejected && state != service_health::state::forbidden) return {};
  return {refusal::keystone, nullptr,
          "Keystone rejects the service user of this server, so the credentials cannot be validated. An operator can "
          "see why with burrow doctor."};
}

identity::table::tenant_ptr validator::tenant_of(const token_facts& facts) const {
  return identities_.read([&](const identity::table& all) { return all.named(facts.project_id); });
}

outcome validator::outcome_of(const token_facts& facts, std::string ec2_secret,
                              const std::string& creation_failure) const {
  if (facts.project_id.empty()) return {refusal::unscoped};
  grant out{.account = facts.project_id, .expires = facts.expires, .ec2_secret = std::move(ec2_secret)};
  out.rules = facts.rules;
  if (facts.project_id == options_.operators_project_id && has_admin_role(facts.roles))
    out.manager = credential_of(facts, identity::role::operator_, 0);
  const auto role = options_.roles.role_for(facts.roles);
  const auto tenant = tenant_of(facts);
  if (role && tenant && !tenant->deleted) out.member = credential_of(facts, *role, tenant->number);
  if (out.member || out.manager) return {refusal::none, std::make_shared<const grant>(std::move(out))};
  if (!role) return {refusal::roleless};
  if (tenant) return {refusal::suspended, nullptr, "The project's tenant is being deleted."};
  return {refusal::stale, nullptr,
          "The credentials are valid, but the project's tenant could not be created. " + creation_failure};
}

} // namespace burrow::keystone
