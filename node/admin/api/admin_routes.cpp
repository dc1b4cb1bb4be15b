#include "node/admin/api/admin_routes.hpp"

namespace burrow {
namespace {

using enum http_method;
using enum problem_type;
using identity::right;

constexpr std::string_view text = R"({"type": "string"})";

constexpr admin_parameter of_usage[] = {{"account", text, "Only this account; 404 if it holds no queue"},
                                        {"after", text, "Accounts behind this name: `next` of the page before"}};
constexpr admin_parameter of_accounts[] = {
    {"account", text, "Only this account; 404 if it holds no queue and is no tenant"},
    {"after", text, "Accounts behind this name: `next` of the page before"}};
constexpr admin_parameter of_key_list[] = {{"tenant", text, "Only keys of this tenant"},
                                           {"after", text, "Keys behind this id: `next` of the page before"}};
constexpr admin_parameter of_doctor[] = {{"node", text, "Only what this node says of itself; by name or id"}};
constexpr admin_parameter of_events[] = {
    {"since", R"({"type": "string", "format": "date-time"})", "Only events that are no earlier"},
    {"about", text, "Only events that name this: `n2`, `shard 7`; in any case of letters"},
    {"limit", R"({"type": "integer", "minimum": 1, "maximum": 1000})", "Only the newest so many"}};
constexpr std::string_view whole_number = R"({"type": "integer", "minimum": 0})";
constexpr admin_parameter of_queues[] = {
    {"account", text, "Only queues of this account"},
    {"text", text, "Only those that have this in `account/queue`"},
    {"where", R"({"enum": ["growing", "old", "idle", "dead", "paused"]})",
     "growing: more come than go; old: the first waits for 5 minutes; idle: nobody takes; dead: its dead-letter queue "
     "holds something"},
    {"sort", R"({"enum": ["name", "visible", "oldest", "claimed", "in", "taken", "growth", "dead", "bytes"]})",
     "By name if not given"},
    {"order", R"({"enum": ["up", "down"]})", "If not given, names go up and figures down"},
    {"limit", R"({"type": "integer", "minimum": 1, "maximum": 1000})", "100 if not given"},
    {"after", whole_number, "Skips so many: `next` of the page before"}};
constexpr admin_parameter of_history[] = {{"of", text, "cluster, node:NAME or queue:ACCOUNT/QUEUE"},
                                          {"account", text, "With queue: of that queue; without both: of the cluster"},
                                          {"queue", text, "Goes with account"},
                                          {"span", R"({"type": "integer", "minimum": 60, "maximum": 86400})",
                                           "Seconds back from now, 900 if not given; longer spans come by the minute"}};
constexpr admin_parameter of_messages[] = {
    {"account", text, "Needed"},
    {"queue", text, "Needed"},
    {"state", R"({"enum": ["visible", "delayed", "claimed"]})", "Only those"},
    {"id", text, "Only ids that begin so"},
    {"order", R"({"enum": ["oldest", "newest"]})", "Which come first: the oldest if not given"},
    {"limit", R"({"type": "integer", "minimum": 1, "maximum": 200})", "50 if not given"},
    {"after", whole_number, "Goes on there: `next` of the page before"}};
constexpr admin_parameter of_why[] = {
    {"account", text, "Needed"}, {"queue", text, "Needed"}, {"id", text, "Needed: of the message"}};
constexpr admin_parameter of_takers[] = {{"account", text, "Needed"}, {"queue", text, "Needed"}};
constexpr admin_parameter of_shards[] = {{"account", text, "With queue: only the shard of that queue"},
                                         {"queue", text, "The queue need not exist"}};
constexpr admin_parameter of_dead[] = {
    {"account", text, "Only dead letters of this account"},
    {"queue", text, "Only those that lie in this queue"},
    {"from", text, "Only those that came from this queue"},
    {"reason", text, "max_claims or expired"},
    {"ids", R"({"enum": ["true", "false"]})", "true: with up to 1000 ids of each group, for ~redrive"}};
constexpr admin_parameter of_audit[] = {
    {"since", R"({"type": "string", "format": "date-time"})", "Only lines that are no earlier"},
    {"about", text, "Only lines that have this, in any case of letters"},
    {"limit", R"({"type": "integer", "minimum": 1, "maximum": 1000})", "The newest so many; 100 if not given"}};

constexpr problem_type of_actors[] = {overloaded};
constexpr problem_type of_queue[] = {malformed, queue_not_found, no_leader};
constexpr problem_type of_message[] = {malformed, queue_not_found, message_not_found, no_leader};
constexpr problem_type of_purge[] = {malformed, task_not_found, task_running, unsupported_media_type,
                                     no_leader, not_written,    overloaded};
constexpr problem_type of_malformed[] = {malformed};
constexpr problem_type of_session[] = {unsupported_media_type};
constexpr problem_type of_account[] = {account_not_found};
constexpr problem_type of_past[] = {malformed, node_not_found, overloaded};
constexpr problem_type of_named[] = {node_not_found, overloaded};
constexpr problem_type of_filter[] = {malformed, overloaded};
constexpr problem_type of_backup[] = {cluster_member,         backup_running,    no_room,
                                      unsupported_media_type, invalid_directory, backup_failed};
constexpr problem_type of_order[] = {malformed,   node_not_found, no_cluster, refused, unsupported_media_type,
                                     not_written, no_leader,      overloaded};
constexpr problem_type of_keys[] = {tenant_not_found};
constexpr problem_type of_identity_order[] = {malformed, key_not_found,          tenant_not_found,
                                              refused,   unsupported_media_type, not_written,
                                              no_leader, commit_unknown};
constexpr problem_type of_leave[] = {no_cluster, refused, unsupported_media_type, not_written, overloaded};

constexpr admin_answer of_document[] = {{200, "This document", "Document"}};
constexpr admin_answer says_status[] = {{200, "How the node is", "Status"}};
constexpr admin_answer says_config[] = {{200, "Every setting", "Settings"}};
constexpr admin_answer says_usage[] = {{200, "A page of accounts, in byte order", "Usage"}};
constexpr admin_answer says_accounts[] = {{200, "A page of accounts and tenants, in byte order", "Accounts"}};
constexpr admin_answer says_doctor[] = {{200, "The worst severity, and what was found", "Findings"}};
constexpr admin_answer says_load[] = {{200, "Counters; rates are their differences", "Load"}};
constexpr admin_answer says_backup[] = {{200, "The backup of this process, and the last good one", "Backup"}};
constexpr admin_answer began_backup[] = {{202, "The moment of the copy is now", "Backup"}};
constexpr admin_answer ended_backup[] = {{202, "It ends and leaves nothing", "Backup"}};
constexpr admin_answer says_members[] = {{200, "Nodes by name", "Members"}};
constexpr admin_answer says_shards[] = {{200, "Shards by number, the metadata shard first", "Shards"}};
constexpr admin_answer says_events[] = {{200, "Events, oldest first", "Events"}};
constexpr admin_answer says_plan[] = {{200, "The plan; with dry_run nothing but that", "Plan"}};
constexpr admin_answer says_keys[] = {{200, "A page of keys, in order of id", "Keys"}};
constexpr admin_answer changed_key[] = {{200, "Done; a new secret is shown this once", "KeyChanged"}};
constexpr admin_answer says_tenants[] = {{200, "Tenants, in order of name", "Tenants"}};
constexpr admin_answer changed_tenant[] = {{200, "Done", "TenantChanged"}};
constexpr admin_answer changed_auth[] = {{200, "Nodes may start with auth = none again", "AuthChanged"}};
constexpr admin_answer says_left[] = {{202, "The node ends, and its directory starts no more", "Left"}};
constexpr admin_answer says_brand[] = {{200, "Name, colours and links that the settings give", "Brand"}};
constexpr admin_answer says_session[] = {{200, "The cookie comes in Set-Cookie", "Session"}};
constexpr admin_answer ended_session[] = {{200, "Set-Cookie takes the cookie away", "SessionEnded"}};
constexpr admin_answer says_queues[] = {{200, "A page of queues, with sums and counts over all that match", "Queues"}};
constexpr admin_answer says_history[] = {{200, "Points at equal steps; null where nothing is known", "History"}};
constexpr admin_answer says_messages[] = {{200, "Messages in order; nothing is claimed or changed", "Messages"}};
constexpr admin_answer says_why[] = {{200, "Reasons; none: it is the next one", "Why"}};
constexpr admin_answer says_takers[] = {{200, "Messages that were taken together, by when their claims end", "Takers"}};
constexpr admin_answer says_dead[] = {{200, "Dead letters by queue, source and reason", "DeadLetters"}};
constexpr admin_answer says_purges[] = {{200, "The last 50 of the asked node, newest first", "Purges"}};
constexpr admin_answer says_purge[] = {{200, "What it would remove, and the task, if one was begun", "PurgeBegun"}};
constexpr admin_answer says_audit[] = {{200, "Lines of the asked node, newest first", "Audit"}};

constexpr admin_operation operations[] = {
    {get,
     right::operate,
     "/admin/v1/openapi.json",
     "document",
     "This description of /admin/v1",
     {},
     {},
     of_document,
     {}},
    {get,
     right::watch,
     "/admin/v1/status",
     "status",
     "How the asked node is, and what its cluster may lose",
     {},
     {},
     says_status,
     of_actors},
    {get, right::operate, "/admin/v1/config", "config", "Every setting, and its source", {}, {}, says_config, {}},
    {get,
     right::operate,
     "/admin/v1/usage",
     "usage",
     "Queues, messages and bytes of accounts over all shards",
     of_usage,
     {},
     says_usage,
     of_account},
    {get,
     right::operate,
     "/admin/v1/accounts",
     "accounts",
     "Accounts: what each holds and may hold, and how often it was refused in the last hour",
     of_accounts,
     {},
     says_accounts,
     of_account,
     right::read},
    {get,
     right::operate,
     "/admin/v1/doctor",
     "doctor",
     "What may be wrong with the cluster and each of its nodes",
     of_doctor,
     {},
     says_doctor,
     of_named},
    {get,
     right::operate,
     "/admin/v1/load",
     "load",
     "What each node of the cluster is doing",
     {},
     {},
     says_load,
     of_actors},
    {get, right::operate, "/admin/v1/backup", "backup", "How the backup is doing", {}, {}, says_backup, {}},
    {post,
     right::operate,
     "/admin/v1/backup",
     "backupCreate",
     "Begins a backup of a lone node",
     {},
     "BackupOrder",
     began_backup,
     of_backup},
    {delete_,
     right::operate,
     "/admin/v1/backup",
     "backupCancel",
     "Ends the backup under way",
     {},
     {},
     ended_backup,
     {}},
    {get,
     right::operate,
     "/admin/v1/members",
     "members",
     "Nodes: zone, state, whether they answer, what they hold and lead",
     {},
     {},
     says_members,
     of_actors},
    {get,
     right::operate,
     "/admin/v1/shards",
     "shards",
     "Every shard: leader, term, voters, members with lag",
     of_shards,
     {},
     says_shards,
     of_filter},
    {get,
     right::operate,
     "/admin/v1/events",
     "events",
     "What the cluster did of late, as the asked node saw it",
     of_events,
     {},
     says_events,
     of_filter},
    {post,
     right::operate,
     "/admin/v1/cluster",
     "order",
     "Plans or begins a change of the cluster",
     {},
     "Order",
     says_plan,
     of_order},
    {post,
     right::operate,
     "/admin/v1/leave",
     "leave",
     "Ends the asked node for good, once it holds nothing",
     {},
     "LeaveOrder",
     says_left,
     of_leave},
    {get,
     right::operate,
     "/admin/v1/queues",
     "queues",
     "Queues of all accounts: chosen, sorted, with rates and what is wrong with them",
     of_queues,
     {},
     says_queues,
     of_filter,
     right::read},
    {get,
     right::operate,
     "/admin/v1/history",
     "history",
     "How a queue, a node or the cluster was, for charts; in memory of the asked node, or of the one that is named",
     of_history,
     {},
     says_history,
     of_past,
     right::read},
    {get,
     right::operate,
     "/admin/v1/messages",
     "messages",
     "Messages of a queue with state, size and the begin of their bodies",
     of_messages,
     {},
     says_messages,
     of_queue,
     right::read},
    {get,
     right::operate,
     "/admin/v1/why",
     "why",
     "Why no worker gets a message now",
     of_why,
     {},
     says_why,
     of_message,
     right::read},
    {get,
     right::operate,
     "/admin/v1/takers",
     "takers",
     "What workers hold of a queue",
     of_takers,
     {},
     says_takers,
     of_queue,
     right::read},
    {get,
     right::operate,
     "/admin/v1/dead",
     "dead",
     "Dead letters in groups",
     of_dead,
     {},
     says_dead,
     of_filter,
     right::read},
    {get,
     right::operate,
     "/admin/v1/purge",
     "purge",
     "Purges that run or have ended",
     {},
     {},
     says_purges,
     {},
     right::take},
    {post,
     right::operate,
     "/admin/v1/purge",
     "orderPurge",
     "Removes the messages of a queue that are older than a while, in steps; or ends that",
     {},
     "PurgeOrder",
     says_purge,
     of_purge,
     right::take},
    {get,
     right::operate,
     "/admin/v1/audit",
     "audit",
     "Who ordered what at the asked node",
     of_audit,
     {},
     says_audit,
     of_malformed},
    {get, right::open, "/admin/v1/brand", "brand", "Its name and looks", {}, {}, says_brand, {}, right::open},
    {get, right::operate, "/admin/v1/session", "session", "Who asks", {}, {}, says_session, {}, right::known},
    {post,
     right::operate,
     "/admin/v1/session",
     "sessionBegin",
     "Keeps a browser signed in: the key that comes with it is good for 12 hours, by a cookie",
     {},
     "SessionOrder",
     says_session,
     of_session,
     right::known},
    {delete_,
     right::open,
     "/admin/v1/session",
     "sessionEnd",
     "Takes the cookie away",
     {},
     {},
     ended_session,
     {},
     right::open},
    {get, right::entrust, "/admin/v1/keys", "keys", "Keys, without their secrets", of_key_list, {}, says_keys, of_keys},
    {post,
     right::entrust,
     "/admin/v1/keys",
     "orderKeys",
     "Makes, rotates, disables, enables or deletes a key",
     {},
     "KeyOrder",
     changed_key,
     of_identity_order},
    {get, right::entrust, "/admin/v1/tenants", "tenants", "Tenants and their bounds", {}, {}, says_tenants, {}},
    {post,
     right::entrust,
     "/admin/v1/tenants",
     "orderTenants",
     "Makes, changes, suspends, resumes or deletes a tenant",
     {},
     "TenantOrder",
     changed_tenant,
     of_identity_order},
    {post,
     right::entrust,
     "/admin/v1/auth",
     "orderAuth",
     "Lets nodes start with auth = none where identity was on",
     {},
     "AuthOrder",
     changed_auth,
     of_identity_order},
};

} // namespace

std::span<const admin_operation> admin_operations() { return operations; }

std::optional<identity::right> right_of_account(http_method method, std::string_view path) {
  const auto wanted = method == head ? get : method;
  for (const auto& one : operations)
    if (one.path == path && one.method == wanted) return one.of_account;
  return std::nullopt;
}

identity::right right_of_admin(http_method method, std::string_view path) {
  const auto wanted = method == head ? get : method;
  for (const auto& one : operations)
    if (one.path == path && one.method == wanted) return one.need;
  return right::known;
}

} // namespace burrow
