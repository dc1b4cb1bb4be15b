#include "node/admin/messages/selection_hints.hpp"

#include "actors/text/typed_attributes.hpp"
#include "cluster/base/nearest.hpp"
#include "node/admin/messages/job_arguments.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t hint_names_max = 256, hint_documents_max = 200, hint_columns_max = 160;

/// A hint of a later page replaces one with a lower rank, because that page has seen more.
enum class hint_rank : std::uint8_t { no_name, near_name, other_name, no_value, other_value, met };

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

/// For a value as source code has it: after `==`, in quotes, or as Python's `True`, `None` or `UUID('...')`.
std::string respelled_value(std::string_view text) {
  text = without_blanks(text.substr(std::min(text.find_first_not_of('='), text.size())));
  for (const std::string_view call : {"UUID(", "Decimal("})
    if (text.starts_with(call) && text.ends_with(')')) text = text.substr(call.size(), text.size() - call.size() - 1);
  if (text.size() >= 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\''))
    text = text.substr(1, text.size() - 2);
  else if (text == "True" || text == "False")
    return lower_case(text);
  else if (text == "None")
    return "null";
  auto digits = lower_case(text);
  std::erase(digits, '-');
  return dashed_uuid(digits).value_or(std::string(text));
}

/// For a path with subscripts, such as `args[0]` or `$.kwargs["id"]`.
std::string respelled_path(std::string_view text) {
  std::string path(without_blanks(text));
  std::ranges::replace(path, '[', '.');
  std::erase_if(path, [](char c) { return c == ']' || c == '"' || c == '\''; });
  return path.erase(0, path.find_first_not_of("$."));
}

std::string last_segment(const std::string& name) { return name.substr(name.rfind('.') + 1); }

/// Users leave out a kind's module and the start of a path, so the last segments are compared too.
std::optional<std::string> nearest_job_name(const std::string& sought, const std::set<std::string>& known) {
  const std::vector<std::string> names(known.begin(), known.end());
  std::vector<std::string> endings(names.size());
  std::ranges::transform(names, endings.begin(), last_segment);
  const auto ending = last_segment(sought);
  auto found = parse_number(ending) ? endings.end() : std::ranges::find(endings, ending);
  if (found == endings.end()) {
    if (auto whole = nearest(sought, names)) return whole;
    // Any two short names are within the distance that nearest() allows.
    if (const auto part = ending.size() > 3 ? nearest(ending, endings) : std::nullopt)
      found = std::ranges::find(endings, *part);
  }
  if (found == endings.end()) return std::nullopt;
  return names[static_cast<std::size_t>(found - endings.begin())];
}

/// Celery's SQS transport sends no metadata.
std::string sqs_task_advice(std::string_view parameter, const std::string& name, const std::string& value) {
  const bool is_id = parameter == "meta" && name == task_id_meta;
  if (parameter != "kind" && !is_id && (parameter != "meta" || name != "task")) return {};
  return fmt::format(" If Celery sends them through SQS, select by the argument (--where) {}={}.",
                     is_id ? task_id_path : task_name_path,
                     parameter == "kind" ? "NAME" : one_line(value, hint_columns_max));
}

} // namespace

selection_hints::selection_hints(const message_criteria& criteria) {
  for (const auto& kind : criteria.kinds) kinds_.push_back({kind, {}});
  for (const auto& [name, value] : criteria.meta) meta_.push_back({name, value});
  for (const auto& [path, value] : criteria.arguments) arguments_.push_back({path, value});
}

void selection_hints::examine(const queue::message& message, std::string_view stored_body) {
  const auto is_open = [](const std::vector<evidence>& all) { return !std::ranges::all_of(all, &evidence::is_met); };
  if (is_open(kinds_)) examine_kind(message);
  if (is_open(meta_)) examine_meta(message);
  if (is_open(arguments_)) examine_arguments(job_document(message.client_body(stored_body)));
  ++examined_;
}

void selection_hints::examine_kind(const queue::message& message) {
  const auto kind = kind_of(message), dotted = '.' + lower_case(kind);
  if (!kind.empty() && kind_names_.size() < hint_names_max) kind_names_.insert(kind);
  for (auto& seen : kinds_) {
    seen.is_compared = true;
    seen.is_met = seen.is_met || has_kind(message, seen.name);
    if (seen.correction.empty() && dotted.ends_with('.' + lower_case(respelled_value(seen.name))))
      seen.correction = kind;
  }
}

void selection_hints::examine_meta(const queue::message& message) {
  for (const auto& attribute : aws::attributes_of(message.attributes, {}).sent)
    if (meta_names_.size() < hint_names_max) meta_names_.insert(attribute.name);
  for (auto& seen : meta_) {
    const auto value = meta_value(message, seen.name);
    seen.is_compared = seen.is_compared || value.has_value() || message.attributes.trailer_bytes == 0;
    seen.has_name = seen.has_name || value.has_value();
    seen.is_met = seen.is_met || value == seen.value;
    const auto name = without_blanks(seen.name);
    if (const auto text = respelled_value(seen.value); !text.empty() && meta_value(message, name) == text)
      seen.correction = fmt::format("{}={}", name, text);
  }
}

void selection_hints::examine_arguments(const job_document& document) {
  if (examined_ < hint_documents_max) document.collect_paths(paths_, hint_names_max);
  for (auto& seen : arguments_) {
    if (seen.is_met) continue;
    seen.is_compared = seen.is_compared || document.can_read(seen.name);
    seen.has_name = seen.has_name || document.has_path(seen.name);
    seen.is_met = document.has_value(seen.name, seen.value);
    const auto path = respelled_path(seen.name), value = respelled_value(seen.value);
    for (const char* const parent : {"", "kwargs.", "headers."})
      if (seen.correction.empty() && !value.empty() && document.has_value(parent + path, value))
        seen.correction = fmt::format("{}{}={}", parent, path, value);
  }
}

nlohmann::ordered_json selection_hints::hint_for(std::string_view parameter, const evidence& seen,
                                                 const std::set<std::string>& names) {
  const auto hint = [&](hint_rank rank, const std::string& text) {
    const auto criterion = fmt::format("{}={}{}{}", parameter, seen.name, seen.value.empty() ? "" : "=", seen.value);
    return nlohmann::ordered_json{{"criterion", criterion}, {"rank", static_cast<unsigned>(rank)}, {"text", text}};
  };
  if (seen.is_met) return hint(hint_rank::met, "");
  const auto shown = [](const std::string& text) { return one_line(text, hint_columns_max); };
  const std::string_view noun = parameter == "where" ? "path" : parameter == "meta" ? "metadata" : "kind";
  const auto fact = seen.has_name ? fmt::format("Jobs have the {} {}, but no value matched {}.", noun, shown(seen.name),
                                                shown(seen.value))
                                  : fmt::format("No examined job has the {} {}.", noun, shown(seen.name));
  if (!seen.correction.empty())
    return hint(seen.has_name ? hint_rank::other_value : hint_rank::other_name,
                fmt::format("{} Did you mean {}?", fact, shown(seen.correction)));
  if (seen.has_name) return hint(hint_rank::no_value, fact);
  if (const auto near_name = nearest_job_name(respelled_path(seen.name), names))
    return hint(hint_rank::near_name, fmt::format("{} The nearest is {}.", fact, shown(*near_name)));
  return hint(hint_rank::no_name, fact + (names.empty() ? sqs_task_advice(parameter, seen.name, seen.value) : ""));
}

nlohmann::ordered_json selection_hints::to_json() const {
  auto hints = nlohmann::ordered_json::array();
  const auto add = [&](std::string_view parameter, const std::vector<evidence>& all, const auto& names) {
    for (const auto& seen : all)
      if (seen.is_compared) hints.push_back(hint_for(parameter, seen, names));
  };
  add("kind", kinds_, kind_names_);
  add("meta", meta_, meta_names_);
  add("where", arguments_, paths_);
  return hints;
}

} // namespace burrow
