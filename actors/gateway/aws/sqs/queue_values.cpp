#include "actors/gateway/aws/sqs/queue_values.hpp"

#include "actors/gateway/api/references.hpp"
#include "cluster/base/utf8.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <utility>

namespace burrow::sqs {
namespace {

constexpr std::string_view attribute_prefix = "sqs.";
/// Precedes the key of a tag that would otherwise look like an attribute.
constexpr std::string_view escaped_tag_prefix = "sqs.tag.";
constexpr std::size_t tag_key_characters_max = 128, tag_value_characters_max = 256;
/// A longer attribute is not split into labels, because it would use too many of them.
constexpr std::size_t split_bytes_max = 2048;

bool names_attribute(std::string_view name) {
  return name.starts_with(attribute_prefix) && !name.starts_with(escaped_tag_prefix);
}

std::string name_of_tag(const std::string& key) {
  return key.starts_with(attribute_prefix) ? std::string{escaped_tag_prefix} + key : key;
}

bool has_name(const queue::settings& of, const std::string& name) {
  return of.labels.contains(name) || of.properties.contains(name);
}

/// A long attribute continues in the labels NAME.1, NAME.2 and so on.
std::string name_of_part(const std::string& name, std::size_t part) {
  return part == 0 ? name : name + "." + std::to_string(part);
}

/// The labels for a value of valid UTF-8. No character is cut.
pairs split_value(const std::string& name, std::string_view value) {
  pairs parts;
  do {
    // Even an invalid value must advance.
    const auto size = std::max(utf8_prefix(value, limits::label_bytes_max).size(), value.substr(0, 1).size());
    parts.emplace_back(name_of_part(name, parts.size()), value.substr(0, size));
    value.remove_prefix(size);
  } while (!value.empty());
  return parts;
}

bool may_be_labels(const std::string& name, const std::string& value) {
  return name.size() <= limits::label_name_bytes_max &&
         value.size() <= (names_attribute(name) ? split_bytes_max : limits::label_bytes_max);
}

} // namespace

std::size_t characters_in(std::string_view utf8) {
  return utf8.size() - static_cast<std::size_t>(std::ranges::count_if(utf8, continues_character));
}

std::string stored_name(std::string_view attribute) { return std::string{attribute_prefix}.append(attribute); }

std::string stored_value(const queue::settings& of, std::string_view attribute) {
  const auto name = stored_name(attribute);
  if (const auto whole = of.properties.find(name); whole != of.properties.end()) return whole->second;
  std::string value;
  for (std::size_t part = 0; part < of.labels.size(); ++part) {
    const auto label = of.labels.find(name_of_part(name, part));
    if (label == of.labels.end()) break;
    value += label->second;
  }
  return value;
}

void store_value(std::string_view attribute, std::string_view value, const queue::settings& now,
                 queue::settings_change& out) {
  const auto name = stored_name(attribute);
  out.labels_erased.push_back(name);
  for (std::size_t part = 1; now.labels.contains(name_of_part(name, part)); ++part)
    out.labels_erased.push_back(name_of_part(name, part));
  out.values.properties.erase(name);
  if (value.empty())
    out.values.labels.erase(name);
  else
    out.values.labels[name] = value;
}

void show_value(queue::settings& of, std::string_view attribute, std::string_view value) {
  const auto name = stored_name(attribute);
  if (const auto whole = of.properties.find(name); whole != of.properties.end()) {
    whole->second = value;
    return;
  }
  // Surplus parts stay as empty labels: a later change of the attribute erases the parts that it finds here.
  for (std::size_t part = 0; of.labels.contains(name_of_part(name, part)); ++part)
    of.labels[name_of_part(name, part)].clear();
  for (auto& [label, text] : split_value(name, value)) of.labels[label] = std::move(text);
}

pairs tags_of(const queue::settings& of) {
  pairs tags;
  for (const auto* values : {&of.labels, &of.properties}) {
    for (const auto& [name, value] : *values) {
      if (names_attribute(name) || name == registered_label) continue;
      if (values == &of.properties && name.starts_with(queue::private_property_prefix)) continue;
      const auto key = name.starts_with(escaped_tag_prefix) ? name.substr(escaped_tag_prefix.size()) : name;
      if (name_of_tag(key) == name) tags.emplace_back(key, value); // a native client can write any label
    }
  }
  std::ranges::sort(tags);
  return tags;
}

std::optional<refusal> add_tags(const pairs& tags, const queue::settings& now, queue::settings_change& out) {
  std::size_t added = 0;
  for (const auto& [key, value] : tags) {
    if (key.empty() || characters_in(key) > tag_key_characters_max)
      return refusal{fault::invalid_parameter, "A tag key must have 1 to 128 characters."};
    if (characters_in(value) > tag_value_characters_max)
      return refusal{fault::invalid_parameter, "A tag value must have at most 256 characters."};
    const auto name = name_of_tag(key);
    const bool is_first = out.values.labels.insert_or_assign(name, value).second;
    if (is_first && !has_name(now, name)) ++added;
  }
  if (added == 0 || tags_of(now).size() + added <= tags_max) return std::nullopt;
  return refusal{fault::invalid_parameter, "Too many tags. A queue can have at most 50."};
}

void remove_tags(const std::vector<std::string>& keys, queue::settings_change& out) {
  for (const auto& key : keys) out.labels_erased.push_back(name_of_tag(key));
}

void fit_into_labels(const queue::settings& now, queue::settings_change& change) {
  auto& erased = change.labels_erased;
  std::erase_if(erased, [&](const std::string& name) { return !has_name(now, name); });
  std::ranges::sort(erased);
  erased.erase(std::unique(erased.begin(), erased.end()), erased.end());

  const auto values = std::exchange(change.values.labels, {});
  auto used = static_cast<std::size_t>(std::ranges::count_if(now.labels, [&](const auto& label) {
    return !values.contains(label.first) && !std::ranges::binary_search(erased, label.first);
  }));
  // Values that are labels already stay labels, and attributes come before tags.
  const auto rank_of = [&](const std::string& name) {
    return now.labels.contains(name) ? 0 : names_attribute(name) ? 1 : 2;
  };
  for (const int rank : {0, 1, 2}) {
    for (const auto& [name, value] : values) {
      if (rank_of(name) != rank) continue;
      const auto parts = may_be_labels(name, value) ? split_value(name, value) : pairs{};
      if (parts.empty() || used + parts.size() > limits::labels_max) {
        change.values.properties[name] = value;
        continue;
      }
      change.values.labels.insert(parts.begin(), parts.end());
      used += parts.size();
    }
  }
}

} // namespace burrow::sqs
