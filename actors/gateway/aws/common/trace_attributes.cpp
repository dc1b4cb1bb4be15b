#include "actors/gateway/aws/common/trace_attributes.hpp"

#include "actors/text/trace_context.hpp"

#include <algorithm>

namespace burrow::aws {

void add_trace_attributes(const queue::message_attributes& from, const std::vector<std::string>& requested,
                          std::vector<typed_value>& attributes) {
  const auto has = [&](std::string_view name) {
    return std::ranges::find(attributes, name, &typed_value::name) != attributes.end();
  };
  if (has("traceparent")) return;
  const auto trace = message_trace(from);
  if (trace.parent.empty()) return;
  const auto add = [&](const std::string& name, std::string_view value) {
    const bool fits = attributes.size() < sent_attributes_max && !has(name);
    if (fits && !value.empty() && std::ranges::count(requested, name) > 0)
      attributes.push_back({name, "String", std::string{value}, true});
  };
  add("traceparent", trace.parent);
  add("tracestate", trace.state);
  std::ranges::sort(attributes, {}, &typed_value::name);
}

} // namespace burrow::aws
