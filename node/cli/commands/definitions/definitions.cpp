#include "node/cli/commands/definitions/definitions.hpp"

#include "actors/gateway/api/names.hpp"
#include "actors/filters/policy_text.hpp"
#include "actors/gateway/api/schedule_table.hpp"
#include "actors/gateway/api/setting_advice.hpp"
#include "actors/gateway/api/subscription_table.hpp"
#include "actors/text/json_document.hpp"
#include "actors/text/timestamp.hpp"
#include "cluster/identity/credential.hpp"
#include "cluster/queue/types/settings_table.hpp"
#include "cluster/queue/types/subscription.hpp"
#include "node/base/files/document.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/setting_text.hpp"
#include "node/cli/commands/definitions/aws_definitions.hpp"
#include "node/cli/commands/definitions/creation_pauses.hpp"
#include "node/cli/commands/definitions/file_references.hpp"
#include "node/cli/commands/definitions/kept_settings.hpp"
#include "node/cli/commands/definitions/schedule_definitions.hpp"
#include "node/cli/commands/definitions/template_advice.hpp"
#include "node/server/dialects.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace burrow {
namespace {

using definition = definitions::json;
constexpr int definitions_format = 1;
/// A file that names its revision means every `"paused": false` that it has.
constexpr unsigned definitions_revision = 1;

// These give each field's default, and its type: that of the default, or a string where the default is null.
definition tenant_defaults() {
  return {{"tenant", ""},   {"stored_bytes", 0U}, {"queues", 0U},
          {"requests", 0U}, {"bytes", 0U},        {"weight", 1U},
          {"label", ""},    {"suspended", false}, {"numbers", definition::array()}};
}
definition key_defaults() {
  return {{"id", nullptr},      {"tenant", nullptr},      {"role", "owner"},   {"queues", definition::array()},
          {"label", ""},        {"certificate", nullptr}, {"issuer", nullptr}, {"claims", definition::array()},
          {"expires", nullptr}, {"disabled", false}};
}
definition queue_defaults() {
  return {{"queue", ""},
          {"settings", definition::object()},
          {"sqs", definition::object()},
          {"sns", definition::object()},
          {creation_pause_field, nullptr}};
}
definition subscription_defaults() {
  definition all{{"source", ""},           {"url", nullptr},
                 {"queue", nullptr},       {"headers", definition::object()},
                 {"dead_letter", nullptr}, {"max_attempts", queue::subscription_options{}.max_attempts},
                 {"format", "raw"},        {"paused", false},
                 {"expires", nullptr}};
  all.update(subscription_control_defaults());
  return all;
}
definition subscription_defaults_and(std::initializer_list<const char*> fields) {
  auto all = subscription_defaults();
  for (const char* const field : fields) all[field] = definition::object();
  return all;
}
definition schedule_defaults() {
  definition out{{"queue", ""}, {"name", ""}, {creation_pause_field, nullptr}};
  for (const auto& row : schedule_timing_rows) out[row.name] = row.text != nullptr ? definition() : definition(0U);
  for (const auto& row : schedule_option_rows)
    out[row.name] = row.is_switch() ? definition(false) : definition(row.word(false));
  out["message"] = definition::object();
  return out;
}
/// The fields of a subscription that apply only to a URL.
std::vector<const char*> webhook_only_fields() {
  std::vector<const char*> fields{"url", "headers", "dead_letter", "max_attempts", "format"};
  for (const auto& row : subscription_rows)
    if (row.needs_url != nullptr) fields.push_back(row.name);
  return fields;
}

/// The unit of a field whose default is a number.
queue::setting_type number_type_of(const std::string& name) {
  for (const auto& row : subscription_rows)
    if (name == row.name) return row.type;
  if (name == "stored_bytes" || name == "bytes") return queue::setting_type::bytes; // of a tenant
  for (const auto& row : schedule_timing_rows)
    if (name == row.name) return queue::setting_type::seconds;
  return queue::setting_type::count;
}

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

std::string field_mistake(definition& item, const definition& defaults) {
  if (!item.is_object()) return "expected an object";
  for (const auto& field : item.items()) {
    const auto& name = field.key();
    if (name.starts_with("x-")) continue; // a place for anchors and notes
    if (!defaults.contains(name)) {
      std::vector<std::string> known;
      for (const auto& other : defaults.items()) known.push_back(other.key());
      return unknown_name("field", name, known);
    }
    const auto& like = defaults.at(name);
    auto& value = field.value();
    // In YAML this is what remains when the entries are commented out.
    if ((like.is_object() || name == "label") && value.is_null()) value = like;
    if (name == "label" && value.is_string()) { // a block scalar of YAML ends with a newline
      auto& label = value.get_ref<std::string&>();
      label.erase(label.find_last_not_of('\n') + 1);
    }
    using enum queue::setting_type;
    const auto type = like.is_boolean() ? boolean : like.is_number() ? number_type_of(name) : choice;
    if (auto why = convert_at(item, name, type); !why.empty()) return why;
    if (name == "expires" && value.is_string() && !parse_timestamp(value.get<std::string>()))
      return "expires must be a time like 2031-04-02T09:00:00Z";
    if (name == creation_pause_field && convert_text(value, boolean).empty() && value.is_boolean()) continue;
    if (value.type() == like.type() || (like.is_null() && value.is_string())) continue;
    if (name == "filter" && value.is_object()) continue;
    return fmt::format("{} must be of type {}", name,
                       like.is_null()     ? "string"
                       : like.is_number() ? "non-negative integer"
                       : like.is_array()  ? "array; write [] for an empty one"
                                          : like.type_name());
  }
  return {};
}

std::string settings_mistake(definition& settings) {
  if (auto why = convert_queue_settings(settings); !why.empty()) return why;
  const auto parsed = parse_queue_settings(settings.dump());
  return parsed ? std::string{} : one_line(parsed.error().context, 400);
}

bool is_definition_name(std::string_view name) { return name_problem(name).empty(); }

bool is_full_queue_name(const std::string& name) {
  const auto slash = name.find('/');
  return slash != std::string::npos && is_definition_name(name.substr(0, slash)) &&
         is_definition_name(name.substr(slash + 1));
}

std::string add_tenant(definitions& to, definition item) {
  item = with_defaults(item, tenant_defaults());
  const std::string name = item.at("tenant");
  if (!is_definition_name(name)) return "tenant must be a valid account name";
  if (item.at("weight") < 1U || item.at("weight") > identity::tenant_weight_max)
    return fmt::format("weight must be 1 to {}", identity::tenant_weight_max);
  for (auto& number : item.at("numbers")) {
    const auto text = number.is_string() ? number.get<std::string>() : number.dump();
    if (text.size() != 12 || !parse_number(text)) return "numbers must be account numbers of 12 digits";
    number = text;
  }
  return to.tenants->emplace(name, std::move(item)).second ? "" : name + " is listed twice";
}

std::string add_key(definitions& to, definition item) {
  item = with_defaults(item, key_defaults());
  if (!identity::role_of(item.at("role").get<std::string>()))
    return "role must be reader, producer, consumer, worker, owner, operator or monitor";
  for (const auto& pattern : item.at("queues"))
    if (!pattern.is_string()) return "queues must be an array of strings";
  for (const auto& condition : item.at("claims"))
    if (!condition.is_string()) return "claims must be an array of strings such as sub=alice";
  to.keys->push_back(std::move(item));
  return {};
}

std::string add_queue(definitions& to, definition item) {
  if (to.is_for_dev) remove_ignorable_attributes(item, to.warnings);
  if (auto why = expand_aws_queue(item); !why.empty()) return why;
  item = with_defaults(item, queue_defaults());
  const std::string name = item.at("queue");
  if (!is_full_queue_name(name)) return "queue must be a valid ACCOUNT/QUEUE";
  if (auto why = read_queue_creation_pause(item, to); !why.empty()) return why;
  if (const auto why = settings_mistake(item.at("settings")); !why.empty()) return name + ": " + why;
  return to.queues->emplace(name, std::move(item.at("settings"))).second ? "" : name + " is listed twice";
}

/// Turns the filter into a filter_definition().
std::string filter_mistake(definition& item) {
  const std::string scope = item.at("filter_scope");
  if (scope != "attributes" && scope != "body") return "filter_scope must be attributes or body";
  auto& filter = item.at("filter");
  const std::string text = filter.is_string() ? filter.get<std::string>()
                           : filter.is_null() ? ""
                                              : exact_json_text(filter);
  const auto checked =
      filters::check_policy(text, scope == "body" ? queue::filter_scope::body : queue::filter_scope::attributes);
  if (!checked) return "filter: " + one_line(checked.error().context, 200);
  filter = filter_definition(text);
  return {};
}

/// Up to 0.4.0 a name and its ARN were different targets, of which only the name reached the queue.
std::string insert_subscription(definitions& to, definition item) {
  const auto name = subscription_name(item);
  const auto [listed, is_new] = to.subscriptions->emplace(name, item);
  if (is_new) return {};
  const std::string arn = item.at("arns").value("queue", ""), listed_arn = listed->second.at("arns").value("queue", "");
  if (arn == listed_arn) return one_line(name, 200) + " is listed twice";
  to.warnings.push_back(fmt::format("subscription {} is listed twice; the item with {} is ignored", name,
                                    arn.empty() ? listed_arn : arn));
  if (arn.empty()) listed->second = std::move(item);
  return {};
}

std::string add_subscription(definitions& to, definition item) {
  const bool is_exported = item.contains("dialect_data") && !item.contains("sns");
  if (auto why = expand_aws_subscription(item); !why.empty()) return why;
  item = with_defaults(item, subscription_defaults_and({"named", "arns"}));
  if (!is_full_queue_name(item.at("source").get<std::string>())) return "source must be a valid ACCOUNT/QUEUE";
  if (item.at("url").is_null() == item.at("queue").is_null()) return "specify either url or queue";
  const auto defaults = subscription_defaults();
  const bool is_sns = item.at("dialect_data").is_string();
  for (const std::string field : webhook_only_fields()) {
    if (item.at("url").is_string() || (is_sns && (field == "dead_letter" || field == "format"))) continue;
    if (item.at(field) != defaults.at(field)) return field + " needs url";
  }
  if (auto why = filter_mistake(item); !why.empty()) return why;
  for (const auto& value : item.at("headers"))
    if (!value.is_string() && !value.is_null()) return "the value of a header must be a string or null";
  if (is_sns)
    item["format"] = "sns";
  else if (item.at("format") != "raw" && item.at("format") != "zaqar")
    return "format must be raw or zaqar";
  if (item.at("max_attempts") < 1U || item.at("max_attempts") > limits::dead_letter_claims_max)
    return fmt::format("max_attempts must be 1 to {}", limits::dead_letter_claims_max);
  for (const auto& row : subscription_rows)
    if (!row.is_switch() && (item.at(row.name) < row.min || item.at(row.name) > row.max))
      return fmt::format("{} must be {} to {}{}", row.name, row.min, row.max,
                         row.type == queue::setting_type::seconds ? " seconds" + days_remark(row.max)
                                                                  : rate_remark(row.name));
  if (is_exported) to.exported_subscriptions.insert(subscription_name(item));
  return insert_subscription(to, std::move(item));
}

std::string add_schedule(definitions& to, definition item) {
  const bool names_pause = item.contains("paused");
  item = with_defaults(item, schedule_defaults());
  if (!names_pause) item.erase("paused"); // only an explicit false resumes it
  using enum queue::setting_type;
  if (!is_full_queue_name(item.at("queue").get<std::string>())) return "queue must be a valid ACCOUNT/QUEUE";
  if (!is_definition_name(item.at("name").get<std::string>())) return "name must be a valid name";
  if (auto why = read_schedule_creation_pause(item, to); !why.empty()) return why;
  if (item.at("every") == 0U) item.erase("every");
  for (const auto& [path, type] :
       {std::pair{"message.ttl", seconds}, {"message.priority", count}, {"message.persistent", boolean}})
    if (auto why = convert_at(item, path, type); !why.empty()) return why;
  if (auto& message = item.at("message"); message.contains("body") && has_large_integer(message.at("body"))) {
    message["body"] = exact_json_text(message.at("body"));
    if (message["content_type"].is_null()) message["content_type"] = "application/json";
  }
  const auto name = schedule_name(item);
  if (const auto parsed = parse_schedule(item.at("name"), schedule_request_body(item).dump()); !parsed)
    return name + ": " + one_line(parsed.error().context, 400);
  return to.schedules->emplace(name, std::move(item)).second ? "" : name + " is listed twice";
}

/// Headers often carry credentials, so the file has only their names.
definition exported_subscription(definition item) {
  for (auto& value : item.at("headers")) value = nullptr;
  item.erase("id");
  item.erase("confirmed");
  item.erase("named");
  item.update(item.value("arns", definition::object()));
  item.erase("arns");
  const auto controls = subscription_control_defaults();
  for (const auto& field : controls.items())
    if (item.at(field.key()) == field.value()) item.erase(field.key());
  if (item.at("url").is_string()) {
    item.erase("queue");
    return item;
  }
  for (const std::string field : webhook_only_fields())
    if (field != "dead_letter" || item.at(field).is_null()) item.erase(field);
  return item;
}

std::string section_mistake(document& file, const char* section, const definition& defaults,
                            std::string (*add)(definitions&, definition), definitions& to) {
  auto& items = file.root.at(section);
  for (std::size_t index = 0; index < items.size(); ++index) {
    const auto mistake_at = [&](std::int64_t line, const std::string& why) {
      return fmt::format("line {}: item {} of {}: {}", line, index + 1, section, why);
    };
    const auto item_line = file.line_of(fmt::format("/{}/{}", section, index));
    if (const auto why = field_mistake(items[index], defaults); !why.empty()) return mistake_at(item_line, why);
    if (const auto invalid = read_item_references(file, section, index, to.references))
      return mistake_at(invalid->line, invalid->reason);
    if (const auto why = function_target_warning(items[index]); !why.empty())
      to.warnings.push_back(mistake_at(item_line, why));
    if (const auto why = add(to, std::move(items[index])); !why.empty()) return mistake_at(item_line, why);
  }
  return {};
}

bool holds_json(std::string_view parent, std::string_view key) {
  return (parent == "message" && key == "body") || (parent == "subscriptions" && key == "filter") ||
         ((parent == "sqs" || parent == "sns") && key.ends_with("Policy"));
}

/// It is enough that one document names the format.
bool has_known_format(std::vector<document>& documents) {
  bool is_named = false;
  for (auto& file : documents) {
    if (!file.root.contains("burrow_definitions")) continue;
    auto& format = file.root.at("burrow_definitions");
    if (!convert_text(format, queue::setting_type::count).empty() || format != definitions_format) return false;
    is_named = true;
  }
  return is_named;
}

/// 0.3.0 exported `"paused": false` for every running schedule, and did not resume one for it. Such an item is JSON,
/// and spells out every default.
bool is_schedule_of_old_export(const definition& item) {
  const auto field = [&](const char* name) { return item.contains(name) ? item.at(name) : definition(); };
  const auto message = field("message");
  return field("paused") == false && field("queue").is_string() && field("name").is_string() &&
         item.contains("overlap") && (field("every").is_number() || item.contains("time_zone")) &&
         message.is_object() && (!message.contains("body") || message.contains("content_type"));
}

std::string revision_mistake(document& file, definitions& to) {
  if (file.root.contains("revision")) {
    auto& revision = file.root.at("revision");
    if (convert_text(revision, queue::setting_type::count).empty() && revision == definitions_revision) return {};
    return fmt::format("line {}: revision must be {}; a file of a later release needs that release",
                       file.line_of("/revision"), definitions_revision);
  }
  if (!file.root.contains("schedules")) return {};
  for (auto& item : file.root.at("schedules")) {
    if (!is_schedule_of_old_export(item)) continue;
    item.erase("paused");
    to.ignored_resumes.insert(schedule_name(item));
  }
  return {};
}

/// Adds the items of one document to those of the earlier ones.
std::string document_mistake(document& file, definitions& to) {
  const auto list = definition::array();
  const definition sections{{"burrow_definitions", 1U}, {"revision", 1U},        {"tenants", list},  {"keys", list},
                            {"queues", list},           {"subscriptions", list}, {"schedules", list}};
  if (!file.root.is_object()) return fmt::format("line {}: expected an object", file.lines[""]);
  for (const auto& field : file.root.items()) {
    auto alone = definition::object();
    alone[field.key()] = field.value().is_array() ? list : field.value();
    const auto line = file.lines.emplace('/' + field.key(), file.lines[""]).first->second;
    if (const auto why = field_mistake(alone, sections); !why.empty()) return fmt::format("line {}: {}", line, why);
  }
  auto why = revision_mistake(file, to);
  const auto read = [&](const char* name, auto& section, const definition& defaults, auto add) {
    if (!why.empty() || !file.root.contains(name)) return;
    if (!section) section.emplace();
    why = section_mistake(file, name, defaults, add, to);
  };
  read("tenants", to.tenants, tenant_defaults(), add_tenant);
  read("keys", to.keys, key_defaults(), add_key);
  read("queues", to.queues, queue_defaults(), add_queue);
  read("subscriptions", to.subscriptions, subscription_defaults_and({"sns"}), add_subscription);
  read("schedules", to.schedules, schedule_defaults(), add_schedule);
  return why;
}

} // namespace

definition tenant_definition(const definition& tenant) {
  auto out = with_defaults(tenant, tenant_defaults());
  out["numbers"] = tenant.value("aliases", definition::array());
  if (tenant.contains("number")) out["numbers"].push_back(tenant.at("number").dump());
  return out;
}

definition key_definition(const definition& key) { return with_defaults(key, key_defaults()); }

definition filter_definition(const std::string& policy) {
  if (filters::is_empty_policy(policy)) return nullptr;
  const auto exact = parse_documents(policy, [](std::string_view, std::string_view) { return true; });
  if (exact && !exact->empty() && has_large_integer(exact->front().root)) return exact_json_text(exact->front().root);
  return parse_json(policy);
}

definition subscription_control_defaults() {
  auto defaults = definition::object();
  for (const auto& row : subscription_rows)
    defaults[row.name] = row.is_switch() ? definition(row.default_value() != 0) : definition(row.default_value());
  defaults.update(
      definition{{"filter", nullptr}, {"filter_scope", "attributes"}, {"envelope", false}, {"dialect_data", nullptr}});
  return defaults;
}

definition subscription_definition(const definition& subscription) {
  auto out = with_defaults(subscription, subscription_defaults());
  out["source"] = subscription.at("account").get<std::string>() + '/' + subscription.at("source").get<std::string>();
  const auto defaults = subscription_defaults();
  for (const auto* const field : webhook_only_fields())
    if (out.at(field).is_null()) out[field] = defaults.at(field);
  out["id"] = subscription.at("id");
  for (const std::string field : {"queue", "dead_letter"})
    if (const auto arn = subscription.value(field + "_arn", definition()); arn.is_string()) out["arns"][field] = arn;
  if (!subscription.value("confirmed", true)) {
    out["confirmed"] = false;
    // This is the deadline for the confirmation. In a file it would later make the confirmed subscription expire.
    out["expires"] = nullptr;
  }
  return out;
}

std::string_view reason_not_to_create(const definition& subscription) {
  if (subscription.at("format") == "zaqar") return "create it through the Zaqar API";
  if (subscription.at("format") != "sns" || subscription.at("url").is_null()) return {};
  return "its receiver has to confirm it, so call Subscribe of the SNS API";
}

std::string subscription_name(const definition& subscription) {
  const auto& url = subscription.at("url");
  return fmt::format("{} -> {}", subscription.at("source").get<std::string>(),
                     url.is_string() ? url.get<std::string>() : "queue " + subscription.at("queue").get<std::string>());
}

std::string definitions_text(const definitions& all) {
  definition out{{"burrow_definitions", definitions_format}};
  out["revision"] = definitions_revision;
  if (all.tenants) {
    auto& list = out["tenants"] = definition::array();
    for (const auto& entry : *all.tenants) {
      list.push_back(entry.second);
      if (entry.second.at("numbers").empty()) list.back().erase("numbers");
    }
  }
  if (all.keys) {
    out["keys"] = *all.keys;
    for (auto& key : out["keys"])
      if (key.at("issuer").is_null())
        for (const auto* const field : {"issuer", "claims"}) key.erase(field);
  }
  const auto add_creation_pause = [&all](const std::string& name, definition& item) {
    if (all.creation_pauses.contains(name)) item[creation_pause_field] = all.creation_pauses.at(name);
  };
  if (all.queues) {
    auto& list = out["queues"] = definition::array();
    for (const auto& [name, settings] : *all.queues) {
      list.push_back({{"queue", name}, {"settings", exported_settings(settings)}});
      if (name.ends_with(".fifo")) list.back().at("settings").emplace("groups", nullptr); // overrides the name
      add_creation_pause(name, list.back());
    }
  }
  if (all.subscriptions) {
    auto& list = out["subscriptions"] = definition::array();
    for (const auto& entry : *all.subscriptions) list.push_back(exported_subscription(entry.second));
  }
  if (all.schedules) {
    auto& list = out["schedules"] = definition::array();
    for (const auto& entry : *all.schedules) {
      list.push_back(entry.second);
      // False would end a later pause, and an operator's pause would return after it has ended.
      if (!entry.second.value("paused", false) || entry.second.contains("hold")) list.back().erase("paused");
      list.back().erase("hold");
      add_creation_pause(entry.first, list.back());
    }
  }
  return out.dump(2) + '\n';
}

result<definitions> parse_definitions(std::string_view text, bool is_for_dev) {
  if (auto advice = foreign_file_advice(text); !advice.empty())
    return error{errc::invalid_parameter, std::move(advice)};
  auto parsed = parse_documents(text, holds_json);
  if (!parsed) return parsed.error();
  if (parsed->empty()) return error{errc::invalid_parameter, "the file is empty"};
  if (!has_known_format(*parsed))
    return error{errc::invalid_parameter,
                 "expected an object with \"burrow_definitions\": 1, as burrow export writes it"};
  definitions out;
  out.is_for_dev = is_for_dev;
  for (auto& file : *parsed)
    if (auto why = document_mistake(file, out); !why.empty()) return error{errc::invalid_parameter, std::move(why)};
  return out;
}

} // namespace burrow
