#include "node/cli/transfer/definitions.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/gateway/text/json_document.hpp"
#include "actors/gateway/text/json_syntax.hpp"
#include "cluster/identity/credential.hpp"
#include "cluster/queue/types/settings_table.hpp"
#include "cluster/queue/types/subscription.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

using definition = definitions::json;
constexpr int definitions_format = 1;

// These give each field's default, and its type: that of the default, or a string where the default is null.
definition tenant_defaults() {
  return {{"tenant", ""}, {"stored_bytes", 0U}, {"queues", 0U}, {"requests", 0U},
          {"bytes", 0U},  {"weight", 1U},       {"label", ""},  {"suspended", false}};
}
definition key_defaults() {
  return {{"id", nullptr}, {"tenant", nullptr},      {"role", "owner"},    {"queues", definition::array()},
          {"label", ""},   {"certificate", nullptr}, {"expires", nullptr}, {"disabled", false}};
}
definition queue_defaults() { return {{"queue", ""}, {"settings", definition::object()}}; }
definition subscription_defaults() {
  return {{"source", ""},           {"url", nullptr},
          {"queue", nullptr},       {"headers", definition::object()},
          {"dead_letter", nullptr}, {"max_attempts", queue::subscription_options{}.max_attempts},
          {"format", "raw"},        {"paused", false},
          {"expires", nullptr}};
}
/// The fields of a subscription that apply only to a URL.
constexpr const char* webhook_only_fields[] = {"url", "headers", "dead_letter", "max_attempts", "format"};

definition with_defaults(const definition& item, definition out) {
  for (const auto& field : out.items())
    if (item.contains(field.key())) field.value() = item.at(field.key());
  return out;
}

std::string unknown_name(std::string_view kind, const std::string& name, const std::vector<std::string>& known) {
  const auto near = nearest(name, known);
  return fmt::format("unknown {} \"{}\"{}", kind, one_line(name, 60), near ? "; did you mean " + *near + "?" : "");
}

// The functions named *_mistake return an empty string if there is none.

std::string field_mistake(const definition& item, const definition& defaults) {
  if (!item.is_object()) return "expected an object";
  for (const auto& field : item.items()) {
    if (!defaults.contains(field.key())) {
      std::vector<std::string> known;
      for (const auto& other : defaults.items()) known.push_back(other.key());
      return unknown_name("field", field.key(), known);
    }
    const auto& like = defaults.at(field.key());
    if (field.value().type() == like.type() || (like.is_null() && field.value().is_string())) continue;
    return fmt::format("{} must be of type {}", field.key(),
                       like.is_null()     ? "string"
                       : like.is_number() ? "non-negative integer"
                                          : like.type_name());
  }
  return {};
}

/// Checks scalars only. The node checks the rest when the step runs.
std::string setting_mistake(const queue::setting_row& row, const definition& value) {
  if (value.is_null() || !row.is_scalar()) return {};
  if (row.type == queue::setting_type::boolean) return value.is_boolean() ? "" : "must be true or false";
  const auto allowed = row.values();
  if (row.type == queue::setting_type::choice) {
    std::string names;
    for (std::uint64_t i = 0; i <= allowed.high; ++i) {
      if (value.is_string() && value.get_ref<const std::string&>() == row.choices.at(i)) return {};
      names.append(i == 0 ? "" : ", ").append(row.choices.at(i));
    }
    return "must be one of " + names;
  }
  const bool fits = value.is_number_unsigned() && value.get<std::uint64_t>() >= allowed.low &&
                    value.get<std::uint64_t>() <= allowed.high;
  return fits ? "" : fmt::format("must be an integer from {} to {}", allowed.low, allowed.high);
}

std::string settings_mistake(const definition& settings) {
  for (const auto& field : settings.items()) {
    if (field.key() == "dialect_data") continue;
    const auto* const row = std::ranges::find(queue::setting_rows, field.key(), &queue::setting_row::name);
    if (row == queue::setting_rows.end() || row->is_nested()) {
      std::vector<std::string> known;
      for (const auto& other : queue::setting_rows)
        if (!other.is_nested()) known.emplace_back(other.name);
      return unknown_name("setting", field.key(), known);
    }
    if (const auto why = setting_mistake(*row, field.value()); !why.empty()) return field.key() + " " + why;
  }
  return {};
}

bool is_definition_name(std::string_view name) { return name_problem(name).empty(); }

bool is_full_queue_name(const std::string& name) {
  const auto slash = name.find('/');
  return slash != std::string::npos && is_definition_name(name.substr(0, slash)) &&
         is_definition_name(name.substr(slash + 1));
}

std::string add_tenant(definitions& to, definition item) {
  const std::string name = item.at("tenant");
  if (!is_definition_name(name)) return "tenant must be a valid account name";
  if (item.at("weight") < 1U || item.at("weight") > identity::tenant_weight_max)
    return fmt::format("weight must be 1 to {}", identity::tenant_weight_max);
  return to.tenants->emplace(name, std::move(item)).second ? "" : name + " is listed twice";
}

std::string add_key(definitions& to, definition item) {
  if (!identity::role_of(item.at("role").get<std::string>()))
    return "role must be reader, producer, consumer, owner, operator or monitor";
  for (const auto& pattern : item.at("queues"))
    if (!pattern.is_string()) return "queues must be an array of strings";
  to.keys->push_back(std::move(item));
  return {};
}

std::string add_queue(definitions& to, definition item) {
  const std::string name = item.at("queue");
  if (!is_full_queue_name(name)) return "queue must be a valid ACCOUNT/QUEUE";
  if (const auto why = settings_mistake(item.at("settings")); !why.empty()) return name + ": " + why;
  return to.queues->emplace(name, std::move(item.at("settings"))).second ? "" : name + " is listed twice";
}

std::string add_subscription(definitions& to, definition item) {
  if (!is_full_queue_name(item.at("source").get<std::string>())) return "source must be a valid ACCOUNT/QUEUE";
  if (item.at("url").is_null() == item.at("queue").is_null()) return "specify either url or queue";
  const auto defaults = subscription_defaults();
  for (const auto* const field : webhook_only_fields)
    if (item.at("url").is_null() && item.at(field) != defaults.at(field)) return fmt::format("{} needs url", field);
  for (const auto* const field : {"queue", "dead_letter"})
    if (item.at(field).is_string() && !is_definition_name(item.at(field).get<std::string>()))
      return fmt::format("{} must be a valid queue name, without the account", field);
  for (const auto& value : item.at("headers"))
    if (!value.is_string() && !value.is_null()) return "the value of a header must be a string or null";
  if (item.at("format") != "raw" && item.at("format") != "zaqar") return "format must be raw or zaqar";
  const auto name = subscription_name(item);
  return to.subscriptions->emplace(name, std::move(item)).second ? "" : one_line(name, 200) + " is listed twice";
}

/// Headers often carry credentials, so the file has only their names.
definition exported_subscription(definition item) {
  for (auto& value : item.at("headers")) value = nullptr;
  item.erase("id");
  if (item.at("url").is_string())
    item.erase("queue");
  else
    for (const auto* const field : webhook_only_fields) item.erase(field);
  return item;
}

std::string section_mistake(const definition& file, const char* section, const definition& defaults,
                            std::string (*add)(definitions&, definition), definitions& to) {
  if (!file.contains(section)) return {};
  std::size_t number = 0;
  for (const auto& item : file.at(section)) {
    ++number;
    auto why = field_mistake(item, defaults);
    if (why.empty()) why = add(to, with_defaults(item, defaults));
    if (!why.empty()) return fmt::format("item {} of {}: {}", number, section, why);
  }
  return {};
}

} // namespace

definition tenant_definition(const definition& tenant) { return with_defaults(tenant, tenant_defaults()); }
definition key_definition(const definition& key) { return with_defaults(key, key_defaults()); }

definition subscription_definition(const definition& subscription) {
  auto out = with_defaults(subscription, subscription_defaults());
  out["source"] = subscription.at("account").get<std::string>() + '/' + subscription.at("source").get<std::string>();
  if (out.at("max_attempts").is_null()) out["max_attempts"] = subscription_defaults().at("max_attempts");
  out["id"] = subscription.at("id");
  return out;
}

std::string subscription_name(const definition& subscription) {
  const auto& url = subscription.at("url");
  return fmt::format("{} -> {}", subscription.at("source").get<std::string>(),
                     url.is_string() ? url.get<std::string>() : "queue " + subscription.at("queue").get<std::string>());
}

std::string definitions_text(const definitions& all) {
  definition out{{"burrow_definitions", definitions_format}};
  if (all.tenants) {
    auto& list = out["tenants"] = definition::array();
    for (const auto& entry : *all.tenants) list.push_back(entry.second);
  }
  if (all.keys) out["keys"] = *all.keys;
  if (all.queues) {
    auto& list = out["queues"] = definition::array();
    for (const auto& [name, settings] : *all.queues) list.push_back({{"queue", name}, {"settings", settings}});
  }
  if (all.subscriptions) {
    auto& list = out["subscriptions"] = definition::array();
    for (const auto& entry : *all.subscriptions) list.push_back(exported_subscription(entry.second));
  }
  return out.dump(2) + '\n';
}

result<definitions> parse_definitions(std::string_view text) {
  const auto file = parse_json(text);
  if (!file.is_object()) return error{errc::invalid_parameter, with_syntax_error("expected a JSON object.", text)};
  if (file.value("burrow_definitions", definition()) != definitions_format)
    return error{errc::invalid_parameter, "expected \"burrow_definitions\": 1, as burrow export writes it"};
  definitions out;
  if (file.contains("tenants")) out.tenants.emplace();
  if (file.contains("keys")) out.keys.emplace();
  if (file.contains("queues")) out.queues.emplace();
  if (file.contains("subscriptions")) out.subscriptions.emplace();
  const auto list = definition::array();
  auto why = field_mistake(
      file, {{"burrow_definitions", 1U}, {"tenants", list}, {"keys", list}, {"queues", list}, {"subscriptions", list}});
  if (why.empty()) why = section_mistake(file, "tenants", tenant_defaults(), add_tenant, out);
  if (why.empty()) why = section_mistake(file, "keys", key_defaults(), add_key, out);
  if (why.empty()) why = section_mistake(file, "queues", queue_defaults(), add_queue, out);
  if (why.empty()) why = section_mistake(file, "subscriptions", subscription_defaults(), add_subscription, out);
  if (!why.empty()) return error{errc::invalid_parameter, std::move(why)};
  return out;
}

} // namespace burrow
