// The functions that the rows of admin_routes.cpp point at, by the file that defines them.
#pragma once

#include "actors/gateway/api/http.hpp"

namespace burrow {

struct admin_context;
struct admin_request;

/// Runs on a request thread, and may block for a bounded time.
using admin_route_handler = http_response(admin_context& admin, const admin_request& request);
/// Runs on the HTTP thread before the request is queued, and must not block. Copies what a handler needs of the
/// headers.
using admin_header_reader = void(const admin_context& admin, const http_request& http, admin_request& request);

// admin_accounts.cpp
admin_route_handler serve_usage, serve_accounts, serve_traffic, serve_endpoints, serve_queue;
// admin_backup.cpp
admin_route_handler serve_backup, serve_backup_create, serve_backup_cancel, serve_tenant_restore;
// admin_cluster.cpp
admin_route_handler serve_members, serve_shards, serve_events, serve_cluster_change;
// admin_doctor.cpp
admin_route_handler serve_doctor;
// admin_identity.cpp
admin_route_handler serve_keys, serve_key_change, serve_tenants, serve_tenant_change, serve_auth_change;
admin_route_handler serve_orphans, serve_url_revocation;
admin_route_handler serve_session, serve_sign_out;
admin_header_reader read_session_headers;
// admin_load.cpp
admin_route_handler serve_load;
// admin_node.cpp
admin_route_handler serve_document, serve_config, serve_brand, serve_audit, serve_leave;
admin_route_handler serve_upgrade, serve_upgrade_finalize;
// admin_oidc.cpp
admin_route_handler serve_key_review, serve_token_explanation, serve_sign_in_start, serve_sign_in_finish;
admin_header_reader read_sign_in_headers;
// admin_queues.cpp
admin_route_handler serve_queues, serve_history, serve_messages, serve_why, serve_takers, serve_dead_letters;
admin_route_handler serve_purges, serve_purge_change, serve_match, serve_cron, serve_parts;
admin_route_handler serve_selection, serve_message_deletion, serve_retry_errors, serve_kinds, serve_message_retry;
// admin_status.cpp
admin_route_handler serve_status;

} // namespace burrow
