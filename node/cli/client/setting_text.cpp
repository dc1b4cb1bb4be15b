#include "node/cli/client/setting_text.hpp"

#include "actors/gateway/api/setting_advice.hpp"
#include "node/base/text.hpp"

namespace burrow {

std::string convert_text(cli_json& value, queue::setting_type type) {
  using enum queue::setting_type;
  if (value.is_number_float() && (type == count || type == seconds || type == bytes)) value = value.dump();
  if (!value.is_string()) return {};
  const auto text = value.get<std::string>();
  const auto wrong = [&](const char* expected) {
    return fmt::format("must be {}, not \"{}\"", expected, one_line(text, 40));
  };
  if (type == boolean) {
    const auto word = lower_case(text);
    const bool is_true = word == "true" || word == "yes" || word == "on";
    if (!is_true && word != "false" && word != "no" && word != "off") return wrong("true or false");
    value = is_true;
  } else if (type == count || type == seconds || type == bytes) {
    const auto number = type == seconds ? parse_seconds(text) : type == bytes ? parse_size(text) : parse_count(text);
    if (!number)
      return wrong(type == seconds ? "a duration of whole seconds, such as 90, 1h30m or 4d"
                   : type == bytes ? "a number of bytes, or a size such as 50GiB"
                                   : "a non-negative integer");
    value = *number;
  }
  return {};
}

std::string convert_at(cli_json& object, std::string_view path, queue::setting_type type) {
  cli_json* value = &object;
  for (std::size_t from = 0; from < path.size();) {
    const std::string name{path.substr(from, path.find('.', from) - from)};
    if (!value->contains(name)) return {};
    value = &value->at(name);
    from += name.size() + 1;
  }
  const auto why = convert_text(*value, type);
  return why.empty() ? why : fmt::format("{} {}{}", path, why, rate_remark(path));
}

std::string convert_queue_settings(cli_json& settings) {
  using enum queue::setting_type;
  constexpr std::pair<std::string_view, queue::setting_type> without_row[] = {
      {"dead_letter.max_claims", count},
      {"dead_letter.expired", boolean},
      {"dialect_data.dead_letter.resets_claims", boolean},
      {"dialect_data.dead_letter.resets_ttl", boolean},
      {"dialect_data.dead_letter.fallback_ttl", seconds}};
  if (settings.contains("paused") && convert_text(settings.at("paused"), boolean).empty())
    if (const auto both = settings.at("paused"); both.is_boolean())
      settings["paused"] = {{"insert", both}, {"take", both}};
  std::string first_mistake;
  const auto convert = [&](std::string_view path, queue::setting_type type) {
    auto mistake = convert_at(settings, path, type);
    if (first_mistake.empty()) first_mistake = std::move(mistake);
  };
  for (const auto& row : queue::setting_rows) convert(row.name, row.type);
  for (const auto& [path, type] : without_row) convert(path, type);
  return first_mistake;
}

} // namespace burrow
