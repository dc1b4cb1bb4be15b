#include "node/admin/api/admin_routes.hpp"

namespace burrow {
namespace {

using enum http_method;
using enum problem_type;
using identity::right;

constexpr std::string_view any_string = R"({"type": "string"})";
constexpr std::string_view any_strings = R"({"type": "array", "items": {"type": "string"}})";
constexpr std::string_view any_time = R"({"type": "string", "format": "date-time"})";
constexpr std::string_view any_count = R"({"type": "integer", "minimum": 0})";
constexpr std::string_view up_to_1000 = R"({"type": "integer", "minimum": 1, "maximum": 1000})";

constexpr admin_parameter required_account{"account", any_string,
                                           "The queue's account; required on the admin listener"};
constexpr admin_parameter required_queue{"queue", any_string, "The queue's name", true};
constexpr admin_parameter after_account{"after", any_string, "Start after this name: `next` of the previous page"};

constexpr admin_parameter by_state{
    "state", R"({"enum": ["visible", "delayed", "claimed", "waiting", "deferred", "retrying", "backoff"]})",
    "Only messages in this state. A job that has failed is retrying, and in backoff while ~retry would free it. "
    "The other visible jobs are waiting, and the other delayed ones deferred"};
constexpr admin_parameter by_kind{"kind", any_string, "Only jobs of this kind"};
constexpr admin_parameter by_message_group{"group", any_string, "Only messages of this message group"};
constexpr admin_parameter by_meta{"meta", any_strings, "NAME=VALUE: only messages with this metadata. May be repeated"};
constexpr admin_parameter by_argument{
    "where", any_strings, "PATH=VALUE: only jobs with this value in their JSON, such as kwargs.id=42. May be repeated"};
constexpr admin_parameter by_worker{"worker", any_string, "Only jobs that this worker holds: its name, or HOST:*"};
constexpr admin_parameter by_id_prefix{"id", any_string, "Only ids with this prefix, or this MessageId"};
constexpr admin_parameter by_text{
    "text", any_string,
    "Only messages with this text in their body, metadata or last error, or with this id in any form. Up to 256 bytes; "
    "ignores the case of ASCII letters"};
constexpr admin_parameter by_source{"from", any_string, "Only dead letters that came from this queue"};
constexpr admin_parameter of_reason{"reason", any_string, "Only dead letters with this reason, as in ~redrive"};
constexpr admin_parameter by_error_group{"error_group", any_string,
                                         "Only this group of /admin/v1/dead or /admin/v1/errors"};
constexpr admin_parameter after_position{"after", any_string,
                                         "Continue from this position: `next` of the previous page"};

const std::vector<problem_type> identity_change_problems{malformed, key_not_found,          tenant_not_found,
                                                         refused,   unsupported_media_type, not_written,
                                                         no_leader, commit_unknown};

// clang-format off
const admin_route admin_route_table[] = {
    // ---- this node
    {.method = get, .path = "/admin/v1/openapi.json", .handler = serve_document, .id = "document",
     .need = right::operate,
     .summary = "Get the OpenAPI description of /admin/v1",
     .success = {200, "Document", "This document"}},

    {.method = get, .path = "/admin/v1/status", .handler = serve_status, .id = "status",
     .need = right::watch,
     .summary = "Show this node's status and the failures that its cluster tolerates",
     .success = {200, "Status", "The node's status"},
     .problems = {overloaded}},

    {.method = get, .path = "/admin/v1/config", .handler = serve_config, .id = "config",
     .need = right::operate,
     .summary = "List all settings with their values and sources",
     .success = {200, "Settings", "All settings"}},

    {.method = get, .path = "/admin/v1/usage", .handler = serve_usage, .id = "usage",
     .need = right::operate,
     .summary = "Count each account's queues, messages and bytes over all shards",
     .parameters = {{"account", any_string, "Only this account; 404 if it has no queues"}, after_account,
                    {"include_empty", R"({"enum": ["true", "false"]})",
                     "If true, also list accounts whose queues have settings but no messages"}},
     .success = {200, "Usage", "A page of accounts, in byte order"},
     .problems = {account_not_found}},

    {.method = get, .path = "/admin/v1/accounts", .handler = serve_accounts, .id = "accounts",
     .need = right::operate, .tenant_need = right::read,
     .summary = "List accounts with their usage, their limits and the requests rejected in the last hour",
     .parameters = {{"account", any_string, "Only this account; 404 if it has no queues and is not a tenant"},
                    after_account},
     .success = {200, "Accounts", "A page of accounts and tenants, in byte order"},
     .problems = {account_not_found}},

    {.method = get, .path = "/admin/v1/traffic", .handler = serve_traffic, .id = "traffic",
     .need = right::operate, .tenant_need = right::read,
     .summary = "Count an account's requests, messages and bytes over all nodes",
     .parameters = {{"account", any_string, "Required for operators"}},
     .success = {200, "Traffic", "Totals since each node started; compute rates from two responses"},
     .problems = {malformed}},

    {.method = get, .path = "/admin/v1/endpoints", .handler = serve_endpoints, .id = "endpoints",
     .need = right::operate, .tenant_need = right::known, .served_with = tenant_routes::basic,
     .summary = "Show the caller's account, and where its clients reach each API",
     .parameters = {{"account", any_string, "Default: the account of the key"}},
     .success = {200, "Endpoints", "What is needed to write the URLs and ARNs of the account's queues"},
     .problems = {malformed}},

    {.method = get, .path = "/admin/v1/doctor", .handler = serve_doctor, .id = "doctor",
     .need = right::operate,
     .summary = "Check the cluster and each of its nodes for problems",
     .parameters = {{"node", any_string, "Only the findings of this node, by name or id"}},
     .success = {200, "Findings", "The findings and their worst severity"},
     .problems = {node_not_found, overloaded}},

    {.method = get, .path = "/admin/v1/load", .handler = serve_load, .id = "load",
     .need = right::operate,
     .summary = "Show the load counters of every node",
     .success = {200, "Load", "Counters; compute rates from the difference between two responses"},
     .problems = {overloaded}},

    // ---- backup
    {.method = get, .path = "/admin/v1/backup", .handler = serve_backup, .id = "backup",
     .need = right::operate,
     .summary = "Show the progress of the backup or tenant restore",
     .success = {200, "Backup", "The latest backup or tenant restore, and the last successful backup"}},

    {.method = post, .path = "/admin/v1/backup", .handler = serve_backup_create, .id = "backupCreate",
     .need = right::operate,
     .summary = "Start a backup",
     .body = "BackupOrder", .checks_fields = false,
     .success = {202, "Backup", "The backup has started, and will contain every write that was confirmed before"},
     .problems = {backup_running, no_room, unsupported_media_type, invalid_directory, backup_failed, unavailable}},

    {.method = delete_, .path = "/admin/v1/backup", .handler = serve_backup_cancel, .id = "backupCancel",
     .need = right::operate,
     .summary = "Cancel the running backup or tenant restore",
     .success = {202, "Backup", "The job stops, and a backup removes its files"},
     .problems = {unavailable}},

    {.method = post, .path = "/admin/v1/restore", .handler = serve_tenant_restore, .id = "restoreTenant",
     .need = right::operate,
     .summary = "Start to restore one tenant or queue from a cluster backup",
     .body = "RestoreRequest",
     .success = {202, "Backup", "The restore has started; GET /admin/v1/backup shows its progress"},
     .problems = {invalid_parameter, backup_running, unsupported_media_type, invalid_directory, backup_failed,
                  unavailable}},

    // ---- the cluster
    {.method = get, .path = "/admin/v1/members", .handler = serve_members, .id = "members",
     .need = right::operate,
     .summary = "List nodes with their zone, state, reachability, replicas and leaderships",
     .success = {200, "Members", "Nodes, sorted by name"},
     .problems = {overloaded}},

    {.method = get, .path = "/admin/v1/shards", .handler = serve_shards, .id = "shards",
     .need = right::operate,
     .summary = "List shards with their leader, term, voters and the lag of each replica",
     .parameters = {{"account", any_string, "With `queue`, return only the shards of that queue, its home first"},
                    {"queue", any_string, "The queue need not exist"}},
     .success = {200, "Shards", "Shards, sorted by number; the first is the metadata shard"},
     .problems = {malformed, overloaded}},

    {.method = get, .path = "/admin/v1/events", .handler = serve_events, .id = "events",
     .need = right::operate,
     .summary = "List recent cluster events, as this node saw them",
     .parameters = {{"since", any_time, "Only events at or after this time"},
                    {"about", any_string, "Only events that mention this, such as `n2` or `shard 7`; ignores case"},
                    {"limit", up_to_1000, "Return only this many of the newest events"}},
     .success = {200, "Events", "Events, oldest first"},
     .problems = {malformed, overloaded}},

    {.method = post, .path = "/admin/v1/cluster", .handler = serve_cluster_change, .id = "order",
     .need = right::operate,
     .summary = "Plan or start a change to the cluster",
     .body = "Order",
     .success = {200, "Plan", "The plan; with dry_run, nothing was changed"},
     .problems = {malformed, node_not_found, no_cluster, refused, unsupported_media_type, not_written, no_leader,
                  overloaded, commit_unknown}},

    {.method = post, .path = "/admin/v1/leave", .handler = serve_leave, .id = "leave",
     .need = right::operate,
     .summary = "Stop this node permanently, once it has no replicas",
     .body = "LeaveOrder", .checks_fields = false,
     .success = {202, "Left", "The node exits, and cannot start from its data directory again"},
     .problems = {no_cluster, refused, unsupported_media_type, not_written, overloaded}},

    {.method = get, .path = "/admin/v1/upgrade", .handler = serve_upgrade, .id = "upgrade",
     .need = right::operate,
     .summary = "Show each node's release, the cluster version, and whether the nodes can go back",
     .success = {200, "Upgrade", "The state of the upgrade"},
     .problems = {overloaded}},

    {.method = post, .path = "/admin/v1/upgrade", .handler = serve_upgrade_finalize, .id = "upgradeFinalize",
     .need = right::operate,
     .summary = "Finalize an upgrade, after which the previous release cannot open the data",
     .body = "FinalizeOrder",
     .success = {200, "Upgrade", "The upgrade is finalized; `complete` says whether all shards have switched"},
     .problems = {malformed, refused, unsupported_media_type, not_written, overloaded, commit_unknown}},

    // ---- queues and messages
    {.method = get, .path = "/admin/v1/queues", .handler = serve_queues, .id = "queues",
     .need = right::operate, .tenant_need = right::read,
     .summary = "Filter and sort the queues of all accounts, with their rates and problems",
     .parameters = {
         {"account", any_string, "Only queues of this account"},
         {"text", any_string, "Only queues whose `account/queue` contains this text"},
         {"where", R"({"enum": ["growing", "old", "idle", "dead", "paused", "discarded", "expiring", "failing",
                                "problem"]})",
          "growing: more messages arrive than leave; old: the first visible message has waited 5 minutes; "
          "idle: no worker takes messages; "
          "dead: its dead-letter queue is not empty, or it holds dead letters whose source is not listed; "
          "discarded: it has discarded messages, even if it no longer exists; "
          "expiring: its oldest message has used 80 % of its ttl; "
          "failing: its jobs are failing, or it delivers for a subscription that is failing or that a 410 has paused; "
          "problem: its health is not ok"},
         {"sort", R"({"enum": ["name", "visible", "oldest", "claimed", "in", "taken", "growth", "dead", "bytes",
                               "discarded", "health"]})",
          "Default: name. discarded is the time of the last unexpected discard"},
         {"order", R"({"enum": ["up", "down"]})", "Default: up (ascending) for names, down for numbers"},
         {"deliveries", R"({"enum": ["rows", "nested"]})",
          "With nested, delivery queues are listed in the row of their source, which also gets their conditions. "
          "Default: rows"},
         {"unattended", R"({"enum": ["rows", "folded"]})",
          "With folded, the queues that Celery and Django keep for themselves are left out of the rows, counts and "
          "sums while they are healthy. Default: rows"},
         {"limit", up_to_1000, "Default: 100"},
         {"after", any_count, "Skip this many queues: `next` of the previous page"}},
     .success = {200, "Queues", "A page of queues, with sums and counts over all matching queues"},
     .problems = {malformed, overloaded}},

    {.method = get, .path = "/admin/v1/queue", .handler = serve_queue, .id = "queue",
     .need = right::operate, .tenant_need = right::read,
     .summary = "Get the current health and the addresses of one queue",
     .parameters = {required_account, required_queue},
     .success = {200, "QueueDetail", "Also for a queue that is empty and has no settings"},
     .problems = {malformed, no_leader}},

    {.method = get, .path = "/admin/v1/history", .handler = serve_history, .id = "history",
     .need = right::operate, .tenant_need = right::read,
     .summary = "Get time series of a queue, a node or the cluster, from the memory of this node or of the named node",
     .parameters = {
         {"of", any_string, "cluster, node:NAME or queue:ACCOUNT/QUEUE"},
         {"account", any_string, "With `queue`, selects a queue; without both, the series are of the cluster"},
         {"queue", any_string, "Requires `account`"},
         {"span", R"({"type": "integer", "minimum": 60, "maximum": 86400})",
          "Seconds before now. Default: 900. Longer spans have one point per minute"}},
     .success = {200, "History", "Points at equal intervals; null where there is no data"},
     .problems = {malformed, node_not_found, overloaded}},

    {.method = get, .path = "/admin/v1/messages", .handler = serve_messages, .id = "messages",
     .need = right::operate, .tenant_need = right::read,
     .summary = "List or search a queue's messages, with their state, size and the start of their body",
     .parameters = {
         required_account, required_queue, by_state, by_id_prefix, by_text, by_source, of_reason, by_error_group,
         by_kind, by_message_group, by_meta, by_argument, by_worker,
         {"order", R"({"enum": ["oldest", "newest"]})", "Which messages come first. Default: oldest"},
         {"limit", R"({"type": "integer", "minimum": 1, "maximum": 200})", "Default: 50"},
         after_position},
     .success = {200, "Messages", "Messages in order; none is claimed or changed"},
     .problems = {malformed, forbidden, no_leader}},

    {.method = get, .path = "/admin/v1/selection", .handler = serve_selection, .id = "selection",
     .need = right::operate, .tenant_need = right::read,
     .summary = "List the ids of matching messages, to redrive, retry or delete them",
     .parameters = {required_account, required_queue, by_state, by_id_prefix, by_text, by_source, of_reason,
                    by_error_group, by_kind, by_message_group, by_meta, by_argument, by_worker,
                    {"limit", up_to_1000, "Default: 1000"},
                    {"samples", R"({"type": "integer", "minimum": 0, "maximum": 3})",
                     "Show this many of the messages. Default: 0"},
                    after_position},
     .success = {200, "Selection", "Up to 1000 ids, oldest first; a page may be empty before the last one"},
     .problems = {malformed, forbidden, no_leader}},

    {.method = post, .path = "/admin/v1/messages/delete", .handler = serve_message_deletion, .id = "deleteMessages",
     .need = right::operate, .tenant_need = right::take,
     .summary = "Delete up to 1000 messages by their ids",
     .body = "MessageDeletion",
     .success = {200, "MessagesDeleted", "The counts; with dry_run, nothing was deleted"},
     .problems = {malformed, unsupported_media_type, no_leader, not_written, unavailable}},

    {.method = post, .path = "/admin/v1/messages/retry", .handler = serve_message_retry, .id = "retryMessages",
     .need = right::operate, .tenant_need = right::manage,
     .summary = "End the back-off, the delay or a worker's claim of up to 1000 jobs by their ids",
     .body = "MessageDeletion",
     .success = {200, "MessagesRetried", "The counts; with dry_run, nothing was changed"},
     .problems = {malformed, forbidden, unsupported_media_type, no_leader, unavailable}},

    {.method = get, .path = "/admin/v1/kinds", .handler = serve_kinds, .id = "kinds",
     .need = right::operate, .tenant_need = right::read,
     .summary = "Count a queue's jobs and dead letters by kind",
     .parameters = {required_account, required_queue,
                    {"all", R"({"enum": ["true", "false"]})",
                     "If true, return pages that add up to all messages. Default: examine both ends of the queue"},
                    after_position},
     .success = {200, "Kinds", "The counts of the messages that were examined"},
     .problems = {malformed, forbidden, no_leader}},

    {.method = get, .path = "/admin/v1/errors", .handler = serve_retry_errors, .id = "errors",
     .need = right::operate, .tenant_need = right::read,
     .summary = "Group the jobs that wait to retry by their last error",
     .parameters = {required_account, required_queue},
     .success = {200, "RetryErrors", "The groups, the largest first"},
     .problems = {malformed, no_leader}},

    {.method = get, .path = "/admin/v1/why", .handler = serve_why, .id = "why",
     .need = right::operate, .tenant_need = right::read,
     .summary = "Find a message, also among dead letters and copies, and explain why it is not being delivered",
     .parameters = {required_account, required_queue,
                    {"id", any_string, "The message's id, its SQS or SNS MessageId, or Celery's id", true}},
     .success = {200, "Why", "The reasons; none if the message is next in line"},
     .problems = {malformed, message_not_found, no_leader}},

    {.method = get, .path = "/admin/v1/parts", .handler = serve_parts, .id = "parts",
     .need = right::operate, .tenant_need = right::read,
     .summary = "List the parts of a job, with their states and errors",
     .parameters = {required_account, required_queue,
                    {"id", any_string, "The id of the parent, which may be a dead letter by now", true},
                    {"state", R"({"enum": ["live", "done", "failed"]})", "Only parts in this state"},
                    {"limit", R"({"type": "integer", "minimum": 1, "maximum": 100})", "Default: 100"},
                    after_position},
     .success = {200, "Parts", "A page of parts, by their numbers. It may be short or empty before the last"},
     .problems = {malformed, message_not_found, parts_not_found, no_leader}},

    {.method = get, .path = "/admin/v1/takers", .handler = serve_takers, .id = "takers",
     .need = right::operate, .tenant_need = right::read,
     .summary = "List the workers of a queue or an account, and the jobs that they hold",
     .parameters = {required_account, {"queue", any_string, "The queue's name. Default: all queues of the account"}},
     .success = {200, "Takers", "The claimed jobs by worker, and for a queue also by claim"},
     .problems = {malformed, no_leader, overloaded}},

    {.method = get, .path = "/admin/v1/dead", .handler = serve_dead_letters, .id = "dead",
     .need = right::operate, .tenant_need = right::read,
     .summary = "List dead letters in groups",
     .parameters = {
         {"account", any_string, "Only dead letters of this account"},
         {"queue", any_string, "Only dead letters that are stored in this queue"},
         by_source, of_reason,
         {"ids", R"({"enum": ["true", "false"]})", "If true, include up to 1000 ids per group, for ~redrive"}},
     .success = {200, "DeadLetters", "Dead letters, grouped by queue, source and reason"},
     .problems = {malformed, overloaded}},

    {.method = get, .path = "/admin/v1/purge", .handler = serve_purges, .id = "purge",
     .need = right::operate, .tenant_need = right::take,
     .summary = "List running and finished purges",
     .parameters = {
         {"account", any_string, "Only purges of this account"},
         {"queue", any_string, "Only purges of this queue; requires account"}},
     .success = {200, "Purges", "The running purges, and the last 50 that ended within a day, newest first"},
     .problems = {malformed, no_leader}},

    {.method = post, .path = "/admin/v1/purge", .handler = serve_purge_change, .id = "orderPurge",
     .need = right::operate, .tenant_need = right::take,
     .summary = "Delete a queue's messages above a given age, in steps; or cancel such a purge",
     .body = "PurgeOrder",
     .success = {200, "PurgeBegun", "The number of matching messages, and the task if one was started"},
     .problems = {malformed, task_not_found, task_running, unsupported_media_type, no_leader, not_written, overloaded}},

    {.method = post, .path = "/admin/v1/match", .handler = serve_match, .id = "match",
     .need = right::operate, .tenant_need = right::manage,
     .summary = "Show which subscriptions a sample message would reach, without sending it",
     .body = "SampleMessage",
     .success = {200, "Matches", "The result of each subscription's filter"},
     .problems = {malformed, invalid_parameter, unsupported_media_type, no_leader}},

    {.method = get, .path = "/admin/v1/cron", .handler = serve_cron, .id = "cron",
     .need = right::operate, .tenant_need = right::read,
     .summary = "List the next due times of a cron expression",
     .parameters = {{"cron", any_string, "As in a schedule", true}, {"time_zone", any_string, "Default: UTC"}},
     .success = {200, "CronTimes", "The next five times"},
     .problems = {invalid_parameter}},

    // ---- the audit log and the dashboard
    {.method = get, .path = "/admin/v1/audit", .handler = serve_audit, .id = "audit",
     .need = right::operate,
     .summary = "Read the audit log of this node, or of all nodes",
     .parameters = {{"since", any_time, "Only entries at or after this time"},
                    {"about", any_string, "Only entries that contain this text; ignores case"},
                    {"limit", up_to_1000, "Return only this many of the newest entries. Default: 100"},
                    {"all_nodes", R"({"type": "boolean"})", "Merge the logs of all nodes. Default: false"},
                    after_position},
     .success = {200, "Audit", "The entries, newest first"},
     .problems = {malformed, overloaded}},

    {.method = get, .path = "/admin/v1/brand", .handler = serve_brand, .id = "brand",
     .need = right::open, .tenant_need = right::open, .served_with = tenant_routes::dashboard,
     .summary = "Get the dashboard's name and appearance",
     .success = {200, "Brand", "The name, colours and links from the settings"}},

    {.method = get, .path = "/admin/v1/session", .handler = serve_session, .id = "session",
     .need = right::operate, .tenant_need = right::known,
     .summary = "Show the caller's identity",
     .success = {200, "Session", "The caller's name and role"}},

    {.method = post, .path = "/admin/v1/session", .handler = serve_session, .id = "sessionBegin",
     .need = right::operate, .tenant_need = right::known, .served_with = tenant_routes::dashboard,
     .summary = "Sign a browser in: a cookie replaces the request's key for 12 hours",
     .body = "SessionOrder", .checks_fields = false,
     .success = {200, "Session", "Set-Cookie contains the session cookie"},
     .problems = {unsupported_media_type},
     .read_headers = read_session_headers},

    {.method = delete_, .path = "/admin/v1/session", .handler = serve_sign_out, .id = "sessionEnd",
     .need = right::open, .tenant_need = right::open, .served_with = tenant_routes::dashboard,
     .summary = "Sign out and remove the cookie",
     .success = {200, "SessionEnded", "Set-Cookie removes the session cookie"},
     .read_headers = read_session_headers},

    {.method = post, .path = "/admin/v1/session/start", .handler = serve_sign_in_start, .id = "signInStart",
     .need = right::open, .tenant_need = right::open, .served_with = tenant_routes::dashboard,
     .summary = "Start to sign a browser in through an OpenID Connect provider",
     .body = "SignInStart",
     .success = {200, "SignInStarted", "Set-Cookie contains the state of the sign-in, which lasts 10 minutes"},
     .problems = {malformed, refused, unsupported_media_type, unavailable},
     .read_headers = read_sign_in_headers},

    {.method = post, .path = "/admin/v1/session/finish", .handler = serve_sign_in_finish, .id = "signInFinish",
     .need = right::open, .tenant_need = right::open, .served_with = tenant_routes::dashboard,
     .summary = "Exchange the provider's authorization code for a session of one hour",
     .body = "SignInFinish",
     .success = {200, "SignedIn", "Set-Cookie contains the session cookie"},
     .problems = {malformed, forbidden, refused, unsupported_media_type, unavailable},
     .read_headers = read_sign_in_headers, .calls_issuer = true},

    // ---- keys and tenants
    {.method = get, .path = "/admin/v1/keys", .handler = serve_keys, .id = "keys",
     .need = right::entrust,
     .summary = "List keys, without their secrets",
     .parameters = {{"tenant", any_string, "Only keys of this tenant"},
                    {"after", any_string, "Start after this id: `next` of the previous page"}},
     .success = {200, "Keys", "A page of keys, sorted by id"},
     .problems = {tenant_not_found}},

    {.method = post, .path = "/admin/v1/keys", .handler = serve_key_change, .id = "orderKeys",
     .need = right::entrust,
     .summary = "Create, rotate, disable, enable or delete a key",
     .body = "KeyOrder",
     .success = {200, "KeyChanged", "The change was applied; a new secret is shown only in this response"},
     .problems = identity_change_problems},

    {.method = post, .path = "/admin/v1/keys/review", .handler = serve_key_review, .id = "reviewKeys",
     .need = right::entrust,
     .summary = "Check the conditions of planned or existing keys for likely mistakes",
     .body = "KeyReviewQuery",
     .success = {200, "KeyReview", "The warnings for each key, in the order of the request"},
     .problems = {malformed, unsupported_media_type}},

    {.method = post, .path = "/admin/v1/keys/explain", .handler = serve_token_explanation, .id = "explainToken",
     .need = right::entrust,
     .summary = "Explain why an OpenID Connect token is accepted or refused",
     .body = "TokenQuery",
     .success = {200, "TokenExplanation", "The token's claims, the result of each check, and the matching keys"},
     .problems = {malformed, refused, unsupported_media_type, unavailable},
     .calls_issuer = true},

    {.method = get, .path = "/admin/v1/tenants", .handler = serve_tenants, .id = "tenants",
     .need = right::entrust,
     .summary = "List tenants and their limits",
     .success = {200, "Tenants", "Tenants, sorted by name"}},

    {.method = post, .path = "/admin/v1/tenants", .handler = serve_tenant_change, .id = "orderTenants",
     .need = right::entrust,
     .summary = "Create, change, suspend, resume or delete a tenant",
     .body = "TenantOrder",
     .success = {200, "TenantChanged", "The change was applied"},
     .problems = identity_change_problems},

    {.method = get, .path = "/admin/v1/tenants/orphans", .handler = serve_orphans, .id = "orphans",
     .need = right::entrust,
     .summary = "List the tenants whose project was deleted in Keystone",
     .parameters = {after_account},
     .success = {200, "Orphans", "A page of such tenants, sorted by name; it may be empty before the last one"},
     .problems = {refused, unavailable}},

    {.method = post, .path = "/admin/v1/signed-urls/revoke", .handler = serve_url_revocation, .id = "revokeUrls",
     .need = right::entrust, .tenant_need = right::manage, .served_with = tenant_routes::basic,
     .summary = "Revoke all pre-signed URLs of a tenant",
     .body = "UrlRevocation",
     .success = {200, "TenantChanged", "URLs that were created until now are refused"},
     .problems = {malformed, forbidden, tenant_not_found, refused, unsupported_media_type, rate_limited, not_written,
                  no_leader, unavailable, commit_unknown}},

    {.method = post, .path = "/admin/v1/auth", .handler = serve_auth_change, .id = "orderAuth",
     .need = right::entrust,
     .summary = "Allow nodes to start with auth = none after authentication has been on",
     .body = "AuthOrder",
     .success = {200, "AuthChanged", "Nodes may start with auth = none again"},
     .problems = identity_change_problems},
};
// clang-format on

} // namespace

std::span<const admin_route> admin_routes() { return admin_route_table; }

const admin_route* find_admin_route(http_method method, std::string_view path) {
  const auto wanted = method == head ? get : method;
  for (const auto& route : admin_route_table)
    if (route.path == path && route.method == wanted) return &route;
  return nullptr;
}

identity::right right_of_admin(http_method method, std::string_view path) {
  const auto* const route = find_admin_route(method, path);
  if (route == nullptr) return right::known;
  return route->need;
}

std::optional<identity::right> right_of_account(http_method method, std::string_view path, tenant_routes served) {
  const auto* const route = find_admin_route(method, path);
  return route != nullptr && route->served_with <= served ? route->tenant_need : std::nullopt;
}

} // namespace burrow
