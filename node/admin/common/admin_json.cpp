#include "node/admin/common/admin_json.hpp"

#include "actors/text/percent.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

/// Passes each name decoded, and its value as it was sent.
template <class Each>
void each_pair(std::string_view query, Each each) {
  while (!query.empty()) {
    const auto one = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(query.size(), one.size() + 1));
    const auto equals = std::min(one.find('='), one.size());
    if (!one.empty())
      each(percent_decoded_leniently(one.substr(0, equals)), one.substr(std::min(equals + 1, one.size())));
  }
}

} // namespace

http_response json_response(int status, const json& what) {
  http_response out;
  out.status = status;
  out.fields.emplace_back("Content-Type", status < 400 ? "application/json" : "application/problem+json");
  out.fields.emplace_back("Cache-Control", "no-store");
  out.body = what.dump(-1, ' ', false, json::error_handler_t::replace);
  return out;
}

http_response admin_problem(problem_type type, std::string_view detail, const std::string& path,
                            const std::string& request_id, json members) {
  const auto& facts = facts_of(type);
  json out;
  out["type"] = fmt::format("/problems/{}", facts.slug);
  out["title"] = facts.title;
  out["status"] = facts.status;
  out["detail"] = detail;
  out["instance"] = path;
  out["request_id"] = request_id;
  out["retryable"] = facts.retryable;
  out.update(members);
  auto response = json_response(facts.status, out);
  if (facts.retry_after > 0) response.fields.emplace_back("Retry-After", std::to_string(facts.retry_after));
  return response;
}

std::string query_value(std::string_view query, std::string_view name) {
  std::string out;
  each_pair(query, [&](std::string_view key, std::string_view value) {
    if (key == name) out = percent_decoded_leniently(value);
  });
  return out;
}

std::vector<std::string> query_values(std::string_view query, std::string_view name) {
  std::vector<std::string> values;
  each_pair(query, [&](std::string_view key, std::string_view value) {
    if (key == name) values.push_back(percent_decoded_leniently(value));
  });
  return values;
}

std::vector<std::string> query_names(std::string_view query) {
  std::vector<std::string> names;
  each_pair(query, [&](std::string_view key, std::string_view) { names.emplace_back(key); });
  return names;
}

std::string first_name(std::string_view query) {
  std::string out;
  each_pair(query, [&](std::string_view key, std::string_view) { out = out.empty() ? std::string(key) : out; });
  return out;
}

} // namespace burrow
