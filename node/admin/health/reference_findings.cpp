#include "node/admin/health/reference_findings.hpp"

#include "actors/gateway/api/references.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>
#include <utility>

namespace burrow {
namespace {

/// Of each severity. The second keeps one account from hiding the others.
constexpr std::size_t reference_findings_max = 20, account_reference_findings_max = 5;

class reference_diagnosis {
 public:
  void check_account(std::span<const surveyed_queue> queues) {
    account_ = queues.front().account;
    catalog_ = name_catalog(account_);
    for (auto& [level, count] : counts_) count.of_account = 0;
    for (const auto& one : queues) {
      if (one.summary().is_delivery_queue) catalog_.add(queue::source_of(one.ref()).queue, {.is_source = true});
      if (!one.is_gone())
        catalog_.add(one.name(), {one.is_topic(), one.summary().has_settings, one.summary().schedules > 0});
    }
    for (const auto& one : queues)
      if (!one.is_gone()) check_queue(one);
  }

  [[nodiscard]] std::vector<finding> finish() {
    for (const auto& [level, count] : counts_)
      if (count.omitted > 0)
        findings_.push_back({level, "references", "references", fmt::format("{} more are not listed", count.omitted),
                             "correct those above, and run burrow doctor again"});
    return std::move(findings_);
  }

 private:
  struct finding_counts {
    std::size_t listed = 0, of_account = 0, omitted = 0;
  };

  void check_queue(const surveyed_queue& one) {
    if (one.summary().is_delivery_queue) {
      if (!one.settings.target) return;
      const std::string source = queue::source_of(one.ref()).queue;
      const std::string subscription = source + ' ' + one.name().substr(source.size() + 1);
      check_receiver(subscription, {reference_role::target, one.settings.target->queue}, one.settings.needs_receivers);
      check_receiver(subscription, {reference_role::dead_letter, one.settings.target->dead_letter},
                     one.settings.needs_receivers);
      return;
    }
    check_receiver(one.name(), {reference_role::dead_letter, one.settings.dead_letters}, one.settings.needs_receivers);
    if (!arn_prefix_of(one.name()).empty()) return; // reported for the definition that names it
    const auto source = catalog_.resolve({reference_role::source, one.name()});
    if (!source.warning.empty() && reserve(severity::warn))
      add(severity::warn, one.name(), source.warning,
          "move its subscriptions and schedules to the topic, or confirm the queue with burrow queue create");
  }

  void check_receiver(const std::string& owner, const reference& stored, bool must_exist) {
    if (stored.written.empty()) return;
    if (!arn_prefix_of(stored.written).empty()) {
      if (reserve(severity::warn))
        add(severity::warn, owner, "an earlier release took the ARN " + stored.written + " for the name of a queue",
            "set it again with burrow subscription set or burrow queue settings");
      return;
    }
    const bool is_known = catalog_.contains(stored.written);
    if (is_known && catalog_.resolve(stored).warning.empty()) return;
    const severity level = is_known || must_exist ? severity::warn : severity::ok;
    if (!reserve(level)) return; // before the search for a similar name, which is the expensive part
    const auto warning = catalog_.resolve(stored).warning;
    add(level, owner, warning.empty() ? catalog_.unknown_text(stored.written, false) : warning,
        is_known ? "choose an ordinary queue" : "correct the name, or create the queue with burrow queue create");
  }

  /// Counts a finding, and returns whether there is room for it.
  bool reserve(severity level) {
    finding_counts& count = counts_[level];
    const bool fits = count.listed < reference_findings_max && count.of_account < account_reference_findings_max;
    ++count.of_account;
    ++(fits ? count.listed : count.omitted);
    return fits;
  }

  void add(severity level, const std::string& owner, std::string text, const char* advice) {
    findings_.push_back({level, "references", account_ + '/' + owner, std::move(text), advice});
  }

  std::string account_;
  name_catalog catalog_{""};
  std::map<severity, finding_counts> counts_;
  std::vector<finding> findings_;
};

} // namespace

std::vector<finding> diagnose_references(const survey& all) {
  if (!all.complete)
    return {{severity::ok, "references", "references", "were not checked, because a shard did not respond",
             "run burrow doctor again when all shards have a leader"}};
  reference_diagnosis report;
  const queue_list& queues = *all.queues;
  for (auto first = queues.begin(); first != queues.end();) {
    const auto last = std::ranges::upper_bound(first, queues.end(), first->account, {}, &surveyed_queue::account);
    report.check_account({first, last});
    first = last;
  }
  return report.finish();
}

} // namespace burrow
