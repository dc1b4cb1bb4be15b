#include "node/admin/doctor/oidc_doctor.hpp"

#include "actors/gateway/access/oidc/authenticator.hpp"
#include "node/admin/common/cluster_names.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr const char* issuers_check = "issuers";

finding diagnose_issuer(const oidc::authenticator& tokens, const oidc::issuer& remote) {
  const auto report = [&](severity how, std::string evidence, std::string advice) {
    return finding{how, "oidc", remote.config().name, std::move(evidence), std::move(advice)};
  };
  constexpr auto* check_provider = "check the provider, and its URL, ca and proxy in oidc.issuers";
  const auto documents = remote.documents();
  const auto failure = remote.failure();
  const auto until = tokens.tokens().usable_until(*documents);
  if (tokens.now() >= until)
    return failure.empty() ? report(severity::warn, "the provider has not responded yet", "check again in 10 seconds")
                           : report(severity::bad, "its tokens get 503: " + failure, check_provider);
  if (!failure.empty())
    return report(severity::warn, fmt::format("stored signing keys are used until {}: {}", at_text(until), failure),
                  check_provider);
  if (documents->keys.size() == 0)
    return report(severity::bad, "its tokens get 401, because it publishes no usable signing key",
                  "make the provider sign with RSA of at least 2048 bits, or with ECDSA");
  return report(severity::ok,
                fmt::format("signing keys of {}: {}", oidc::printable(documents->url), documents->keys.size()), {});
}

/// The fingerprint covers what must be equal on all nodes. Paths and proxies may differ.
std::string issuer_fingerprint(const oidc::issuer_config& config) {
  const auto text = fmt::format("{} {} {} {} {} {}", config.address(), config.audience, config.jwks_url,
                                config.max_lifetime.count(), config.client_id, config.scopes);
  return fmt::format("{} ({:08x})", config.name, hash_of(text).low >> 32U);
}

} // namespace

std::vector<finding> diagnose_oidc(const oidc::authenticator& tokens) {
  std::vector<finding> findings;
  std::set<std::string> fingerprints, unknown;
  for (const auto& key : tokens.identities().read([](const identity::table& all) { return all.credentials(); }))
    if (!key->issuer.empty() && !key->disabled) unknown.emplace(key->issuer.text());
  for (const auto& remote : tokens.tokens().issuers()) {
    findings.push_back(diagnose_issuer(tokens, *remote));
    fingerprints.insert(issuer_fingerprint(remote->config()));
    unknown.erase(remote->config().name);
  }
  findings.push_back({severity::ok, issuers_check, "oidc.issuers",
                      fingerprints.empty() ? "none" : fmt::format("{}", fmt::join(fingerprints, ", "))});
  if (const auto failure = tokens.tokens().reload_failure(); !failure.empty())
    findings.push_back({severity::warn, "oidc", "oidc.issuers", "the previous issuers are in use: " + failure,
                        "correct the file; the node cannot restart with it"});
  if (!unknown.empty())
    findings.push_back({severity::warn, "oidc", fmt::format("{}", fmt::join(unknown, ", ")),
                        "keys name this issuer, but it is not configured",
                        "add it to oidc.issuers, or delete the keys (burrow key list)"});
  return findings;
}

std::vector<finding> compare_issuers(const std::vector<node_report>& reports) {
  std::map<std::string, std::vector<std::string>> nodes_by_issuers;
  for (const auto& report : reports) {
    if (report.findings.empty()) continue;
    const auto listed = std::ranges::find(report.findings, issuers_check, &finding::check);
    const auto issuers = listed == report.findings.end() ? std::string{"none"} : listed->evidence;
    nodes_by_issuers[issuers].push_back(report.findings.front().node);
  }
  if (nodes_by_issuers.size() < 2) return {};
  std::string evidence = "the nodes trust different issuers";
  for (const auto& [issuers, nodes] : nodes_by_issuers)
    evidence += fmt::format("; {}: {}", fmt::join(nodes, ", "), issuers);
  return {finding{severity::warn, issuers_check, "cluster", evidence, "give all nodes the same auth and oidc.issuers"}};
}

} // namespace burrow
