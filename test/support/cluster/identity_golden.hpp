// The records of identity that test/golden/format-1-identity holds, and what its sealed secret is opened with.
#pragma once

#include "cluster/identity/table.hpp"

#include <string>
#include <vector>

namespace burrow::test {

inline constexpr const char* golden_secret = "the-secret-of-the-golden-directory-0123";
inline const std::string golden_secret_key(32, 'g');

inline std::string bytes_of_digits(std::string_view digits) {
  std::string out;
  for (std::size_t i = 0; i + 1 < digits.size(); i += 2)
    out += static_cast<char>(std::stoi(std::string(digits.substr(i, 2)), nullptr, 16));
  return out;
}

inline std::vector<identity::tenant> golden_tenants() {
  std::vector<identity::tenant> out(3);
  for (std::size_t i = 0; i < out.size(); ++i) {
    out[i].name = "tenant-" + std::to_string(i);
    out[i].number = identity::tenant_number_min + i;
    out[i].created = {1'700'000'000'000};
  }
  out[1].suspended = true;
  out[1].stored_bytes = 50'000'000'000;
  out[1].queues = 7;
  out[1].label = "Läden";
  out[2].deleted = out[2].begins_anew = true;
  return out;
}

/// One of each role; the first has all that a key can have.
inline std::vector<identity::credential> golden_credentials() {
  std::vector<identity::credential> out;
  for (const auto r : {identity::role::owner, identity::role::reader, identity::role::producer,
                       identity::role::consumer, identity::role::operator_, identity::role::monitor}) {
    auto& one = out.emplace_back();
    one.id = "BKGOLDEN234567ABCDE" + std::string(1, static_cast<char>('A' + out.size()));
    one.role = r;
    one.tenant = is_of_service(r) ? 0 : identity::tenant_number_min + 1;
    one.secret.fill(static_cast<unsigned char>(out.size()));
    one.created = {1'700'000'000'000};
  }
  auto& all = out.front();
  all.queues = {"orders*", "bills"};
  all.label = "till-7";
  all.made_by = "anna (BKGOLDEN234567ABCDEZ) at 127.0.0.1";
  all.expires = {1'800'000'000'000};
  all.disabled = all.restored = true;
  all.sealed =
      bytes_of_digits("00474747474747474747474747e6a0c66cc0e9d12a00ba18cee4913ab469d8387fe6835f04ca80fbcd80bbf5ce"
                      "421453351bec4ebb8f687f4391e2684b4eab9f40038bff");
  return out;
}

} // namespace burrow::test
