// The findings of `burrow doctor` about accounts that are near their quotas. Pure.
#pragma once

#include "node/admin/common/account_quota.hpp"
#include "node/admin/doctor/doctor.hpp"

#include <map>
#include <vector>

namespace burrow {

struct survey;

/// Names the fullest accounts, and counts the others. `all` supplies their largest queues, and may be null.
[[nodiscard]] std::vector<finding> diagnose_quotas(const std::map<std::string, account_holdings>& accounts,
                                                   const quota_lookup& quota_of_account, const survey* all);

} // namespace burrow
