// The filters of all subscriptions of a topic, as the publisher uses them.
#pragma once

#include "cluster/routing/topics/filter_set.hpp"

namespace burrow::filters {

/// Decodes the attributes that are stored with a message. `stored_body` includes the trailer.
using attribute_decoder = std::vector<filter_attribute> (*)(const queue::message_attributes& stored,
                                                            std::string_view stored_body);

/// With a decoder, this is a publishing::filter_compiler. The decoder serves inserts without `filter_attributes`.
[[nodiscard]] result<std::unique_ptr<const publishing::filter_set>>
compile_filters(std::span<const queue::subscription_view> subscriptions, attribute_decoder decode);

} // namespace burrow::filters
