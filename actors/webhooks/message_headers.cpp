#include "actors/webhooks/message_headers.hpp"

#include "actors/text/percent.hpp"

#include <algorithm>

namespace burrow::webhooks {
namespace {

constexpr std::size_t omitted_names_bytes_max = 1024;

void append_item(std::string& list, const std::string& item, char separator) {
  if (item.empty()) return;
  if (!list.empty()) list += separator;
  list += item;
}

std::vector<message_attribute> all_attributes(const destination& to, const queue::message_attributes& attributes,
                                              std::string_view stored_body) {
  if (to.attributes_of != nullptr) return to.attributes_of(attributes, stored_body);
  std::vector<message_attribute> all;
  all.reserve(attributes.meta.size());
  for (const auto& [name, value] : attributes.meta) all.push_back({name, "String", value});
  return all;
}

/// The smallest go first, so that one large attribute does not displace the others.
void add_attribute_headers(header_list& headers, const std::string& group, std::vector<message_attribute> attributes) {
  std::ranges::stable_sort(attributes, {}, [](const auto& one) { return one.name.size() + one.value.size(); });
  const std::string encoded_group = percent_encoded(group);
  std::string values, types, omitted;
  for (const auto& one : attributes) {
    const std::string name = percent_encoded(one.name);
    const auto value = name + '=' + percent_encoded(std::string_view(one.value).substr(0, attribute_headers_bytes_max));
    const auto type = one.type == "String" ? std::string() : name + '=' + percent_encoded(one.type);
    const std::size_t used = encoded_group.size() + values.size() + types.size();
    if (used + value.size() + type.size() + 2 <= attribute_headers_bytes_max) {
      append_item(values, value, '&');
      append_item(types, type, '&');
    } else if (!omitted.ends_with('*')) {
      append_item(omitted, omitted.size() + name.size() < omitted_names_bytes_max ? name : "*", ',');
    }
  }
  if (!encoded_group.empty()) headers.emplace_back("webhook-group", encoded_group);
  if (!values.empty()) headers.emplace_back("webhook-metadata", std::move(values));
  if (!types.empty()) headers.emplace_back("webhook-metadata-types", std::move(types));
  if (!omitted.empty()) headers.emplace_back("webhook-omitted", std::move(omitted));
}

} // namespace

void add_message_headers(header_list& headers, const destination& to, const queue::message& message,
                         std::string_view stored_body) {
  const auto& attributes = message.attributes;
  headers.emplace_back("webhook-source", percent_encoded(to.view.source.queue));
  if (!attributes.original_id.empty())
    headers.emplace_back("webhook-original-id", percent_encoded(attributes.original_id));
  headers.emplace_back("webhook-attempt", std::to_string(std::max(message.claims, 1U)));
  if (message.dead_letter) headers.emplace_back("webhook-dead-letter", percent_encoded(message.dead_letter->reason));
  if (to.controls().sends_attributes)
    add_attribute_headers(headers, attributes.group, all_attributes(to, attributes, stored_body));
}

} // namespace burrow::webhooks
