#include "actors/transport/tls/system_cas.hpp"

#include <unistd.h>

#include <array>

namespace burrow {
namespace {

const char* find_ca_bundle() {
  constexpr std::array locations{
      "/etc/ssl/certs/ca-certificates.crt",                // Debian, Ubuntu
      "/etc/pki/tls/certs/ca-bundle.crt",                  // Red Hat
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // Red Hat, without the link above
      "/etc/ssl/ca-bundle.pem",                            // SUSE
  };
  for (const char* const path : locations)
    if (::access(path, R_OK) == 0) return path;
  return locations.front();
}

} // namespace

const char* system_ca_bundle() {
  static const char* const path = find_ca_bundle();
  return path;
}

} // namespace burrow
