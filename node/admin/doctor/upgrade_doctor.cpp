#include "node/admin/doctor/upgrade_doctor.hpp"

#include "cluster/queue/types/version.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {

finding diagnose_upgrade(std::uint16_t version, std::int64_t uptime_s) {
  constexpr std::int64_t week_s = std::int64_t{7} * 86'400;
  finding out{severity::ok, "upgrade", fmt::format("version {}", version), "finalized"};
  if (version >= queue::version_supported) return out;
  out.evidence = fmt::format("the upgrade to version {} is not finalized, so some features and fixes are off",
                             queue::version_supported);
  if (uptime_s < week_s) return out;
  out.how = severity::warn;
  out.evidence += fmt::format("; this node has waited for {}", human_time(static_cast<double>(uptime_s)));
  out.advice = "when burrow upgrade status shows the new release on every node, run burrow upgrade finalize";
  return out;
}

} // namespace burrow
