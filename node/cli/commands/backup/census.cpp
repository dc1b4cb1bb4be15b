#include "node/cli/commands/backup/census.hpp"

#include "node/base/text.hpp"
#include "node/cli/output/printing.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

backup::tenant_census total_of(const backup::census_by_tenant& tenants) {
  backup::tenant_census total;
  for (const auto& [name, census] : tenants) {
    total.messages += census.messages;
    total.expired += census.expired;
  }
  return total;
}

} // namespace

std::string describe_census(const cli_context& context, backup::census_by_tenant tenants, cli_json& out) {
  if (context.has("tenant")) {
    std::erase_if(tenants, [&](const auto& one) { return one.first != context.option("tenant"); });
    if (tenants.empty()) throw cli_failure(exit_not_found, "the backup has no queue of this tenant");
  }
  out.update({{"expired", total_of(tenants).expired}, {"tenants", cli_json::array()}});
  std::vector<std::vector<std::string>> rows;
  for (const auto& [name, census] : tenants) {
    out["tenants"].push_back({{"tenant", name},
                              {"queues", census.queues},
                              {"messages", census.messages},
                              {"bytes", census.bytes},
                              {"expired", census.expired}});
    rows.push_back({one_line(name, 80), human_count(census.queues), human_count(census.messages),
                    human_size(census.bytes), human_count(census.expired)});
  }
  return table_text({"TENANT", "QUEUES", "MESSAGES", "SIZE", "EXPIRED"}, rows, context.heads);
}

std::uint64_t confirm_expired(const cli_context& context, const backup::census_by_tenant& tenants, bool restarts_ttl) {
  const auto total = total_of(tenants);
  if (total.expired == 0 || restarts_ttl) return 0;
  fmt::print(stderr, "{} of {} have expired since the backup. To keep them, add --ttl restart.\n",
             human_count(total.expired), human_count(total.messages, "message"));
  confirm(context, "Restore anyway?");
  return total.expired;
}

} // namespace burrow
