#include "node/cli/commands/definitions/file_references.hpp"

#include "actors/text/json_document.hpp"
#include "node/base/files/document.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/definitions/schedule_definitions.hpp"
#include "node/cli/names/reference_check.hpp"
#include "node/server/dialects.hpp"

#include <algorithm>
#include <tuple>

namespace burrow {
namespace {

struct reference_field {
  std::string_view section;
  std::string_view path; ///< within an item
  reference_role role;
};

constexpr reference_field reference_fields[] = {
    {"queues", "/settings/dead_letter/queue", reference_role::dead_letter},
    {"queues", "/sqs/RedrivePolicy/deadLetterTargetArn", reference_role::dead_letter},
    {"subscriptions", "/source", reference_role::source},
    {"subscriptions", "/queue", reference_role::target},
    {"subscriptions", "/dead_letter", reference_role::dead_letter},
    {"subscriptions", "/sns/RedrivePolicy/deadLetterTargetArn", reference_role::dead_letter},
    {"schedules", "/queue", reference_role::source},
};

/// Null unless the item has a string there.
cli_json* find_text_field(cli_json& item, std::string_view path) {
  const cli_json::json_pointer pointer{std::string{path}};
  return item.contains(pointer) && item.at(pointer).is_string() ? &item.at(pointer) : nullptr;
}

void unquote_redrive_policies(cli_json& item) {
  for (const char* const path : {"/sqs/RedrivePolicy", "/sns/RedrivePolicy"}) {
    auto* const policy = find_text_field(item, path);
    if (policy == nullptr) continue;
    if (auto parsed = parse_json(policy->get<std::string>()); parsed.is_object()) *policy = std::move(parsed);
  }
}

/// The part of a field's text that the resolver gets.
std::string reference_in(const reference_field& field, const std::string& text, bool is_sns_item) {
  // The name of an SQS queue has no colon, so even an incomplete ARN is clear.
  if (field.path.ends_with("Arn") && text.find('/') == std::string::npos) return text.substr(text.rfind(':') + 1);
  if (field.role != reference_role::source) return text;
  auto source = named_queue::split(text).name;
  const auto name = referenced_name(source);
  if (is_sns_item && name && !name->ends_with(sns_topic_suffix())) return *name + sns_topic_suffix();
  return source;
}

std::string invalid_reference_text(const reference_field& field, const std::string& text, const error& cause) {
  std::string label{field.path.substr(1)};
  std::ranges::replace(label, '/', '.');
  const char* const expected = field.role == reference_role::source
                                   ? "a valid ACCOUNT/QUEUE"
                                   : "a queue's name without the account, its ARN or its URL";
  return fmt::format("{} must be {}, not \"{}\". {}", label, expected, one_line(text, 100), cause.context);
}

/// A section whose items have a source, which can be an SNS topic.
struct source_section {
  std::optional<std::map<std::string, cli_json>> definitions::*items;
  const char* source_field;
  std::string (*name_of)(const cli_json&);
};

constexpr source_section source_sections[] = {{&definitions::subscriptions, "source", subscription_name},
                                              {&definitions::schedules, "queue", schedule_name}};

cli_json item_on_topic(const source_section& section, cli_json item) {
  item[section.source_field] = text_of(item, section.source_field) + sns_topic_suffix();
  return item;
}

using account_catalogs = std::map<std::string, name_catalog>;

name_catalog& catalog_of_account(account_catalogs& catalogs, const std::string& account) {
  return catalogs.try_emplace(account, account).first->second;
}

/// Uses only what the plan is made from. If another read could fail and change what a source means, --prune would
/// delete the subscriptions that the file declares.
account_catalogs catalogs_for_file(const definitions& current, const std::set<std::string>& existing_queues,
                                   const definitions& wanted) {
  account_catalogs catalogs;
  const auto add = [&](const std::string& full_name, catalog_entry entry) {
    const auto parts = named_queue::split(full_name);
    catalog_of_account(catalogs, parts.account).add(parts.name, entry);
  };
  for (const auto& name : existing_queues) add(name, {});
  std::set<std::string> applied_to_topics; // a queue of the same name that was created since does not replace them
  for (const auto& section : source_sections) {
    const auto& existing = (current.*section.items).value();
    for (const auto& entry : existing) add(text_of(entry.second, section.source_field), {.is_source = true});
    const auto& declared = wanted.*section.items;
    if (!declared) continue;
    for (const auto& entry : *declared) {
      const auto source = text_of(entry.second, section.source_field);
      const auto name_on_topic = section.name_of(item_on_topic(section, entry.second));
      if (declared->contains(name_on_topic)) // the file has the item twice, so this one is the queue's
        add(source, {.is_source = true});
      else if (existing.contains(name_on_topic))
        applied_to_topics.insert(source);
    }
  }
  const auto is_topic = [](const cli_json& values) { return values.value("topic", cli_json()) == true; };
  for (const auto& [name, values] : current.queues.value())
    if (!wanted.queues || !wanted.queues->contains(name) || name.ends_with(sns_topic_suffix()))
      add(name, {.is_topic = is_topic(values), .is_declared = !applied_to_topics.contains(name)});
  if (wanted.queues)
    for (const auto& [name, values] : *wanted.queues) add(name, {.is_topic = is_topic(values), .is_declared = true});
  return catalogs;
}

/// `topics` has the ACCOUNT/NAME of the sources that mean an SNS topic.
void move_items_to_topics(definitions& wanted, const source_section& section, const std::set<std::string>& topics) {
  auto& items = wanted.*section.items;
  if (!items) return;
  std::map<std::string, cli_json> moved;
  for (auto& entry : *items) {
    auto& item = entry.second;
    if (topics.contains(text_of(item, section.source_field))) item = item_on_topic(section, item);
    const auto name = section.name_of(item);
    if (auto pause = wanted.creation_pauses.extract(entry.first)) wanted.creation_pauses[name] = pause.mapped();
    moved.emplace(name, std::move(item));
  }
  items = std::move(moved);
}

} // namespace

std::optional<invalid_reference> read_item_references(document& file, const std::string& section, std::size_t index,
                                                      std::vector<file_reference>& references) {
  auto& item = file.root.at(section).at(index);
  const bool is_subscription = section == "subscriptions";
  const auto account = named_queue::split(text_of(item, is_subscription ? "source" : "queue")).account;
  unquote_redrive_policies(item);
  for (const auto& field : reference_fields) {
    auto* const value = field.section == section ? find_text_field(item, field.path) : nullptr;
    if (value == nullptr) continue;
    const std::string text = *value;
    const auto line = file.line_of(fmt::format("/{}/{}{}", section, index, field.path));
    const auto written = reference_in(field, text, item.contains("sns"));
    const auto name = referenced_name(written);
    if (!name) return invalid_reference{line, invalid_reference_text(field, text, name.error())};
    references.push_back({account, {field.role, written}, line});
    const bool is_source = field.role == reference_role::source;
    *value = is_source ? account + '/' + *name : *name;
    if (is_subscription && !is_source && !arn_prefix_of(text).empty())
      item["arns"][field.role == reference_role::target ? "queue" : "dead_letter"] = text;
  }
  return std::nullopt;
}

reference_report resolve_file_references(cli_client& client, const definitions& current,
                                         const std::set<std::string>& existing_queues, definitions& wanted) {
  auto catalogs = catalogs_for_file(current, existing_queues, wanted);
  optional_reads reads(client);
  reference_report report;
  for (const auto& text : wanted.warnings) report.warnings.push_back({{}, text});
  std::set<std::string> topics;
  std::set<std::tuple<std::string, reference_role, std::string>> seen;
  for (const auto& [account, value, line] : wanted.references) {
    if (!seen.emplace(account, value.role, value.written).second) continue;
    const auto resolved = catalog_of_account(catalogs, account).resolve(value);
    if (resolved.is_unknown && is_polled_queue(reads, {account, resolved.name})) continue;
    if (!resolved.note.empty())
      report.notes.push_back({account + '/' + resolved.name, fmt::format("line {}: {}", line, resolved.note)});
    if (!resolved.warning.empty())
      report.warnings.push_back({account + '/' + resolved.name, fmt::format("line {}: {}", line, resolved.warning)});
    if (resolved.name == value.written + sns_topic_suffix()) topics.insert(account + '/' + value.written);
  }
  for (const auto& section : source_sections) move_items_to_topics(wanted, section, topics);
  return report;
}

std::vector<std::string> reference_notes(const reference_report& report, const apply_plan& plan) {
  std::vector<std::string> texts;
  for (const auto& note : report.notes)
    if (!plan.deleted_receivers.contains(note.queue)) texts.push_back(note.text);
  return texts;
}

std::vector<std::string> reference_warnings(const reference_report& report, const apply_plan& plan) {
  std::vector<std::string> texts;
  for (const auto& warning : report.warnings)
    if (!plan.deleted_receivers.contains(warning.queue)) texts.push_back(warning.text);
  for (const auto& name : plan.deleted_receivers)
    texts.push_back(fmt::format("an SNS subscription names the queue {}, which does not exist and receives nothing; "
                                "add the queue to the file, or use burrow subscription delete",
                                name));
  return texts;
}

void restore_written_arns(const definitions& wanted, apply_plan& plan) {
  for (auto& step : plan.steps) {
    if (step.kind != "subscription" || step.action == "delete") continue;
    for (const auto& arn : wanted.subscriptions.value().at(step.name).at("arns").items())
      if (step.body.contains(arn.key())) step.body[arn.key()] = arn.value();
  }
}

} // namespace burrow
