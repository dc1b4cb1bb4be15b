#include "actors/gateway/aws/common/trace_attributes.hpp"

#include "actors/gateway/api/trace_context.hpp"

#include <algorithm>

namespace burrow::aws {
namespace {

const typed_value* find_attribute_named(const std::vector<typed_value>& attributes, std::string_view name) {
  const auto found = std::ranges::find(attributes, name, &typed_value::name);
  return found == attributes.end() ? nullptr : &*found;
}

} // namespace

void read_trace_attributes(const std::vector<typed_value>& attributes, queue::message_attributes& to) {
  const auto* const parent = find_attribute_named(attributes, "traceparent");
  if (parent == nullptr) return;
  const auto* const state = find_attribute_named(attributes, "tracestate");
  keep_trace(to, parent->value, state != nullptr ? std::string_view{state->value} : std::string_view{});
}

void add_trace_attributes(const queue::message_attributes& from, const std::vector<std::string>& requested,
                          std::vector<typed_value>& attributes) {
  if (from.traceparent.empty() || find_attribute_named(attributes, "traceparent") != nullptr) return;
  const auto add = [&](const std::string& name, const std::string& value) {
    const bool fits = attributes.size() < sent_attributes_max && find_attribute_named(attributes, name) == nullptr;
    if (fits && !value.empty() && std::ranges::count(requested, name) > 0)
      attributes.push_back({name, "String", value, true});
  };
  add("traceparent", from.traceparent);
  add("tracestate", from.tracestate);
  std::ranges::sort(attributes, {}, &typed_value::name);
}

} // namespace burrow::aws
