// The filters of all subscriptions of a topic, as the publisher uses them.
#pragma once

#include "cluster/routing/topics/filter_set.hpp"

namespace burrow::filters {

/// A publishing::filter_compiler.
[[nodiscard]] result<std::unique_ptr<const publishing::filter_set>>
compile_filters(std::span<const queue::subscription_view> subscriptions);

} // namespace burrow::filters
