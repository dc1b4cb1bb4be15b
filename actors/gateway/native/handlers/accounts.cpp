// The lists of accounts and of queues, their deletions, and ~limits.
#include "actors/common/http_limits.hpp"
#include "actors/gateway/native/handlers/handlers.hpp"
#include "actors/gateway/native/message_json.hpp"
#include "cluster/codec/wire_limits.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::native {
namespace {

detail_level detail_of_names(const request& r) {
  return r.query.detail.value_or(is_safe(r.http.method) ? detail_level::id : detail_level::none);
}

void write_summary(json_writer& json, const queue::queue_summary& summary, const queue::queues_answer& page) {
  json.member("visible", summary.visible);
  json.member("hidden", summary.delayed + summary.claimed);
  json.member("bytes", summary.bytes);
  json.member("oldest_age", age_s(summary.oldest_created, page.now));
  json.member("has_settings", summary.has_settings);
  if (summary.schedules > 0) json.member("schedules", summary.schedules);
  if (summary.topic) json.member("topic", true);
}

void write_summary(json_writer& json, const queue::tenant_summary& summary, const queue::tenants_answer& /*page*/) {
  json.member("queues", summary.queues);
  json.member("messages", summary.messages);
  json.member("bytes", summary.bytes);
}

template <class Page>
std::string names_json(const Page& page, detail_level detail) {
  json_writer json;
  json.begin_array();
  for (const auto& item : page.items) {
    if (detail == detail_level::id) {
      json.value(item.name);
      continue;
    }
    json.begin_object().member("id", item.name);
    if (detail == detail_level::full) write_summary(json, item, page);
    json.end_object();
  }
  return json.end_array().take();
}

template <class Page>
http_response names_response(const request& r, const Page& page) {
  const detail_level detail = detail_of_names(r);
  auto response = detail == detail_level::none ? empty_response() : json_response(200, names_json(page, detail));
  if (page.items.empty()) {
    if (!r.query.empty_is_ok) response = problem_response(r.http, refusal(problem_type::account_not_found));
    if (r.query.cursor) response.fields.emplace_back("Burrow-Cursor", *r.query.cursor);
  } else if (detail != detail_level::none) {
    const auto cursor = r.with.seals.seal_name(r.queue.tenant, page.items.back().name);
    response.fields.emplace_back("Burrow-Cursor", cursor);
    if (page.more) add_next_link(response, r.http, cursor);
  }
  if (is_safe(r.http.method)) return response;
  return with_durability(std::move(response));
}

/// Completes `selection` from the query, and runs it as a `Command`: the list itself, or its deletion.
template <class Command, class Page, class Selection>
step on_selected_names(const request& r, Selection selection) {
  if (r.query.prefix == "" && !is_safe(r.http.method))
    return bad_parameter("prefix", "is empty, so everything would be deleted; omit it if you mean that.");
  selection.prefix = r.query.prefix.value_or("");
  selection.after = r.query.marker.value_or("");
  if (r.query.cursor) {
    const auto last = r.with.seals.open_name(r.queue.tenant, *r.query.cursor);
    if (!last) return refusal(problem_type::invalid_cursor);
    selection.after = *last;
  }
  std::uint64_t items_max = limits::list_items_max;
  // Without items in the response, a read only has to find one, and a deletion has no limit but the request's.
  if (detail_of_names(r) == detail_level::none) items_max = is_safe(r.http.method) ? 1 : UINT32_MAX;
  selection.limit = static_cast<std::uint32_t>(std::min(r.query.limit.value_or(items_max), items_max));
  step next =
      perform<Page>(r.queue, Command{std::move(selection)}, [&r](const Page& page) { return names_response(r, page); });
  next.options.after_is_marker = r.query.marker.has_value();
  return next;
}

queue::list_queues queues_of_account(const request& r) { return {r.queue.tenant, {}, {}, 0, r.query.include_empty}; }

std::string limits_json(const read_limits& account, const queue::tenant_summary& usage, const native_options& options) {
  json_writer json;
  const auto limit = [&json](json_name name, std::uint64_t maximum, std::optional<std::uint64_t> used = {}) {
    json.begin_object(name);
    json.member("limit", null_unless(maximum > 0, maximum));
    if (used) json.member("used", *used);
    json.end_object();
  };
  json.begin_object();
  const auto& defaults = account.fallback;
  limit("requests", account.rates[0], account.used[0]);
  limit("bytes", account.rates[1], account.used[1]);
  limit("waiters", options.waiters_max);
  limit("queues", defaults.tenant_queues_max, usage.queues);
  limit("subscriptions", options.subscriptions.per_account_max, usage.subscriptions);
  limit("schedules", options.schedules_max, usage.schedules);
  limit("stored_bytes", defaults.tenant_bytes_max, usage.bytes);
  limit("max_body", defaults.body_bytes_max);
  limit("json_request", limits::http_json_bytes_max);
  limit("raw_request", defaults.body_bytes_max + limits::http_raw_overhead_bytes);
  limit("header", limits::http_head_bytes_max);
  limit("target", limits::http_target_bytes_max);
  limit("batch", limits::batch_entries_max);
  return json.end_object().take();
}

} // namespace

step list_accounts(request& r) {
  return on_selected_names<queue::list_tenants, queue::tenants_answer>(r, queue::list_tenants{});
}

step purge_accounts(request& r) {
  return on_selected_names<delete_tenants, queue::tenants_answer>(r, queue::list_tenants{});
}

step list_queues(request& r) {
  return on_selected_names<queue::list_queues, queue::queues_answer>(r, queues_of_account(r));
}

step purge_queues(request& r) {
  return on_selected_names<delete_queues, queue::queues_answer>(r, queues_of_account(r));
}

step show_limits(request& r) {
  // The connection writes the account's quotas and rates into the operation.
  const auto read = make_operation(r.queue, read_limits{r.with.options.defaults, {}, {}});
  return perform<queue::tenants_answer>(read, [&r, read](const queue::tenants_answer& found) {
    const auto usage = found.items.empty() ? queue::tenant_summary{} : found.items.front();
    return uncached_json(200, limits_json(std::get<read_limits>(read->what), usage, r.with.options));
  });
}

} // namespace burrow::native
