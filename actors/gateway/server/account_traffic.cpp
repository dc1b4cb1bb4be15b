#include "actors/gateway/server/account_traffic.hpp"

#include "actors/gateway/api/names.hpp"

#include <utility>

namespace burrow {
namespace {

account_traffic::totals load_traffic(const account_traffic::counters& live) {
  account_traffic::totals values{};
  for (std::size_t i = 0; i < values.size(); ++i) values[i] = live[i].load(std::memory_order_relaxed);
  return values;
}

} // namespace

account_traffic::counters* account_traffic::counters_of(const std::string& account, bool may_add) {
  if (accounts_max_ == 0) return nullptr;
  const std::lock_guard lock{mutex_};
  if (const auto found = accounts_.find(account); found != accounts_.end()) return &found->second;
  if (accounts_.size() >= accounts_max_) return &accounts_["~other"];
  return may_add ? &accounts_[account] : nullptr;
}

std::optional<account_traffic::totals> account_traffic::totals_of(const std::string& account) const {
  const std::lock_guard lock{mutex_};
  if (const auto found = accounts_.find(account); found != accounts_.end()) return load_traffic(found->second);
  if (accounts_max_ == 0 || accounts_.size() > accounts_max_) return std::nullopt; // it may be part of ~other
  return totals{};
}

std::map<std::string, account_traffic::totals> account_traffic::all() const {
  std::map<std::string, totals> values;
  const std::lock_guard lock{mutex_};
  for (const auto& [account, live] : accounts_) values.emplace_hint(values.end(), account, load_traffic(live));
  return values;
}

void traffic_meter::charge(account_traffic& table, std::string_view account, proof known_by) {
  const auto amounts = std::exchange(pending_, {});
  if (account.empty()) return;
  if (counters_ == nullptr || account != account_) {
    account_ = account;
    const std::string name = known_by == proof::credential ? account_ : percent_decoded(account).value_or("");
    // A name that is not UTF-8 would fail the whole scrape.
    counters_ = name_problem(name).empty() ? table.counters_of(name, known_by != proof::none) : nullptr;
  }
  if (counters_ == nullptr) return;
  for (std::size_t i = 0; i < amounts.size(); ++i)
    if (amounts[i] > 0) (*counters_)[i].fetch_add(amounts[i], std::memory_order_relaxed);
}

} // namespace burrow
