#include "node/admin/queues/previews.hpp"

#include "actors/common/time_zones.hpp"
#include "actors/filters/subscription_filters.hpp"
#include "actors/gateway/api/names.hpp"
#include "cluster/schedule/cron.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/common/shard_client.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

constexpr std::uint64_t sample_work_max = 10'000'000; ///< about 10 ms
constexpr std::size_t previewed_runs = 5;

problem invalid_preview(std::string detail) { return {problem_type::invalid_parameter, std::move(detail), {}}; }

std::vector<filter_attribute> sample_metadata(const queue::message_attributes& stored, std::string_view /*body*/) {
  std::vector<filter_attribute> attributes;
  for (const auto& [name, value] : stored.meta)
    if (!value.empty()) attributes.push_back({.name = name, .value = value}); // the filters add the empty ones
  return attributes;
}

/// The insert that would publish the sample. Nothing if a field has the wrong type.
std::optional<operation> sample_insert(const json& sample) {
  const json body = sample.value("body", json("")), meta = sample.value("meta", json::object());
  const json typed = sample.value("attributes", json::object());
  if (!body.is_string() || !meta.is_object() || !typed.is_object()) return std::nullopt;
  if (!meta.empty() && !typed.empty()) return std::nullopt;
  queue::insert command;
  auto& item = command.items.emplace_back();
  for (const auto& field : meta.items()) {
    if (!field.value().is_string()) return std::nullopt;
    item.attributes.meta[lower_case(field.key())] = field.value().get<std::string>();
  }
  operation insert;
  insert.what = std::move(command);
  insert.bodies.emplace_back(body.get<std::string>());
  if (typed.empty()) return insert;
  auto& attributes = insert.filter_attributes.emplace_back();
  for (const auto& field : typed.items()) {
    using kind = filter_attribute::value_type;
    const json& value = field.value();
    if (value.is_string())
      attributes.push_back({field.key(), kind::string, value.get<std::string>()});
    else if (value.is_number() || value.is_array())
      attributes.push_back({field.key(), value.is_number() ? kind::number : kind::json_array, value.dump()});
    else
      return std::nullopt;
  }
  return insert;
}

} // namespace

queue_api::answer preview_matches(const shard_client& shards, const json& sample, const queue_api::viewer& viewer) {
  const auto text = [&](const char* field) {
    return sample.contains(field) && sample[field].is_string() ? sample[field].get<std::string>() : std::string{};
  };
  queue_ref topic{text("account"), text("queue")};
  if (viewer && topic.tenant.empty()) topic.tenant = viewer->account;
  if (!name_problem(topic.tenant).empty() || !name_problem(topic.queue).empty())
    return problem{problem_type::malformed, "account and queue must name a topic.", {}};
  if (viewer && !viewer->covers(topic)) return not_theirs();
  const auto insert = sample_insert(sample);
  if (!insert)
    return invalid_preview("body must be a string. Add either meta, an object of strings, or attributes, an object of "
                           "strings, numbers and arrays.");
  const auto subscriptions = shards.read_one<queue::subscriptions_answer>(
      {shards.home_of(topic), {topic, queue::list_subscriptions{}, queue::any_revision}});
  if (!subscriptions) return problem{problem_type::no_leader, "The topic's shard did not respond. Retry later.", {}};
  const auto compiled = filters::compile_filters(subscriptions->items, sample_metadata);
  if (!compiled) return invalid_preview(compiled.error().context);
  publishing::work_budget budget{sample_work_max};
  const auto selected = (*compiled)->select(*insert, 0, budget);
  if (selected.exceeded_at) return invalid_preview("The filters need too much work for this message.");
  json results = json::array();
  for (std::size_t i = 0; i < subscriptions->items.size(); ++i)
    results.push_back({{"id", subscriptions->items[i].record.id}, {"matches", selected.recipients.test(i)}});
  return json::object({{"subscriptions", std::move(results)}});
}

queue_api::answer preview_cron(const std::string& text, std::string zone_name, instant now) {
  if (text.empty() || text.size() > queue::cron_bytes_max)
    return invalid_preview("cron must have 1 to 512 bytes, such as 30 2 * * *.");
  const auto parts = schedules::split_time_zone(text);
  const auto expression = schedules::parse_cron(std::string(parts.expression));
  if (!expression) return invalid_preview(expression.error().context);
  if (zone_name.empty()) zone_name = parts.zone.empty() ? std::string("UTC") : std::string(parts.zone);
  if (!parts.zone.empty() && parts.zone != zone_name)
    return invalid_preview("cron and time_zone name different time zones. Remove one of them.");
  if (zone_name.size() > queue::schedule_word_bytes_max) return invalid_preview("time_zone is too long.");
  const auto zone = find_time_zone(zone_name);
  if (!zone)
    return invalid_preview(fmt::format("The time zone {} is unknown. Use an IANA name such as {}.",
                                       one_line(zone_name, 64),
                                       similar_time_zone(zone_name).value_or("Europe/Berlin")));
  json times = json::array();
  for (instant last = now; times.size() < previewed_runs;) {
    const auto due = schedules::next_cron_time(*expression, *zone, last);
    if (!due) break;
    last = *due;
    times.push_back(at_text(last));
  }
  return json::object({{"time_zone", zone_name}, {"next", std::move(times)}});
}

} // namespace burrow
