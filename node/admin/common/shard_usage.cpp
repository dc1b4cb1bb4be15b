#include "node/admin/common/shard_usage.hpp"

#include "node/admin/common/shard_client.hpp"

namespace burrow {
namespace {

/// Sends a query about tenants to every shard. False if one of them failed.
bool ask_shards(const shard_client& shards, const queue::query& query,
                const std::function<void(const queue::tenants_answer&)>& take) {
  std::vector<shard_read> queries;
  for (std::uint16_t shard = 0; shard <= shards.routing().shards; ++shard) queries.push_back({{shard}, query});
  return shards.read(queries, [&](std::size_t, answer_effect& page) {
    if (const auto* const tenants = std::get_if<queue::tenants_answer>(&*page.outcome)) take(*tenants);
  });
}

void add(usage_page& to, const queue::tenant_summary& t) { to.accounts[t.name] += {t.queues, t.messages, t.bytes}; }

} // namespace

usage_page ask_usage(const shard_client& shards, const std::string& after, std::uint32_t limit, bool include_empty) {
  queue::list_tenants all;
  all.include_empty = include_empty;
  all.after = after;
  all.limit = limit;
  usage_page out;
  std::optional<std::string> end; // beyond it a shard may have more that it has not told
  out.exact = ask_shards(shards, {{}, all}, [&](const queue::tenants_answer& a) {
    for (const auto& t : a.items) add(out, t);
    if (a.more && !a.items.empty() && (!end || a.items.back().name < *end)) end = a.items.back().name;
  });
  if (end) out.accounts.erase(out.accounts.upper_bound(*end), out.accounts.end());
  if (out.accounts.size() > limit) {
    out.accounts.erase(std::next(out.accounts.begin(), limit), out.accounts.end());
    end = out.accounts.rbegin()->first;
  }
  out.next = end.value_or("");
  return out;
}

usage_page ask_usage_of(const shard_client& shards, const std::string& account) {
  usage_page out;
  out.exact = ask_shards(shards, {{account, {}}, queue::tenant_total{account}}, [&](const queue::tenants_answer& a) {
    for (const auto& t : a.items) add(out, t);
  });
  return out;
}

std::optional<std::vector<shard_id>> ask_shards_of(const shard_client& shards, const queue_ref& name) {
  auto partitions = shards.partitions_of(name);
  if (!partitions) return std::nullopt;
  return std::move(partitions->shards);
}

} // namespace burrow
