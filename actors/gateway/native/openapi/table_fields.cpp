// The properties that the tables of subscriptions and schedules add to their schemas.
#include "actors/gateway/api/schedule_table.hpp"
#include "actors/gateway/api/subscription_table.hpp"
#include "actors/gateway/native/openapi/openapi.hpp"
#include "actors/text/json_write.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

struct table_property {
  std::string_view name;
  std::string keywords; ///< its schema, without the braces
};

std::string type_keywords(std::string_view type, bool may_be_null, std::string_view description) {
  auto out = may_be_null ? fmt::format(R"("type": ["{}", "null"])", type) : fmt::format(R"("type": "{}")", type);
  json_string(out.append(R"(, "description": )"), description);
  return out;
}

/// Only requests have a range, so that a generated client accepts a later release with other limits.
std::string range_keywords(std::uint64_t min, std::uint64_t max) {
  return fmt::format(R"(, "minimum": {}, "maximum": {})", min, max);
}

std::vector<table_property> subscription_properties(bool is_request) {
  std::vector<table_property> out;
  for (const auto& row : subscription_rows) {
    const bool may_be_null = is_request || row.needs_url != nullptr;
    out.push_back({row.name, type_keywords(row.is_switch() ? "boolean" : "integer", may_be_null, row.description)});
    if (is_request && !row.is_switch()) out.back().keywords += range_keywords(row.min, row.max);
  }
  return out;
}

std::vector<table_property> schedule_properties(bool is_request) {
  std::vector<table_property> out;
  for (const auto& row : schedule_timing_rows) {
    out.push_back({row.name, type_keywords(row.text != nullptr ? "string" : "integer", true, row.description)});
    if (is_request && row.text == nullptr) out.back().keywords += range_keywords(row.min, row.max);
  }
  for (const auto& row : schedule_option_rows) {
    const auto choices = fmt::format(R"("enum": [{}, {}])", row.json(false), row.json(true));
    out.push_back({row.name, row.is_switch() ? R"("type": "boolean")" : choices});
  }
  return out;
}

/// The schema's own lists come before those of its nested objects, and are not empty.
std::string with_properties(std::string_view schema, const std::vector<table_property>& added, bool are_required) {
  std::string out{schema}, names, properties;
  for (const auto& one : added) {
    names += fmt::format(R"("{}", )", one.name);
    properties += fmt::format(R"("{}": {{{}}}, )", one.name, one.keywords);
  }
  out.insert(out.find('{', out.find(R"("properties")")) + 1, properties);
  if (are_required) out.insert(out.find('[', out.find(R"("required")")) + 1, names);
  return out;
}

} // namespace

std::string with_table_fields(const openapi_schema& schema) {
  const bool is_request = schema.name == "SubscriptionChange" || schema.name == "ScheduleDefinition";
  if (schema.name == "Subscription" || schema.name == "SubscriptionChange")
    return with_properties(schema.text, subscription_properties(is_request), !is_request);
  if (schema.name == "Schedule" || schema.name == "ScheduleDefinition")
    return with_properties(schema.text, schedule_properties(is_request), !is_request);
  return std::string{schema.text};
}

} // namespace burrow
