// The table itself, and how a row is named, written and described.
#include "node/base/settings.hpp"

#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

using own = settings;
constexpr std::uint64_t mib = limits::mib, gib = limits::gib;

const setting_row setting_rows[] = {
    {"node", unit::text, &own::node, 0, 0, true, "The name of this node, for people: logs, banner, status."},
    {"zone", unit::text, &own::zone, 0, 0, true,
     "The failure domain this node stands in; answers name it in Burrow-Zone."},
    {"data", unit::text, &own::data, 0, 0, true,
     "The directory that holds everything; one node has it open at a time."},
    {"http", unit::text, &own::http, 0, 0, true,
     "Addresses of the native API, HOST:PORT or https://HOST:PORT, separated by commas; port 0 is any."},
    {"admin", unit::text, &own::admin, 0, 0, true,
     "Addresses of administration and metrics, which serve the native API too."},
    {"sqs", unit::text, &own::sqs, 0, 0, true,
     "Addresses of the SQS API, such as 127.0.0.1:9324, which switch it on; other addresses serve it then, too."},
    {"auth", unit::text, &own::auth, 0, 0, true,
     "none: accounts are name spaces, whoever reaches a port owns all of them; keys: each request brings a key (burrow "
     "key)."},
    {"insecure_http", unit::flag, &own::insecure_http, 0, 0, true,
     "Allows addresses off loopback without auth = keys or without https://: whoever reaches one owns all accounts, or "
     "whoever listens on the way has keys and messages."},
    {"cluster", unit::text, &own::cluster, 0, 0, true,
     "HOST:PORT of the control transport, the peer transport is on the port after it; opened only if this, join or "
     "bootstrap_expect is set (then 127.0.0.1:7700)."},
    {"join", unit::text, &own::join, 0, 0, true,
     "Cluster addresses of nodes, separated by commas: enter their cluster, asking until one lets this node in."},
    {"bootstrap_expect", unit::count, &own::bootstrap_expect, 0, 9, true,
     "So many empty nodes, all named in join, form a new cluster together; 0 is not at all."},
    {"insecure_cluster", unit::flag, &own::insecure_cluster, 0, 0, true,
     "Allows a cluster port off loopback without certificates: a stranger can then take a node's memory and speak as a "
     "peer."},
    {"cluster_certificate", unit::text, &own::cluster_certificate, 0, 0, true,
     "This node's certificate (PEM), see burrow cert; with key and CA both transports demand one of the same CA."},
    {"cluster_key", unit::text, &own::cluster_key, 0, 0, true, "The file with the key of cluster_certificate."},
    {"cluster_ca", unit::text, &own::cluster_ca, 0, 0, true, "The CA that the nodes of this cluster share."},
    {"secret_key_file", unit::text, &own::secret_key_file, 0, 0, true,
     "The file that seals the secrets of tenants' keys (burrow cert ca makes it), the same on each node; without it "
     "whoever has a disk or a backup has them."},
    {"accept_loss", unit::text, &own::accept_loss, 0, 0, true,
     "A reason, for the audit log: start although the store lost synced writes, and serve the shards that are whole."},
    {"drain", unit::seconds, &own::drain, 0, 600, true,
     "How long busy connections may take to finish when the node stops."},
    {"shards", unit::count, &own::shards, 1, 1024, true,
     "Shards of a new cluster, fixed when it is formed; on an existing directory it is only compared."},

    {"tls.certificate", unit::text, &own::tls_certificate, 0, 0, true,
     "The certificate (PEM) of addresses that begin with https://, with those between it and its CA."},
    {"tls.key", unit::text, &own::tls_key, 0, 0, true,
     "The file with its key. Both are read anew when they change; a pair that is wrong is not used."},
    {"tls.client_ca", unit::text, &own::tls_client_ca, 0, 0, true,
     "The CA (PEM) of client certificates, each of which stands for a key (burrow key create --certificate); never the "
     "CA of the nodes."},
    {"tls.ciphers", unit::text, &own::tls_ciphers, 0, 0, true,
     "TLS 1.2 cipher suites of https:// addresses, as an OpenSSL cipher list. By default the system's suites are "
     "allowed, and those with forward secrecy and AEAD are preferred. ECDHE+AESGCM:ECDHE+CHACHA20 forbids the rest."},
    {"auth.stale", unit::seconds, &own::auth_stale, 5, 3600, true,
     "A node that has heard no other for so long refuses all keys, since it cannot know which ones were revoked."},
    {"sqs.account", unit::text, &own::sqs_account, 0, 0, true,
     "The account whose queues SQS clients see with auth = none, whatever they sign with."},
    {"sqs.region", unit::text, &own::sqs_region, 0, 0, true, "The region in the ARNs of queues."},
    {"sqs.url", unit::text, &own::sqs_url, 0, 0, true,
     "What the URLs of queues begin with, such as https://sqs.example.com, where clients come through a proxy."},
    {"http.threads", unit::count, &own::http_threads, 1, 64, true, "Threads that read and write HTTP."},
    {"http.connections", unit::count, &own::http_connections, 1, 1'000'000, true,
     "Connections open at one time; fewer if the open files of the process do not leave enough for the store."},
    {"http.idle", unit::seconds, &own::http_idle, 1, 86'400, true,
     "How long a connection without a request stays open; longer than the clients' own pools keep theirs."},
    {"http.metrics", unit::flag, &own::http_metrics, 0, 0, true,
     "Serves /metrics on the public listeners too; it shows the traffic of all tenants."},
    {"http.names", unit::text, &own::http_names, 0, 0, true,
     "Names by which a proxy or clients on this machine call it, separated by commas; a loopback address serves no "
     "others, so that no web page reaches it under a name of its own."},
    {"proxy.trusted", unit::text, &own::proxy_trusted, 0, 0, true,
     "Comma-separated addresses or networks (10.0.0.0/8) of proxies. Their X-Forwarded-For gives the client's address "
     "for logs, and their X-Forwarded-Proto, -Host, -Port and -Prefix give the URL for links and cookies. It grants no "
     "permissions."},
    {"http.dashboard", unit::flag, &own::http_dashboard, 0, 0, true,
     "Serves the dashboard on the public listeners, too, where a tenant signs in with a key and sees its account "
     "alone; needs auth = keys."},
    {"dashboard.name", unit::text, &own::dashboard_name, 0, 0, true,
     "What the dashboard calls this service; Burrow if it is empty."},
    {"dashboard.accent", unit::text, &own::dashboard_accent, 0, 0, true,
     "The colour of its links and buttons, such as 0b6e4f: dark enough to be read on white (a contrast of 4.5). The "
     "dark scheme has a lighter one made of it."},
    {"dashboard.logo", unit::text, &own::dashboard_logo, 0, 0, true,
     "An SVG file of at most 32 KiB, shown as an image in the place of Burrow's."},
    {"dashboard.links", unit::text, &own::dashboard_links, 0, 0, true,
     "More links beside its pages, separated by commas: Runbooks=https://wiki.example.org/queues."},
    {"dashboard.bodies", unit::flag, &own::dashboard_bodies, 0, 0, true,
     "false: operators see no bodies of messages, neither on its pages nor by the API; an account's own keys do. Needs "
     "auth = keys."},
    {"compat.content_length_on_204", unit::flag, &own::content_length_on_204, 0, 0, true,
     "Adds Content-Length: 0 to a 204, against the letter of HTTP, for one client of 2011 that fails without."},
    {"compat.unknown_parameters", unit::flag, &own::unknown_parameters, 0, 0, true,
     "Ignores unknown query parameters on whatever changes something, as in 2011: DELETE with ?limt=1 removes all."},
    {"actors.threads", unit::count, &own::actor_threads, 1, 256, true, "Threads that run queue and replica actors."},
    {"actors.passivate", unit::seconds, &own::passivate, 1, 86'400, true,
     "A queue actor without work for so long ends; the next request starts it anew."},

    {"limits.default_ttl", unit::seconds, &own::default_ttl, 0, limits::ttl_s_max, true,
     "The ttl of a message inserted without one; 0 is never. The service of 2011 shipped 600."},
    {"limits.default_hide", unit::seconds, &own::default_hide, 0, limits::hide_s_max, true,
     "How long a message inserted without a hide stays hidden; 0 is not at all."},
    {"limits.max_body", unit::bytes, &own::max_body, 1, limits::body_bytes_max, true,
     "The largest body of one message where the queue's settings say nothing."},
    {"limits.max_claimed", unit::count, &own::max_claimed, 0, 1'000'000'000, true,
     "Messages of one queue that claims may hold at one time; 0 is no bound."},
    {"limits.stored_bytes", unit::bytes, &own::stored_bytes, 0, 1'000'000 * gib, true,
     "Bytes that one account may store; over it inserts are 429 quota-exceeded. 0 is no bound."},
    {"limits.queues", unit::count, &own::queues, 0, 1'000'000'000, true,
     "Queues that one account may have; a new one over it is 429 quota-exceeded. 0 is no bound."},
    {"limits.requests", unit::count, &own::requests, 0, 1'000'000'000, true,
     "Requests a second of one account, over all nodes; over it 429 rate-limited. 0 is no bound. With auth = none it "
     "counts only if it is set."},
    {"limits.bytes", unit::bytes, &own::bytes, 0, 1024 * gib, true,
     "Bytes a second of one account, requests and answers together, over all nodes; otherwise as limits.requests."},
    {"limits.idempotency_keys", unit::count, &own::idempotency_keys, 1, 1'000'000'000, true,
     "Idempotency keys that one queue remembers; over it a request with a new one is 429 dedupe-full."},
    {"limits.producers", unit::count, &own::producers, 1, 1'000'000'000, true,
     "Producers that one queue remembers; over it a message of a new one is 429 dedupe-full."},
    {"limits.waiters", unit::count, &own::waiters, 1, 100'000, true,
     "Requests of one account that may be held by wait; over it 429 too-many-waiters."},
    {"limits.inflight", unit::count, &own::inflight, 1, 100'000, true,
     "Requests of one account that may be at work at one time; over it 503 overloaded, for that account alone."},

    {"store.block_cache", unit::bytes, &own::block_cache, mib, 1024 * gib, true,
     "Memory for blocks read from disk; more of it serves deep backlogs faster."},
    {"store.write_buffer", unit::bytes, &own::write_buffer, 8 * mib, 64 * gib, true,
     "Memory for what was written lately; more of it means fewer and larger files."},
    {"store.wal", unit::bytes, &own::wal, 8 * mib, 64 * gib, true,
     "Bound of the write-ahead log, and so of what a restart has to replay."},
    {"disk.low", unit::bytes, &own::disk_low, mib, gib * 1024 * 1024, true,
     "Below so much free space inserts are 503 no-space; takes and deletes go on."},
    {"disk.low_per_cent", unit::per_cent, &own::disk_low_per_cent, 0, 90, true,
     "The same as a share of the disk; the larger of the two counts."},
    {"disk.stop", unit::bytes, &own::disk_stop, mib, 1024 * gib, true,
     "Below so much free space nothing is written any more."},
    {"backup.rate", unit::bytes, &own::backup_rate, 0, 1024 * gib, true,
     "Bytes a second that a backup reads and writes, so that nobody waits for it; 0 is no bound."},
    {"log.level", unit::text, &own::log_level, 0, 0, true, "What is logged: debug, info, warn or error."},
    {"log.access", unit::flag, &own::log_access, 0, 0, true,
     "Logs a line for each request: client, method, path, status, seconds, bytes, request id; never a query or a "
     "body."},
};

} // namespace

std::span<const setting_row> settings_table() { return setting_rows; }

std::string flag_of(const setting_row& row) {
  std::string text = "--";
  for (const char c : row.key) text += c == '.' || c == '_' ? '-' : c;
  return text;
}

std::string variable_of(const setting_row& row) {
  std::string text = "BURROW_";
  for (const char c : row.key) {
    if (c == '.')
      text += '_';
    else
      text += c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return text;
}

std::string value_of(const setting_row& row, const settings& from) {
  if (const auto* text = std::get_if<std::string settings::*>(&row.target)) return from.*(*text);
  if (const auto* flag = std::get_if<bool settings::*>(&row.target)) return from.*(*flag) ? "true" : "false";
  const std::uint64_t number = from.*std::get<std::uint64_t settings::*>(row.target);
  return row.measure == unit::bytes ? exact_size(number) : std::to_string(number);
}

std::string settings_text(const settings& from) {
  std::string out;
  const settings shipped;
  for (const auto& row : settings_table()) {
    const auto value = value_of(row, from);
    const bool here_only = row.key == "data" || row.key == "accept_loss";
    if (!here_only && value != value_of(row, shipped)) out += fmt::format("{} = \"{}\"\n", row.key, value);
  }
  return out;
}

std::string range_of(const setting_row& row) {
  switch (row.measure) {
  case unit::text: return "";
  case unit::flag: return "true, false";
  case unit::bytes: return fmt::format("{} to {}", exact_size(row.low), exact_size(row.high));
  case unit::seconds: return fmt::format("{} to {} s", row.low, row.high);
  case unit::per_cent: return fmt::format("{} to {} %", row.low, row.high);
  case unit::count: return fmt::format("{} to {}", row.low, row.high);
  }
  return "";
}

} // namespace burrow
