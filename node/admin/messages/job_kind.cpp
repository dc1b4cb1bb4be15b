#include "node/admin/messages/job_kind.hpp"

#include "actors/text/typed_attributes.hpp"
#include "cluster/base/utf8.hpp"
#include "node/base/text.hpp"

#include <algorithm>

namespace burrow {
namespace {

std::optional<std::string> text_attribute(const aws::kept_attributes& attributes, std::string_view lower_name) {
  // Of `Type` and `type`, the second is the one that every API shows.
  auto found = std::ranges::find(attributes.sent, lower_name, &aws::typed_value::name);
  if (found == attributes.sent.end())
    found = std::ranges::find(attributes.sent, lower_name, [](const auto& one) { return lower_case(one.name); });
  if (found == attributes.sent.end() || found->has_bytes) return std::nullopt;
  return found->value;
}

std::string whole_kind_of(const queue::message& message) {
  const auto attributes = aws::attributes_of(message.attributes, {});
  for (const std::string_view name : {"task", "kind", "type", "schedule"})
    if (auto value = text_attribute(attributes, name)) return std::move(*value);
  return {};
}

} // namespace

std::string kind_of(const queue::message& message) {
  return std::string(utf8_prefix(whole_kind_of(message), kind_bytes_max));
}

bool has_kind(const queue::message& message, std::string_view kind) {
  const auto whole = whole_kind_of(message);
  return !whole.empty() && (kind == whole || kind == utf8_prefix(whole, kind_bytes_max));
}

std::optional<std::string> meta_value(const queue::message& message, std::string_view name) {
  return text_attribute(aws::attributes_of(message.attributes, {}), lower_case(name));
}

bool is_celery_task(const queue::message& message) {
  const auto& meta = message.attributes.meta;
  return meta.contains("task") && meta.contains(std::string(task_id_meta));
}

std::string task_id_of(const queue::message& message) {
  return std::string(utf8_prefix(meta_value(message, task_id_meta).value_or(""), kind_bytes_max));
}

std::optional<queue::job_error> last_error_of(const queue::message& message) {
  if (message.last_error || !message.notes.republished) return message.last_error;
  auto text = meta_value(message, queue::retry_error_meta);
  if (!text) return std::nullopt;
  return queue::job_error{.text = std::move(*text), .at = message.created};
}

} // namespace burrow
