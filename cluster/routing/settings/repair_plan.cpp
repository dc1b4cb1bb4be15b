#include "cluster/routing/settings/repair_plan.hpp"

#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>

namespace burrow::partitioning {
namespace {

class repair_planner {
 public:
  repair_planner(shard_id home, const queue::settings_answer& at_home, const shard_settings& others)
      : home_(home)
      , at_home_(at_home)
      , others_(others)
      , newest_(&at_home) {
    if (at_home.layout.is_tombstone()) deleted_at_ = at_home.layout.revision;
    for (const auto& [shard, other] : others) {
      if (other.layout.is_tombstone()) deleted_at_ = std::max(deleted_at_, other.layout.revision);
      if (other.layout.is_partitioned() && other.layout.revision > newest_->layout.revision) newest_ = &other;
    }
  }

  [[nodiscard]] repair_plan plan() const {
    if (at_home_.layout.ending) return finish_deletion();
    const bool is_live = at_home_.layout.is_partitioned() || newest_->layout.revision > deleted_at_;
    if (auto removal = remove_deleted(is_live ? newest_->layout : queue::layout{}); !removal.steps.empty() || !is_live)
      return removal;
    return reconcile();
  }

 private:
  /// The node that deleted the queue died before it had told all partitions.
  [[nodiscard]] repair_plan finish_deletion() const {
    const auto& ending = at_home_.layout;
    return {layout_fault::interrupted,
            {{{}, ending, {ending.shards.begin() + 1, ending.shards.end()}}, {{}, ending, {home_}}}};
  }

  /// Ends the partitions that are older than a deletion, unless the queue uses their shards now.
  [[nodiscard]] repair_plan remove_deleted(const queue::layout& live) const {
    repair_plan out;
    for (const auto& [shard, other] : others_) {
      const bool is_used = live.index_of(shard) || at_home_.layout.index_of(shard);
      if (!other.layout.is_partitioned() || other.layout.revision >= deleted_at_ || is_used) continue;
      auto ending = other.layout;
      ending.ending = true;
      ending.revision = deleted_at_;
      out.fault = layout_fault::stale_partition;
      out.steps.push_back({{}, std::move(ending), {shard}});
    }
    return out;
  }

  /// Partitions outside the newest layout that have messages, or that can get some because the home lists them.
  [[nodiscard]] std::vector<shard_id> strays() const {
    std::vector<shard_id> out;
    for (const auto& [shard, other] : others_)
      if (other.layout.is_partitioned() && !newest_->layout.index_of(shard) &&
          (!other.blank || at_home_.layout.index_of(shard)))
        out.push_back(shard);
    return out;
  }

  /// After an accepted loss, a home can use a revision twice.
  [[nodiscard]] bool is_revision_ambiguous() const {
    const auto& newest = newest_->layout;
    return std::ranges::any_of(others_, [&](const auto& other) {
      const auto& layout = other.second.layout;
      return newest.index_of(other.first) && layout.revision == newest.revision && layout.shards != newest.shards;
    });
  }

  [[nodiscard]] repair_plan reconcile() const {
    layout_copy copy{newest_->value, newest_->layout, {}};
    auto& layout = copy.layout;
    const auto stray = strays();
    for (const shard_id shard : stray)
      if (layout.shards.size() < limits::partitions_max) layout.shards.push_back(shard);
    copy.value.rules.partitions = static_cast<std::uint8_t>(layout.shards.size());

    repair_plan out;
    if (layout.shards != newest_->layout.shards)
      out.fault = layout_fault::stray_partition;
    else if (deleted_at_ > layout.revision)
      out.fault = layout_fault::lost_deletion;
    else if (is_revision_ambiguous())
      out.fault = layout_fault::stale_home;
    if (out.fault != layout_fault::none)
      layout.revision = std::max(layout.revision, deleted_at_) + 1;
    else if (newest_ != &at_home_)
      out.fault = layout_fault::stale_home;
    if (out.fault != layout_fault::none) out.steps.push_back({copy.value, layout, {home_}});

    for (const auto& [shard, other] : others_)
      if (layout.index_of(shard) && other.layout.revision < layout.revision) copy.shards.push_back(shard);
    if (out.fault == layout_fault::none && !copy.shards.empty()) out.fault = layout_fault::interrupted;
    if (out.fault == layout_fault::none && !stray.empty()) out.fault = layout_fault::too_many;
    if (!copy.shards.empty()) out.steps.push_back(std::move(copy));
    return out;
  }

  shard_id home_;
  const queue::settings_answer& at_home_;
  const shard_settings& others_;
  const queue::settings_answer* newest_; ///< the live layout with the highest revision, or the home if none is higher
  std::uint64_t deleted_at_ = 0;         ///< the highest revision of a tombstone
};

} // namespace

std::string_view describe(layout_fault fault) {
  switch (fault) {
  case layout_fault::none: return "its partitions agree";
  case layout_fault::interrupted: return "a change had not reached all partitions";
  case layout_fault::stale_home: return "its home had lost settings that another partition still has";
  case layout_fault::lost_deletion: return "its home had lost the deletion, so the queue exists again";
  case layout_fault::stale_partition: return "a partition had lost the deletion, and kept the deleted messages";
  case layout_fault::stray_partition: return "messages were on a shard outside its partitions, which is added to them";
  case layout_fault::too_many: return "messages are on a shard outside its partitions, and it cannot have more";
  }
  return {};
}

repair_plan plan_repair(shard_id home, const queue::settings_answer& at_home, const shard_settings& others) {
  return repair_planner(home, at_home, others).plan();
}

} // namespace burrow::partitioning
