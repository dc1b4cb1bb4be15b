#include "node/admin/backup/account_numbers.hpp"

#include "cluster/codec/identity_codec.hpp"
#include "cluster/queue/records/records.hpp"

#include <algorithm>

namespace burrow {

result<std::vector<std::uint64_t>> read_account_numbers(backup::target& from, const backup::manifest& contents,
                                                        const tenant_id& account) {
  const auto* const metadata = contents.find({0});
  if (metadata == nullptr) return error{errc::corrupt, "the backup lacks shard 0"};
  const auto index = identity::page_of(account);
  const auto wanted = queue::key::registry(identity::page_key(index));
  std::string stored;
  backup::shard_visitor visitor;
  visitor.pair = [&](std::string_view key, std::string_view value) {
    if (key == wanted) stored = value;
    return false;
  };
  visitor.object_read = [](std::uint64_t) { return result<void>{}; };
  if (const auto done = backup::read_shard(from, contents, *metadata, visitor); !done) return done.error();
  std::vector<std::uint64_t> numbers;
  if (stored.empty()) return numbers;
  auto page = codec::decode_identity_page(index, stored);
  if (!page) return error{errc::corrupt, "this version cannot read the backup's tenants"};
  if (const auto* const tenant = page->find_tenant(account)) {
    numbers = tenant->aliases;
    numbers.push_back(tenant->number);
  }
  return numbers;
}

result<void> add_account_aliases(identity_changes table, const tenant_id& account,
                                 const std::vector<std::uint64_t>& numbers) {
  const auto changed = table.change(account, [&](identity::page& page) -> result<void> {
    auto* const tenant = page.find_tenant(account);
    if (tenant == nullptr || tenant->deleted) return error{errc::account_not_found, "the account has no tenant"};
    for (const auto number : numbers)
      if (number != tenant->number && std::ranges::count(tenant->aliases, number) == 0)
        tenant->aliases.push_back(number);
    // An export lists the tenant's own number too, and must still apply.
    if (tenant->aliases.size() >= identity::tenant_aliases_max)
      return error{errc::too_large, "the tenant has too many aliases"};
    return {};
  });
  return changed ? result<void>{} : changed.error();
}

} // namespace burrow
