#include "node/admin/identity/keystone_service.hpp"

#include "actors/gateway/access/keystone/authenticator.hpp"
#include "cluster/identity/token.hpp"
#include "node/base/node_process.hpp"
#include "node/base/settings/keystone_settings.hpp"
#include "node/base/settings/plain_text.hpp"

#include <spdlog/spdlog.h>

#include <thread>

namespace burrow {
namespace {

result<void> check_keystone_ca(const std::string& file) {
  if (file.empty()) return {};
  const auto text = read_text_file(file);
  if (!text) return error{errc::config_invalid, "keystone.ca: " + text.error().context};
  if (text->find("CERTIFICATE-----") == std::string::npos)
    return error{errc::config_invalid, "keystone.ca: " + file + " contains no PEM certificate"};
  return {};
}

} // namespace

keystone_service::~keystone_service() {
  stopping_ = true;
  if (authenticator_) authenticator_->stop();
  creations_.stop();
}

result<void> keystone_service::start(const settings& with, std::shared_ptr<prometheus::Registry> registry) {
  keystone::authenticator_parts parts;
  parts.password = [file = with.keystone_password_file] { return read_keystone_password(file); };
  if (const auto password = parts.password(); !password) return password.error();
  if (auto usable = check_keystone_ca(with.keystone_ca); !usable) return usable;
  auto pool = http_pool::start({with.keystone_ca, keystone::authenticator::running_max});
  if (!pool) return pool.error();
  parts.pool = std::move(pool).value();
  parts.identities = known_;
  parts.create_tenant = [this](const keystone::token_facts& project, const std::function<void()>& done) {
    const bool queued = creations_.add([this, project, done] {
      create_tenant(project);
      done();
    });
    if (!queued) done();
  };
  parts.clock = read_clocks;
  parts.registry = std::move(registry);
  authenticator_ = std::make_shared<keystone::authenticator>(keystone_options_of(with), std::move(parts));
  return {};
}

void keystone_service::create_tenant(const keystone::token_facts& project) const {
  const auto exists = [&] {
    return known_->read([&](const identity::table& all) { return all.named(project.project_id) != nullptr; });
  };
  if (stopping_ || exists()) return;
  const nlohmann::ordered_json order{
      {"action", "create"}, {"tenant", project.project_id}, {"label", project.project_name}};
  const auto who = project.user_name + " (" + std::string{identity::keystone_id_begin} + project.user_id + ")";
  const auto outcome = tenants_.order_tenants({order, who, {}});
  const auto* const failure = std::get_if<problem>(&outcome);
  if (failure == nullptr) return;
  // Another node may have created it first. Nodes compare their tables every second.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{3};
  while (failure->type == problem_type::refused && !stopping_ && !exists() &&
         std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  if (!exists())
    spdlog::warn("keystone: cannot create the tenant of project {}: {}", project.project_id, failure->detail);
}

} // namespace burrow
