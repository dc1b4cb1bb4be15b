// The table itself, and how a row is named, written and described.
#include "node/base/settings/settings.hpp"

#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

using own = settings;
constexpr std::uint64_t mib = limits::mib, gib = limits::gib;

const setting_row setting_rows[] = {
    {"node", unit::text, &own::node, 0, 0, true, "Name of this node, shown in logs, the banner and status output."},
    {"zone", unit::text, &own::zone, 0, 0, true,
     "Failure domain of this node. Responses report it in the Burrow-Zone header. A cluster member converts it to "
     "lower case."},
    {"data", unit::text, &own::data, 0, 0, true,
     "Directory for all of the node's data. Only one node can use it at a time."},
    {"dev", unit::flag, &own::dev, 0, 0, true,
     "Start a node for tests, with temporary data, every API, and POST /admin/v1/reset. Unless it is given as a flag, "
     "the node does not start if data has a real node's store."},
    {"definitions", unit::text, &own::definitions, 0, 0, true,
     "File of burrow apply that a single node applies before it is ready."},
    {"image_defaults", unit::flag, &own::image_defaults, 0, 0, true,
     "Start as the container image does: with keys, and with TLS on port 8443 of all addresses. With dev, every "
     "listener is open on all addresses instead, without authentication."},
    {"http", unit::text, &own::http, 0, 0, true,
     "Comma-separated addresses of the native API, as HOST:PORT or https://HOST:PORT. Port 0 selects a free port."},
    {"admin", unit::text, &own::admin, 0, 0, true,
     "Addresses for administration and metrics. They also serve the native API."},
    {"sqs", unit::text, &own::sqs, 0, 0, true,
     "Addresses of the SQS and SNS APIs, such as 127.0.0.1:9324. Setting this enables both, on the other listeners "
     "too."},
    {"zaqar", unit::text, &own::zaqar, 0, 0, true,
     "Addresses of the OpenStack Zaqar v2 API, such as 127.0.0.1:8888. Setting this enables it."},
    {"auth", unit::text, &own::auth, 0, 0, true,
     "Authentication mode. With none, accounts are only namespaces, and any client that reaches a port has full access "
     "to all of them. With keys, every request needs a key (see burrow key). With keystone, it needs an OpenStack "
     "token. keys,keystone accepts both. keys,oidc and keys,keystone,oidc also accept OpenID Connect tokens."},
    {"insecure_http", unit::flag, &own::insecure_http, 0, 0, true,
     "Allow non-loopback addresses without authentication or without https://. With auth = none, any client has full "
     "access "
     "to all accounts. Without TLS, keys and messages can be read in transit."},
    {"cluster", unit::text, &own::cluster, 0, 0, true,
     "HOST:PORT of the control transport. The peer transport uses the next port. Both are opened only if cluster, join "
     "or bootstrap_expect is set; the default is then 127.0.0.1:7700."},
    {"join", unit::text, &own::join, 0, 0, true,
     "Comma-separated cluster addresses of nodes whose cluster to join. This node retries until one of them admits "
     "it."},
    {"bootstrap_expect", unit::count, &own::bootstrap_expect, 0, 9, true,
     "Number of empty nodes that form a new cluster. List them all in join. 0 disables this."},
    {"bootstrap_check", unit::text, &own::bootstrap_check, 0, 0, true,
     "Comma-separated cluster addresses of further nodes. With bootstrap_expect, no new cluster is formed if one of "
     "them belongs to a cluster. A node that does not respond is awaited for a minute."},
    {"insecure_cluster", unit::flag, &own::insecure_cluster, 0, 0, true,
     "Allow a non-loopback cluster address without certificates. Anyone who reaches it can then exhaust the node's "
     "memory and impersonate a node."},
    {"cluster_certificate", unit::text, &own::cluster_certificate, 0, 0, true,
     "Certificate (PEM) of this node; see burrow cert. With cluster_key and cluster_ca set, both transports require "
     "peers to present a certificate from the same CA."},
    {"cluster_key", unit::text, &own::cluster_key, 0, 0, true, "File with the private key of cluster_certificate."},
    {"cluster_ca", unit::text, &own::cluster_ca, 0, 0, true,
     "Certificate of the CA that all nodes of this cluster share."},
    {"secret_key_file", unit::text, &own::secret_key_file, 0, 0, true,
     "File with the keys that encrypt the secrets of tenants' keys. burrow cert ca creates it; use the same file on "
     "every node. Without it, anyone who can read a disk or a backup can read the secrets."},
    {"accept_loss", unit::text, &own::accept_loss, 0, 0, true,
     "Start even though the store lost synced writes, and serve the intact shards. The value is a reason for the audit "
     "log."},
    {"drain", unit::seconds, &own::drain, 0, 600, true,
     "Time that busy connections get to finish when the node stops."},
    {"shards", unit::count, &own::shards, 1, 1024, true,
     "Number of shards of a new cluster. It cannot change later. With an existing data directory, the value is only "
     "compared with the stored one."},
    {"shards_per_account", unit::count, &own::shards_per_account, 1, limits::shards_max, true,
     "Number of shards over which a new cluster spreads the queues of one account; at most shards. It cannot change "
     "later. If it is set, the node does not start in a cluster that has another value."},

    {"tls.certificate", unit::text, &own::tls_certificate, 0, 0, true,
     "Certificate (PEM) for https:// addresses, followed by any intermediate certificates."},
    {"tls.key", unit::text, &own::tls_key, 0, 0, true,
     "File with the private key of tls.certificate. Both files are reloaded when they change; an invalid pair is "
     "ignored."},
    {"tls.client_ca", unit::text, &own::tls_client_ca, 0, 0, true,
     "CA (PEM) of client certificates. Each certificate acts as a key (see burrow key create --certificate). Never use "
     "the cluster's CA here."},
    {"tls.ciphers", unit::text, &own::tls_ciphers, 0, 0, true,
     "TLS 1.2 cipher suites of https:// addresses, as an OpenSSL cipher list. By default the system's suites are "
     "allowed, and those with forward secrecy and AEAD are preferred. ECDHE+AESGCM:ECDHE+CHACHA20 forbids the rest."},
    {"auth.stale", unit::seconds, &own::auth_stale, 5, 3600, true,
     "Time without contact to any other node after which this node refuses all keys, because it may have missed "
     "revocations. A monitor key can still read /metrics."},
    {"keystone.url", unit::text, &own::keystone_url, 0, 0, true,
     "URL of Keystone's v3 API, such as https://keystone.example.com:5000/v3. http:// is allowed only for loopback."},
    {"keystone.ca", unit::text, &own::keystone_ca, 0, 0, true,
     "CA (PEM) that signed Keystone's certificate. By default the system's CAs are trusted."},
    {"keystone.user", unit::text, &own::keystone_user, 0, 0, true,
     "Name of the Keystone user that validates tokens. It needs the role service in keystone.project."},
    {"keystone.project", unit::text, &own::keystone_project, 0, 0, true, "Name of the project of keystone.user."},
    {"keystone.domain", unit::text, &own::keystone_domain, 0, 0, true,
     "Id of the domain of keystone.user and keystone.project."},
    {"keystone.password_file", unit::text, &own::keystone_password_file, 0, 0, true,
     "File with the password of keystone.user. It is read for each sign-in, so a new password needs no restart."},
    {"keystone.roles", unit::text, &own::keystone_roles, 0, 0, true,
     "Comma-separated KEYSTONE_ROLE:ROLE pairs. A token gets the strongest of its roles in the account of its "
     "project."},
    {"keystone.operators", unit::text, &own::keystone_operators, 0, 0, true,
     "Id of the project whose admins are operators of Burrow. By default no token is an operator's."},
    {"keystone.cache", unit::seconds, &own::keystone_cache, 1, 3600, true,
     "Time for which a validated token is accepted without asking Keystone again. A revocation can take this long."},
    {"keystone.stale", unit::seconds, &own::keystone_stale, 0, 86'400, true,
     "Time since its last validation for which a token is accepted while Keystone is unavailable."},
    {"keystone.ec2", unit::flag, &own::keystone_ec2, 0, 0, true,
     "Accept SQS requests that are signed with Keystone's EC2 credentials."},
    {"oidc.issuers", unit::text, &own::oidc_issuers, 0, 0, true,
     "YAML file that lists the trusted OpenID Connect issuers. It is read again when it changes."},
    {"oidc.refresh", unit::seconds, &own::oidc_refresh, 1, 86'400, true,
     "Interval between fetches of an issuer's signing keys. A withdrawn signing key is accepted for this long."},
    {"oidc.stale", unit::seconds, &own::oidc_stale, 1, 2'592'000, true,
     "Time for which stored signing keys are used while their issuer is unavailable."},
    {"webhooks.allow", unit::text, &own::webhooks_allow, 0, 0, true,
     "Addresses that webhooks may be sent to: a comma-separated list of public (the internet) and networks such as "
     "10.0.0.0/8. none disables webhooks. The listeners of the cluster's own nodes are never allowed."},
    {"webhooks.ca", unit::text, &own::webhooks_ca, 0, 0, true,
     "CAs (PEM) to trust for https:// webhooks, in place of the system's."},
    {"webhooks.mail_url", unit::text, &own::webhooks_mail_url, 0, 0, true,
     "URL of an HTTP relay that sends the mail of Zaqar's mailto: subscriptions. Without it they are refused."},
    {"webhooks.proxy", unit::text, &own::webhooks_proxy, 0, 0, true,
     "HTTP proxy for all webhooks, such as http://proxy.example.com:3128. The proxy resolves names, so it must refuse "
     "internal addresses itself."},
    {"sqs.account", unit::text, &own::sqs_account, 0, 0, true,
     "Account that SQS and SNS clients use with auth = none, regardless of their credentials."},
    {"sqs.region", unit::text, &own::sqs_region, 0, 0, true,
     "Region in the ARNs of queues and topics. With client, it is the region for which the request is signed."},
    {"sqs.url", unit::text, &own::sqs_url, 0, 0, true,
     "Prefix of queue URLs, such as https://sqs.example.com. Set it if clients connect through a proxy."},
    {"sqs.max_delay", unit::seconds, &own::sqs_max_delay, 900, limits::delay_s_max, true,
     "Largest DelaySeconds of a message that an SQS client sends. Amazon's limit is 900."},
    {"zaqar.url_lifetime", unit::seconds, &own::zaqar_url_lifetime, 0, 315'360'000, true,
     "Longest lifetime of a pre-signed URL. An existing URL is refused while its expiry is further away. 0 means no "
     "limit."},
    {"resources.cores", unit::count, &own::cores, 1, 4096, true,
     "Number of cores that the automatic thread counts assume. With auto, it is the lower of the CPU affinity mask and "
     "the cgroup's CPU quota."},
    {"resources.memory", unit::bytes, &own::memory, 128 * mib, gib * 1024 * 1024, true,
     "Memory that the node may use. Buffers and caches are sized for it, and inserts get 503 overloaded when the node "
     "is close to it. With auto, it is the cgroup's limit or the machine's memory."},
    {"http.threads", unit::count, &own::http_threads, 1, 64, true,
     "Number of threads for HTTP input and output. With auto, it is half of resources.cores, at most 16."},
    {"http.connections", unit::count, &own::http_connections, 1, 1'000'000, true,
     "Maximum number of open connections. The node lowers it if the open file limit would leave too few files for the "
     "store. With auto, it is one per 128 KiB of resources.memory, at most 20000."},
    {"http.idle", unit::seconds, &own::http_idle, 1, 86'400, true,
     "Time that an idle connection stays open. Keep it longer than the idle timeout of the clients' connection pools."},
    {"http.metrics", unit::flag, &own::http_metrics, 0, 0, true,
     "Also serve /metrics on the public listeners. This exposes the traffic of all tenants."},
    {"http.names", unit::text, &own::http_names, 0, 0, true,
     "Comma-separated host names that a proxy or local clients use for this node. Loopback listeners refuse other "
     "names, so that web pages cannot reach them through DNS rebinding."},
    {"proxy.trusted", unit::text, &own::proxy_trusted, 0, 0, true,
     "Comma-separated addresses or networks (10.0.0.0/8) of proxies. Their X-Forwarded-For gives the client's address "
     "for logs, and their X-Forwarded-Proto, -Host, -Port and -Prefix give the URL for links and cookies. It grants no "
     "permissions."},
    {"http.dashboard", unit::flag, &own::http_dashboard, 0, 0, true,
     "Also serve the dashboard on the public listeners, where a tenant signs in with a key and sees only its own "
     "account. Not allowed with auth = none. If unset, they serve no pages, but the admin routes for a key's own "
     "account. An explicit false closes those too."},
    {"dashboard.name", unit::text, &own::dashboard_name, 0, 0, true,
     "Service name shown in the dashboard. If empty, the name is Burrow."},
    {"dashboard.accent", unit::text, &own::dashboard_accent, 0, 0, true,
     "Colour of the dashboard's links and buttons, such as 0b6e4f. It needs a contrast ratio of at least 4.5 on white. "
     "The dark theme derives a lighter colour from it."},
    {"dashboard.logo", unit::text, &own::dashboard_logo, 0, 0, true,
     "SVG file of at most 32 KiB, shown as an image instead of the Burrow logo."},
    {"dashboard.links", unit::text, &own::dashboard_links, 0, 0, true,
     "Comma-separated extra navigation links, such as Runbooks=https://wiki.example.org/queues."},
    {"dashboard.bodies", unit::flag, &own::dashboard_bodies, 0, 0, true,
     "Let operators see message bodies. If false, both the dashboard and the API hide bodies from operators; an "
     "account's own keys can still read them. false is not allowed with auth = none."},
    {"compat.content_length_on_204", unit::flag, &own::content_length_on_204, 0, 0, true,
     "Add Content-Length: 0 to 204 responses. HTTP forbids this, but one client from 2011 fails without it."},
    {"compat.unknown_parameters", unit::flag, &own::unknown_parameters, 0, 0, true,
     "Ignore unknown and inapplicable query parameters, as the 2011 service did. A mistyped DELETE with "
     "?limt=1 then deletes all messages."},
    {"actors.threads", unit::count, &own::actor_threads, 1, 256, true,
     "Number of threads for long-running actor work, and for the work that busy HTTP threads hand over. With auto, it "
     "is 2 up to three cores, and otherwise half of resources.cores, from 3 to 16."},
    {"actors.passivate", unit::seconds, &own::passivate, 1, 86'400, true,
     "Idle time after which a queue actor stops. The next request starts it again."},
    {"leaders.follow", unit::flag, &own::leaders_follow, 0, 0, true,
     "Move a shard's leader to the zone that most of its requests come from. If false, only the queue setting zone "
     "attracts leaders. Use the same value on every node."},

    {"limits.default_ttl", unit::seconds, &own::default_ttl, 0, limits::ttl_s_max, true,
     "Time to live of a message that is inserted without a ttl. 0 means that it never expires. While this is not "
     "set, the originals in a queue that only feeds subscriptions expire after four days. The 2011 service used 600."},
    {"limits.default_hide", unit::seconds, &own::default_hide, 0, limits::hide_s_max, true,
     "Time that a message stays hidden if it is inserted without a hide. 0 makes it visible immediately."},
    {"limits.max_body", unit::bytes, &own::max_body, 1, limits::body_bytes_max, true,
     "Maximum size of a message body, unless the queue sets its own limit."},
    {"limits.max_claimed", unit::count, &own::max_claimed, 0, 1'000'000'000, true,
     "Maximum number of claimed messages per queue. 0 means no limit."},
    {"limits.scan_queues", unit::count, &own::scan_queues, 2, 1'000'000, true,
     "Maximum number of queues whose health the lists and doctor examine at a time. The others follow in later passes, "
     "a few seconds apart."},
    {"limits.stored_bytes", unit::bytes, &own::stored_bytes, 0, 1'000'000 * gib, true,
     "Maximum bytes stored per account. Further inserts get 429 quota-exceeded. 0 means no limit."},
    {"limits.queues", unit::count, &own::queues, 0, 1'000'000'000, true,
     "Maximum number of queues per account. Creating another gets 429 quota-exceeded. 0 means no limit."},
    {"limits.partitions", unit::count, &own::partitions, 1, limits::partitions_max, true,
     "Maximum number of partitions that a queue can be given. 1 forbids partitions. Queues that already have more "
     "keep them."},
    {"limits.subscriptions", unit::count, &own::subscriptions, 0, 1'000'000, true,
     "Maximum number of subscriptions per account. Creating another gets 429 quota-exceeded. 0 means no limit."},
    {"limits.schedules", unit::count, &own::schedules, 0, 1'000'000, true,
     "Maximum number of schedules per account. Creating another gets 429 quota-exceeded. 0 means no limit."},
    {"limits.requests", unit::count, &own::requests, 0, 1'000'000'000, true,
     "Maximum requests per second per account, across all nodes. Further requests get 429 rate-limited. 0 means no "
     "limit. With auth = none, it applies only if set explicitly."},
    {"limits.bytes", unit::bytes, &own::bytes, 0, 1024 * gib, true,
     "Maximum request and response bytes per second per account, across all nodes. It is enforced like "
     "limits.requests."},
    {"limits.scan_messages", unit::count, &own::scan_messages, 1, 100'000, true,
     "Maximum number of messages that one request of the CLI or the dashboard examines to list, search or group them. "
     "If it concerns several queues, each gets a share."},
    {"limits.idempotency_keys", unit::count, &own::idempotency_keys, 1, 1'000'000'000, true,
     "Maximum number of idempotency keys and Zaqar claims that a queue keeps. At the limit, a request with a new key "
     "gets 429 dedupe-full, and a Zaqar claim 503."},
    {"limits.producers", unit::count, &own::producers, 1, 1'000'000'000, true,
     "Maximum number of producers that a queue tracks. At the limit, a message from a new producer gets 429 "
     "dedupe-full."},
    {"limits.waiters", unit::count, &own::waiters, 1, 100'000, true,
     "Maximum number of concurrent long polls per account. Further ones get 429 too-many-waiters, but an SQS receive "
     "returns after one second."},
    {"limits.job_waiters", unit::count, &own::job_waiters, 1, 100'000, true,
     "Maximum number of requests per account that wait for a job to end. Further ones get 429 too-many-waiters."},
    {"limits.inflight", unit::count, &own::inflight, 1, 100'000, true,
     "Maximum number of requests in progress per account. Further requests of that account get 503 overloaded."},

    {"store.block_cache", unit::bytes, &own::block_cache, mib, 1024 * gib, true,
     "Memory for caching blocks read from disk. A larger cache serves deep backlogs faster. With auto, it is 1/32 of "
     "resources.memory, at most 32 MiB."},
    {"store.write_buffer", unit::bytes, &own::write_buffer, 8 * mib, 64 * gib, true,
     "Memory for recent writes. A larger buffer produces fewer and larger files. With auto, it is 1/16 of "
     "resources.memory, at most 64 MiB."},
    {"store.wal", unit::bytes, &own::wal, 8 * mib, 64 * gib, true,
     "Size limit of the write-ahead log, and therefore of the data that a restart must replay. With auto, it is 1/8 "
     "of resources.memory, at most 1/64 of the volume and 128 MiB."},
    {"disk.low", unit::bytes, &own::disk_low, mib, gib * 1024 * 1024, true,
     "Free disk space below which inserts get 503 no-space. Takes and deletes still work. With auto, it is a "
     "quarter of the volume, at most 1 GiB, and grows with the store."},
    {"disk.low_per_cent", unit::per_cent, &own::disk_low_per_cent, 0, 90, true,
     "Like disk.low, as a percentage of the disk. The larger of the two applies."},
    {"disk.stop", unit::bytes, &own::disk_stop, mib, 1024 * gib, true,
     "Free disk space below which all writes stop. With auto, it is 1/16 of the volume, at most 256 MiB."},
    {"disk.timeout", unit::seconds, &own::disk_timeout, 1, 600, true,
     "Time after which an unfinished write counts as a hung disk. The node is then not ready, and leads no shards."},
    {"disk.failure_marker", unit::text, &own::disk_failure_marker, 0, 0, true,
     "File that the node creates when it exits with status 9 after a failed sync. The node does not start while the "
     "file exists. Use this under a supervisor that always restarts, and put the file on another disk or a tmpfs."},
    {"backup.to", unit::text, &own::backup_to, 0, 0, true,
     "Target of scheduled backups, and the default for burrow backup create: s3://BUCKET/PREFIX, or the absolute path "
     "of a directory that all nodes share."},
    {"backup.every", unit::seconds, &own::backup_every, 0, std::uint64_t{365} * 86'400, true,
     "Interval between backups to backup.to. 0 disables the schedule. Use the same value on every node."},
    {"backup.keep", unit::count, &own::backup_keep, 0, 10'000, true,
     "Number of complete backups to keep in backup.to. Older ones are deleted after each backup. 0 keeps all."},
    {"backup.max_age", unit::seconds, &own::backup_max_age, 0, std::uint64_t{3650} * 86'400, true,
     "Age at which backups in backup.to are deleted, even if backup.keep allows more. The latest complete one always "
     "stays. 0 means no limit."},
    {"backup.key_file", unit::text, &own::backup_key_file, 0, 0, true,
     "File with the keys that encrypt backups, as burrow cert secrets writes it. It is read again for each backup. "
     "Without it, backups are not encrypted."},
    {"backup.s3_config", unit::text, &own::backup_s3_config, 0, 0, true,
     "File with the address and credentials of the server for s3:// targets. It is read again for each backup."},
    {"backup.rate", unit::bytes, &own::backup_rate, 0, 1024 * gib, true,
     "Maximum bytes per second that a backup reads and writes, so that it does not delay requests. 0 means no limit."},
    {"metrics.queues", unit::count, &own::metrics_queues, 0, 10'000, true,
     "Maximum number of queues for which this node exports metrics, at nine series each. If it leads more, it exports "
     "the deepest queues of each account."},
    {"metrics.accounts", unit::count, &own::metrics_accounts, 0, 10'000, true,
     "Maximum number of accounts for which this node exports metrics. The others are summed up as ~other."},
    {"upgrade.finalize", unit::text, &own::upgrade_finalize, 0, 0, true,
     "With auto, an upgrade is finalized after upgrade.finalize_after. With manual on any node, it waits for burrow "
     "upgrade finalize. Until then the nodes can go back to the previous release."},
    {"upgrade.finalize_after", unit::seconds, &own::upgrade_finalize_after, 1, 31'536'000, true,
     "How long every node must have run the same release, without a restart, before an upgrade is finalized "
     "automatically."},
    {"log.level", unit::text, &own::log_level, 0, 0, true,
     "Minimum level of log messages: debug, info, warn or error."},
    {"log.format", unit::text, &own::log_format, 0, 0, true,
     "Format of the log and the access log: text, or json for one JSON object per line."},
    {"log.audit", unit::flag, &own::log_audit, 0, 0, true,
     "Write the audit log to standard output, as well as to audit.log in the data directory."},
    {"log.audit_size", unit::bytes, &own::log_audit_size, 0, 1024 * gib, true,
     "Size at which audit.log moves into the directory audit-archive. 0 turns this off, for use with logrotate."},
    {"log.audit_keep", unit::seconds, &own::log_audit_keep, 0, 3660ULL * 86'400, true,
     "Minimum time for which a file stays in audit-archive, such as 365d. Each rotation deletes the older ones. 0 "
     "keeps all."},
    {"log.access", unit::flag, &own::log_access, 0, 0, true,
     "Log one line per request: client, method, path, status, seconds, bytes and request id. Query strings and bodies "
     "are never logged."},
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
    const bool here_only = row.key == "data" || row.key == "accept_loss" || row.key == "dev" ||
                           row.key == "definitions" || row.key == "image_defaults" || row.key.starts_with("resources.");
    const bool is_default = row.key == "disk.low" ? from.disk_low_grows : value == value_of(row, shipped);
    if (!here_only && !is_default) out += fmt::format("{} = \"{}\"\n", row.key, value);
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
