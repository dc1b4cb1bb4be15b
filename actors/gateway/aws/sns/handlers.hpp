// One function per action of SNS, by the file that defines it.
#pragma once

#include "actors/gateway/aws/sns/request.hpp"

namespace burrow::sns {

// topics.cpp
[[nodiscard]] step create_topic(const request& r);
[[nodiscard]] step delete_topic(const request& r);
[[nodiscard]] step get_topic_attributes(const request& r);
[[nodiscard]] step set_topic_attributes(const request& r);
[[nodiscard]] step tag_resource(const request& r);
[[nodiscard]] step untag_resource(const request& r);
[[nodiscard]] step list_tags_for_resource(const request& r);
[[nodiscard]] step add_permission(const request& r);
[[nodiscard]] step remove_permission(const request& r);

// subscriptions.cpp
[[nodiscard]] step subscribe(const request& r);
[[nodiscard]] step unsubscribe(const request& r);
[[nodiscard]] step get_subscription_attributes(const request& r);
[[nodiscard]] step set_subscription_attributes(const request& r);

// confirmation.cpp
[[nodiscard]] step confirm_subscription(const request& r);

// lists.cpp
[[nodiscard]] step list_topics(const request& r);
[[nodiscard]] step list_subscriptions(const request& r);
[[nodiscard]] step list_subscriptions_by_topic(const request& r);

// publish.cpp
[[nodiscard]] step publish(const request& r);
[[nodiscard]] step publish_batch(const request& r);

} // namespace burrow::sns
