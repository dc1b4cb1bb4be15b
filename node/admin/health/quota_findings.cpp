#include "node/admin/health/quota_findings.hpp"

#include "actors/gateway/api/references.hpp"
#include "node/admin/survey/survey.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr double quota_warning_ratio = 0.8; // as in the rule BurrowAccountAlmostFull
constexpr std::size_t full_accounts_named_max = 10, largest_queues_named_max = 3;

struct full_account {
  std::string name;
  account_holdings held;
  account_quota quota;
  quota_use use;
};

std::uint64_t stored_bytes_of(const surveyed_queue* queue) {
  return queue->summary().bytes + queue->summary().endings.bytes;
}

/// Empty if none stores anything.
std::string largest_queues_text(const survey& all, const std::string& account) {
  std::vector<const surveyed_queue*> queues;
  for (const auto& queue : *all.queues)
    if (queue.account == account && stored_bytes_of(&queue) > 0) queues.push_back(&queue);
  std::ranges::stable_sort(queues, std::ranges::greater{}, stored_bytes_of);
  queues.resize(std::min(queues.size(), largest_queues_named_max));
  std::vector<std::string> names;
  names.reserve(queues.size());
  for (const auto* const queue : queues)
    names.push_back(fmt::format("{} ({})", queue->name(), human_size(stored_bytes_of(queue))));
  return names.empty() ? "" : fmt::format("; its largest queues: {}", fmt::join(names, ", "));
}

finding quota_finding(const full_account& account, const survey* all) {
  std::vector<std::string> limits;
  if (account.use.stored_bytes >= quota_warning_ratio)
    limits.push_back(fmt::format("{} of its {} of stored bytes", human_size(account.held.bytes),
                                 human_size(account.quota.stored_bytes)));
  if (account.use.queues >= quota_warning_ratio)
    limits.push_back(
        fmt::format("{} of its {}", human_count(account.held.queues), human_count(account.quota.queues, "queue")));
  return {severity::warn, "quota", account.name,
          fmt::format("the account uses {}{}", fmt::join(limits, " and "),
                      all != nullptr ? largest_queues_text(*all, account.name) : ""),
          fmt::format("inserts are refused at the limit, so raise it, or remove messages or queues; see burrow queue "
                      "list {} --all --sort bytes",
                      advice_argument(account.name))};
}

} // namespace

std::vector<finding> diagnose_quotas(const std::map<std::string, account_holdings>& accounts,
                                     const quota_lookup& quota_of_account, const survey* all) {
  std::vector<full_account> full;
  for (const auto& [name, held] : accounts) {
    const account_quota quota = quota_of_account(name);
    if (const quota_use use = use_of_quota(held, quota); use.highest() >= quota_warning_ratio)
      full.push_back({name, held, quota, use});
  }
  std::ranges::stable_sort(full, std::ranges::greater{}, [](const full_account& one) { return one.use.highest(); });
  std::vector<finding> findings;
  for (std::size_t i = 0; i < std::min(full.size(), full_accounts_named_max); ++i)
    findings.push_back(quota_finding(full[i], all));
  if (full.size() > full_accounts_named_max)
    findings.push_back({severity::warn, "quota", "accounts",
                        fmt::format("{} more have used 80 % of a quota", full.size() - full_accounts_named_max),
                        "burrow tenant usage"});
  return findings;
}

} // namespace burrow
