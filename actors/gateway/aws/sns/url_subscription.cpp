#include "actors/gateway/aws/sns/url_subscription.hpp"

#include "actors/text/json_document.hpp"

namespace burrow::aws {

std::string dialect_option(const queue::subscription_options& options, std::string_view name) {
  if (options.format != queue::delivery_format::sns) return {};
  const auto all = parse_json(options.dialect_options);
  const auto found = all.find(std::string{name});
  return found != all.end() && found->is_string() ? found->get<std::string>() : std::string{};
}

void set_dialect_option(queue::subscription_options& options, std::string_view name, std::string_view value) {
  auto all = parse_json(options.dialect_options);
  if (!all.is_object()) all = nlohmann::ordered_json::object();
  if (value.empty())
    all.erase(std::string{name});
  else
    all[std::string{name}] = std::string{value};
  options.dialect_options = all.dump();
}

} // namespace burrow::aws
