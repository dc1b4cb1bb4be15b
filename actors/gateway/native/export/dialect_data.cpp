#include "actors/gateway/native/export/dialect_data.hpp"

#include "actors/text/json_members.hpp"
#include "actors/text/json_write.hpp"
#include "cluster/queue/types/retention.hpp"

namespace burrow {
namespace {

bool read_property_fields(std::string_view text, queue::settings& to) {
  json_scan scan{text};
  return json_object(scan, [&](std::string_view name, std::string_view value) {
    if (!value.starts_with('"') || to.properties.size() == queue::properties_max) return false;
    to.properties.insert_or_assign(std::string{name}, json_unquoted(value));
    return true;
  });
}

bool read_rule_fields(std::string_view text, queue::dead_letter_rule& rule) {
  json_scan scan{text};
  return json_object(scan, [&](std::string_view name, std::string_view value) {
    if (name == "fallback_ttl") {
      rule.fallback_ttl_s = json_natural(value).value_or(-1); // is_valid() checks the range
      return true;
    }
    if (name != "resets_claims" && name != "resets_ttl") return false;
    (name == "resets_ttl" ? rule.resets_ttl : rule.resets_claims) = value == "true";
    return value == "true" || value == "false";
  });
}

/// Whether the native API gives a rule this fallback ttl, or did so before the upgrade.
bool is_native_ttl(duration ttl, const queue::defaults& server) {
  return ttl == server.ttl || ttl == queue::defaults_under(queue::version_0_9, server).ttl;
}

} // namespace

std::string dialect_data_json(const queue::settings& own, const queue::defaults& server) {
  const auto& rule = own.rules.dead_letter;
  const bool has_foreign_rule = rule && (!rule->resets_claims || !rule->resets_ttl ||
                                         !is_native_ttl(std::chrono::seconds(rule->fallback_ttl_s), server));
  if (own.properties.empty() && !has_foreign_rule) return {};
  json_writer json;
  json.begin_object();
  if (!own.properties.empty()) json.key("properties").object_of(own.properties);
  if (has_foreign_rule) {
    json.begin_object("dead_letter");
    json.member("resets_claims", rule->resets_claims);
    json.member("resets_ttl", rule->resets_ttl);
    json.member("fallback_ttl", rule->fallback_ttl_s);
    json.end_object();
  }
  return json.end_object().take();
}

std::optional<problem> read_dialect_data(std::string_view text, queue::settings_change& change) {
  change.named |= bit_of(queue::setting::labels);
  auto& values = change.values;
  json_scan scan{text};
  const bool shaped = json_object(scan, [&](std::string_view name, std::string_view value) {
    if (name == "properties") return read_property_fields(value, values);
    // Without a rule there is nothing to describe: it may have been removed from an exported file.
    return name == "dead_letter" && (!values.rules.dead_letter || read_rule_fields(value, *values.rules.dead_letter));
  });
  if (shaped && queue::is_valid(values)) return std::nullopt;
  return problem{
      problem_type::invalid_settings, {}, errors_member({{"/dialect_data", "Must be as detail=full returned it."}})};
}

} // namespace burrow
