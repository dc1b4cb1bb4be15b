// Storage for tags, and for the queue attributes that have no native setting. A value is a label if it fits into the
// native limits, so that the native API sees it. Otherwise it is a property
// (cluster/queue/types/settings.hpp).
//
// A change is built in two steps: the setters write whole values into `values.labels`, and fit_into_labels() then
// decides where each is stored. after_change() gives the right values before and after that step.
#pragma once

#include "actors/gateway/aws/common/input.hpp"
#include "cluster/queue/types/settings.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace burrow::sqs {

inline constexpr std::size_t tags_max = 50;

[[nodiscard]] std::size_t characters_in(std::string_view utf8);

/// The name under which an attribute is stored.
[[nodiscard]] std::string stored_name(std::string_view attribute);
/// Empty if the attribute is not set.
[[nodiscard]] std::string stored_value(const queue::settings& of, std::string_view attribute);
/// An empty value removes the attribute.
void store_value(std::string_view attribute, std::string_view value, const queue::settings& now,
                 queue::settings_change& out);
/// Replaces the value of an attribute that is set, in a copy of the settings that is shown to a client.
void show_value(queue::settings& of, std::string_view attribute, std::string_view value);

/// Sorted by key.
[[nodiscard]] pairs tags_of(const queue::settings& of);
[[nodiscard]] std::optional<refusal> add_tags(const pairs& tags, const queue::settings& now,
                                              queue::settings_change& out);
void remove_tags(const std::vector<std::string>& keys, queue::settings_change& out);

/// Makes the change valid for a queue with the settings `now`: splits or moves the values that are too long for a
/// label, and moves those for which no label is left.
void fit_into_labels(const queue::settings& now, queue::settings_change& change);

} // namespace burrow::sqs
