#include "cluster/identity/access.hpp"

#include <doctest/doctest.h>

#include <map>

namespace burrow::identity {
namespace {

constexpr std::uint64_t shop_number = 100'000'000'001, bank_number = 100'000'000'002;
constexpr instant noon{1'000'000};

secret_hash hash_like(unsigned char c) {
  secret_hash out;
  out.fill(c);
  return out;
}

credential key_of(std::string id, std::uint64_t tenant, role r, std::vector<std::string> queues = {}) {
  credential out;
  out.id = std::move(id);
  out.tenant = tenant;
  out.role = r;
  out.queues = std::move(queues);
  out.secret = hash_like(7);
  return out;
}

/// Puts records where they belong, as changes of shard 0 do.
struct identity_world {
  table all;
  std::map<std::uint16_t, page> pages;

  void put(const tenant& x) {
    auto& p = pages[page_of(x.name)];
    if (auto* const old = p.find_tenant(x.name))
      *old = x;
    else
      p.tenants.push_back(x);
    ++p.version;
    CHECK(all.apply(page_of(x.name), p));
  }
  void put(const credential& x) {
    auto& p = pages[page_of(x.id)];
    if (auto* const old = p.find_credential(x.id))
      *old = x;
    else
      p.credentials.push_back(x);
    ++p.version;
    CHECK(all.apply(page_of(x.id), p));
  }
  identity_world() {
    put(tenant{"shop", shop_number, false, 0, 0, {}, {}});
    put(tenant{"bank", bank_number, false, 0, 0, {}, {}});
  }
  refusal ask(const credential& who, const demand& what) {
    const auto found = identify(all, who.id, who.secret, noon);
    if (found.why != refusal::none) return found.why;
    return allows(all, *found.who, what);
  }
};

TEST_CASE("a credential opens its own account and no other") {
  identity_world w;
  const auto owner = key_of("BKOWNER0000000000000", shop_number, role::owner);
  w.put(owner);
  CHECK(w.ask(owner, {right::insert, "shop", "orders"}) == refusal::none);
  CHECK(w.ask(owner, {right::manage, "shop", "", true}) == refusal::none);
  // What exists, what does not, and the service itself are refused alike.
  for (const char* account : {"bank", "nobody", "Shop"})
    CHECK(w.ask(owner, {right::read, account, "orders"}) == refusal::forbidden);
  CHECK(w.ask(owner, {right::operate, "", ""}) == refusal::forbidden);
  CHECK(w.ask(owner, {right::entrust, "", ""}) == refusal::forbidden);
}

TEST_CASE("an operator may everything in every account, a monitor looks at none") {
  identity_world w;
  const auto boss = key_of("BKBOSS00000000000000", 0, role::operator_);
  const auto eye = key_of("BKEYE000000000000000", 0, role::monitor);
  w.put(boss);
  w.put(eye);
  CHECK(w.ask(boss, {right::take, "bank", "orders"}) == refusal::none);
  CHECK(w.ask(boss, {right::take, "no-tenant", "orders"}) == refusal::none);
  CHECK(w.ask(eye, {right::watch, "", ""}) == refusal::none);
  CHECK(w.ask(eye, {right::read, "bank", "orders"}) == refusal::forbidden);
}

TEST_CASE("a pattern bounds queues, and what concerns all of them") {
  identity_world w;
  const auto key = key_of("BKSOME00000000000000", shop_number, role::owner, {"orders*"});
  w.put(key);
  CHECK(w.ask(key, {right::take, "shop", "orders-eu"}) == refusal::none);
  CHECK(w.ask(key, {right::take, "shop", "bills"}) == refusal::forbidden);
  CHECK(w.ask(key, {right::read, "shop", ""}) == refusal::none); // a list shows what matches
  CHECK(w.ask(key, {right::manage, "shop", "", true}) == refusal::forbidden);
  // A request that names no account is for the key's own.
  CHECK(w.ask(key, {right::read, "", "orders"}) == refusal::none);
  CHECK(w.ask(key, {right::read, "", "unmatched"}) == refusal::forbidden);
  CHECK(w.ask(key, {right::manage, "", "", true}) == refusal::forbidden);
}

TEST_CASE("who does not know the secret is told nothing else") {
  identity_world w;
  auto key = key_of("BKSOME00000000000000", shop_number, role::owner);
  key.disabled = true;
  w.put(key);
  auto guess = key;
  guess.secret = hash_like(8);
  CHECK(w.ask(guess, {}) == refusal::unknown);
  guess.secret = {};
  CHECK(w.ask(guess, {}) == refusal::unknown);
  guess.id = "BKNOBODY000000000000";
  CHECK(w.ask(guess, {}) == refusal::unknown);
  CHECK(w.ask(key, {}) == refusal::disabled);
  key.disabled = false;
  key.expires = noon;
  w.put(key);
  CHECK(w.ask(key, {}) == refusal::expired);
  key.expires = noon + duration{1};
  w.put(key);
  CHECK(w.ask(key, {}) == refusal::none);
}

TEST_CASE("a suspended tenant keeps out all but operators; one that is gone takes its keys with it") {
  identity_world w;
  const auto key = key_of("BKSOME00000000000000", shop_number, role::owner);
  const auto boss = key_of("BKBOSS00000000000000", 0, role::operator_);
  w.put(key);
  w.put(boss);
  w.put(tenant{"shop", shop_number, true, 0, 0, {}, {}});
  CHECK(w.ask(key, {right::read, "shop", ""}) == refusal::suspended);
  CHECK(w.ask(boss, {right::read, "shop", ""}) == refusal::none);
  // The name again, by somebody else: under another number.
  w.put(tenant{"shop", shop_number + 7, false, 0, 0, {}, {}});
  CHECK(w.ask(key, {right::read, "shop", ""}) == refusal::unknown);
}

TEST_CASE("the keys of a tenant that is being removed are nobody's, and nobody puts anything there") {
  identity_world w;
  const auto key = key_of("BKSOME00000000000000", shop_number, role::owner);
  const auto boss = key_of("BKBOSS00000000000000", 0, role::operator_);
  w.put(key);
  w.put(boss);
  tenant shop{"shop", shop_number, false, 0, 0, {}, {}};
  shop.deleted = true;
  w.put(shop);
  CHECK(w.all.deleted() == 1);
  CHECK(w.ask(key, {right::read, "shop", ""}) == refusal::unknown);
  CHECK(w.ask(boss, {right::read, "shop", "orders"}) == refusal::none);
  for (const char* account : {"shop", "no-tenant"})
    CHECK(w.ask(boss, {right::insert, account, "orders"}) == refusal::ownerless);
  CHECK(w.ask(boss, {right::insert, "bank", "orders"}) == refusal::none);
}

TEST_CASE("a key that came with a backup is off, and says so to whoever has it") {
  identity_world w;
  auto key = key_of("BKSOME00000000000000", shop_number, role::owner);
  key.restored = true;
  w.put(key);
  CHECK(w.ask(key, {}) == refusal::restored);
  w.all.find(key.id)->used.note(noon);
  key.restored = false;
  w.put(key);
  CHECK(w.ask(key, {}) == refusal::none);
  CHECK(w.all.find(key.id)->used.at_s() == noon.ms / 1000); // a change does not forget it
}

TEST_CASE("pages that come late or twice have no effect, and what stays the same keeps its pointer") {
  table all;
  page one;
  const auto key = key_of("BKSOME00000000000000", shop_number, role::owner);
  const auto at = page_of(key.id);
  one.version = 2;
  one.credentials = {key};
  CHECK(all.apply(at, one));
  const auto held = all.find(key.id);
  REQUIRE(held);
  CHECK(all.about().number == 2);
  auto old = one;
  old.version = 1;
  old.credentials.clear();
  CHECK_FALSE(all.apply(at, old));
  CHECK_FALSE(all.apply(at, one));
  one.version = 3;
  CHECK(all.apply(at, one));
  CHECK(all.find(key.id) == held);
  one.version = 4;
  one.credentials[0].disabled = true;
  CHECK(all.apply(at, one));
  CHECK(all.find(key.id) != held);
  one.version = 5;
  one.credentials.clear();
  CHECK(all.apply(at, one));
  CHECK_FALSE(all.find(key.id));
  CHECK(all.about().number == 5);
}

TEST_CASE("tables that came to one number by different changes are told apart") {
  table a, b;
  page p;
  p.version = 1;
  CHECK(a.apply(1, p));
  CHECK(b.apply(2, p));
  CHECK(a.about().number == b.about().number);
  CHECK(a.about() != b.about());
  CHECK(a.apply(2, p));
  CHECK(b.apply(1, p));
  CHECK(a.about() == b.about());
}

TEST_CASE("keys of pages are found by their first digit, and read back") {
  std::map<char, int> groups;
  for (std::uint16_t i = 0; i < pages_count; ++i) {
    const auto key = page_key(i);
    CHECK(page_in_key(key) == i);
    ++groups[key[pages_prefix.size()]];
  }
  CHECK(groups.size() == 16);
  for (const char* bad : {"identity/page/", "identity/page/0001", "identity/page/00g0", "seal/0000000001"})
    CHECK_FALSE(page_in_key(bad));
  // Fixed for ever: a record is looked for where it was put.
  CHECK(page_of("shop") == 25);
  CHECK(page_of("BKSOME00000000000000") == 364);
}

TEST_CASE("a node that is cut off refuses after a while, and one that lacks a change sooner") {
  freshness f(false, duration{30'000});
  const digest old{5, 50}, fresh{6, 60};
  f.start(duration{1'000});
  CHECK(f.is_good(false, duration{30'999}));
  CHECK_FALSE(f.is_good(false, duration{31'000}));
  CHECK(f.is_good(true, duration{99'000})); // shard 0 leads here: nothing changes elsewhere
  f.heard(old, old, duration{40'000});
  CHECK(f.is_good(false, duration{69'999}));
  f.heard(fresh, old, duration{50'000});
  f.heard(old, old, duration{54'000}); // others lack it, too
  CHECK(f.is_good(false, duration{54'999}));
  CHECK_FALSE(f.is_good(false, duration{55'000}));
  f.caught_up(fresh);
  CHECK(f.is_good(false, duration{55'000}));
  f.heard({6, 61}, fresh, duration{60'000}); // the same number, and something else
  CHECK_FALSE(f.is_good(false, duration{65'000}));
  CHECK(freshness(true, duration{1}).is_good(false, duration{99'000}));
}

TEST_CASE("a certificate stands for the key that has its whole subject, and for no secret") {
  identity_world w;
  auto key = key_of("BKCERTIFIED000000000", shop_number, role::consumer);
  key.certificate = "CN=till-7,O=Shop";
  key.secret = {};
  w.put(key);
  w.put(key_of("BKSECRET000000000000", shop_number, role::owner));
  const auto why = [&](std::string_view id, std::string_view subject) {
    return identify_certificate(w.all, id, subject, noon).why;
  };
  CHECK(why(key.id, "CN=till-7,O=Shop") == refusal::none);
  for (const auto* other : {"CN=till-7", "CN=till-7,O=Shop,C=DE", "cn=till-7,O=Shop", ""})
    CHECK(why(key.id, other) == refusal::certificate);
  CHECK(why("BKNOBODY000000000000", "CN=till-7,O=Shop") == refusal::certificate);
  CHECK(why("BKSECRET000000000000", "") == refusal::certificate);
  CHECK(identify(w.all, key.id, {}, noon).why == refusal::unknown);
  key.disabled = true;
  w.put(key);
  CHECK(why(key.id, "CN=till-7,O=Shop") == refusal::disabled);
}

} // namespace
} // namespace burrow::identity
