#include "cluster/identity/table.hpp"

#include "cluster/identity/claims.hpp"

#include <algorithm>

namespace burrow::identity {
namespace {

constexpr std::string_view hex_digits = "0123456789abcdef";
constexpr unsigned page_bits = 10, key_bits = 16;
static_assert(std::size_t{1} << page_bits == pages_count);

const std::string& name_in(const tenant& x) { return x.name; }
const std::string& name_in(const credential& x) { return x.id; }

template <class Item>
const std::shared_ptr<const Item>* find_in(const std::vector<std::shared_ptr<const Item>>& all, std::string_view name) {
  const auto at =
      std::ranges::lower_bound(all, name, {}, [](const auto& one) -> std::string_view { return name_in(*one); });
  return at != all.end() && name_in(**at) == name ? &*at : nullptr;
}

/// The new items in order, each as the old pointer where nothing about it has changed.
template <class Item>
std::vector<std::shared_ptr<const Item>> renewed(const std::vector<std::shared_ptr<const Item>>& before,
                                                 std::vector<Item> after) {
  std::vector<std::shared_ptr<const Item>> out;
  out.reserve(after.size());
  for (auto& one : after) {
    const auto* const old = find_in(before, name_in(one));
    if (old != nullptr && **old == one) {
      out.push_back(*old);
      continue;
    }
    if constexpr (std::is_same_v<Item, credential>)
      if (old != nullptr) one.used = (*old)->used;
    out.push_back(std::make_shared<const Item>(std::move(one)));
  }
  // Pointers are moved about, not records.
  std::ranges::sort(out, {}, [](const auto& one) -> std::string_view { return name_in(*one); });
  return out;
}

template <class Item, class Pages, class Member>
std::vector<std::shared_ptr<const Item>> all_of(const Pages& pages, Member items) {
  std::vector<std::shared_ptr<const Item>> out;
  for (const auto& p : pages) out.insert(out.end(), (p.*items).begin(), (p.*items).end());
  std::ranges::sort(out, {}, [](const auto& one) -> std::string_view { return name_in(*one); });
  return out;
}

std::uint64_t mixed(std::uint16_t index, std::uint64_t version) {
  if (version == 0) return 0;
  char bytes[10] = {static_cast<char>(index), static_cast<char>(index >> 8)};
  for (int i = 0; i < 8; ++i) bytes[2 + i] = static_cast<char>(version >> (8 * i));
  return hash_of({bytes, sizeof bytes}).low;
}

std::string condition_prefix(std::string_view issuer, std::string_view fact) {
  return std::string{issuer}.append("\n").append(fact).append("\n");
}

std::string condition_entry(const credential& key) {
  return condition_prefix(key.issuer.text(), fact_of(key.claims.front())) + key.id;
}

} // namespace

std::uint16_t page_of(std::string_view name_or_id) {
  return static_cast<std::uint16_t>(hash_of(name_or_id).low >> (64 - page_bits));
}

std::string page_key(std::uint16_t page) {
  std::string out(pages_prefix);
  const unsigned shown = static_cast<unsigned>(page) << (key_bits - page_bits);
  for (int shift = 12; shift >= 0; shift -= 4) out += hex_digits[(shown >> shift) & 15U];
  return out;
}

std::optional<std::uint16_t> page_in_key(std::string_view key) {
  if (!key.starts_with(pages_prefix) || key.size() != pages_prefix.size() + 4) return std::nullopt;
  unsigned shown = 0;
  for (const char c : key.substr(pages_prefix.size())) {
    const auto digit = hex_digits.find(c);
    if (digit == std::string_view::npos) return std::nullopt;
    shown = shown << 4 | static_cast<unsigned>(digit);
  }
  const auto page = static_cast<std::uint16_t>(shown >> (key_bits - page_bits));
  return page_key(page) == key ? std::optional(page) : std::nullopt;
}

std::vector<std::string> page_groups() {
  std::vector<std::string> out;
  for (const char digit : hex_digits) out.push_back(std::string(pages_prefix) + digit);
  return out;
}

tenant* page::find_tenant(std::string_view name) {
  const auto at = std::ranges::find(tenants, name, &tenant::name);
  return at == tenants.end() ? nullptr : &*at;
}

credential* page::find_credential(std::string_view id) {
  const auto at = std::ranges::find(credentials, id, &credential::id);
  return at == credentials.end() ? nullptr : &*at;
}

bool table::apply(std::uint16_t index, page with) {
  auto& here = pages_[index];
  if (with.version <= here.version) return false;
  about_.number += with.version - here.version;
  about_.mix += mixed(index, with.version) - mixed(index, here.version);
  here.version = with.version;
  for (auto& one : with.credentials) one.made_by = shared(one.made_by);
  for (const auto& key : here.credentials)
    if (!key->claims.empty()) by_condition_.erase(condition_entry(*key));
  here.credentials = renewed(here.credentials, std::move(with.credentials));
  for (const auto& key : here.credentials)
    if (!key->claims.empty()) by_condition_.emplace(condition_entry(*key), key);
  for (const auto& gone : here.tenants) {
    by_number_.erase(gone->number);
    if (gone->deleted) --deleted_;
  }
  here.tenants = renewed(here.tenants, std::move(with.tenants));
  for (const auto& one : here.tenants) {
    by_number_.insert_or_assign(one->number, one);
    if (one->deleted) ++deleted_;
  }
  return true;
}

shared_text table::shared(const shared_text& text) {
  const auto known = std::ranges::find(last_texts_, text);
  if (known != last_texts_.end()) return *known;
  return last_texts_[next_text_++ % last_texts_.size()] = text;
}

page table::page_at(std::uint16_t index) const {
  const auto& here = pages_[index];
  page out;
  out.version = here.version;
  for (const auto& one : here.tenants) out.tenants.push_back(*one);
  for (const auto& one : here.credentials) out.credentials.push_back(*one);
  return out;
}

table::credential_ptr table::find(std::string_view id) const {
  const auto* const found = find_in(pages_[page_of(id)].credentials, id);
  return found == nullptr ? nullptr : *found;
}

table::tenant_ptr table::tenant_of(std::uint64_t number) const {
  const auto found = by_number_.find(number);
  return found == by_number_.end() ? nullptr : found->second;
}

table::tenant_ptr table::named(std::string_view name) const {
  const auto* const found = find_in(pages_[page_of(name)].tenants, name);
  return found == nullptr ? nullptr : *found;
}

std::vector<table::credential_ptr> table::with_first_fact(std::string_view issuer, std::string_view fact) const {
  const auto prefix = condition_prefix(issuer, fact);
  std::vector<credential_ptr> keys;
  for (auto at = by_condition_.lower_bound(prefix); at != by_condition_.end() && at->first.starts_with(prefix); ++at)
    keys.push_back(at->second);
  return keys;
}

bool table::has_keys(std::uint64_t tenant_number) const {
  return std::ranges::any_of(pages_, [&](const held& one) {
    return std::ranges::any_of(one.credentials, [&](const auto& key) { return key->tenant == tenant_number; });
  });
}

std::vector<table::tenant_ptr> table::tenants() const { return all_of<tenant>(pages_, &held::tenants); }
std::vector<table::credential_ptr> table::credentials() const { return all_of<credential>(pages_, &held::credentials); }

void freshness::heard(const digest& theirs, const digest& own, duration now) {
  heard_ = std::max(heard_, now);
  newest_ = std::max(newest_, theirs.number);
  // Of two tables with one number each lacks something; and who has the lower one may have what we lack, but then
  // learns of ours and tells it.
  const bool lacking = newest_ > own.number || (theirs.number == own.number && theirs.mix != own.mix);
  if (!lacking)
    behind_since_.reset();
  else if (!behind_since_)
    behind_since_ = now;
}

void freshness::caught_up(const digest& own) {
  if (own.number >= newest_) behind_since_.reset();
}

bool freshness::is_good(bool leads, duration now) const {
  if (alone_ || leads) return true;
  return now - heard_ < stale_after_ && !(behind_since_ && now - *behind_since_ >= behind_max);
}

} // namespace burrow::identity
