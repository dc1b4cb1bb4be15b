// /admin/v1/backup and /admin/v1/restore. The work is in backup/cluster_backups.hpp and tasks/backup_task.hpp.
#include "actors/gateway/api/names.hpp"
#include "actors/text/json_syntax.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/identity/key_secrets.hpp"
#include "node/base/node_process.hpp"

#include <algorithm>

namespace burrow {
namespace {

constexpr const char* invalid_path_detail = "The path must have at most 4000 bytes and no NUL character.";

bool is_path_text(const std::string& path) { return path.find('\0') == std::string::npos && path.size() <= 4000; }

bool is_copying_store(const admin_context& admin) { return admin.backup->status()["state"] == "running"; }

http_response backup_response(const admin_context& admin, int status) {
  // A copy of the store must not depend on shard 0, which may be the reason for it.
  auto out = is_copying_store(admin) ? nlohmann::ordered_json() : admin.backups->status(admin.single_backup_began);
  if (out.is_null())
    out = admin.backup->status();
  else
    out["last"] = admin.backup->last();
  out["readable_secrets"] =
      admin.facts.with.values.backup_key_file.empty() ? count_readable_secrets(*admin.facts.identities) : 0;
  if (const auto& s = admin.facts.with.values; !s.backup_to.empty()) {
    out["schedule"] = {{"to", s.backup_to}, {"every_s", s.backup_every}, {"keep", s.backup_keep}};
    if (s.backup_max_age > 0) out["schedule"]["max_age_s"] = s.backup_max_age;
  }
  if (auto problem = admin.backups->problem(); !problem.empty()) out["problem"] = std::move(problem);
  return json_response(status, out);
}

std::vector<std::uint16_t> shards_out_of_service(const admin_context& admin) {
  std::vector<std::uint16_t> out;
  const auto known = ask_status(admin.system, admin.supervisor);
  if (!known) return out;
  for (const auto& s : known->shards)
    if (s.replica.damaged || s.replica.quarantined) out.push_back(s.shard.value);
  return out;
}

bool is_backup_order(const nlohmann::ordered_json& body) {
  if (!body.is_object()) return false;
  for (const auto& [name, value] : body.items()) {
    const bool is_flag = name == "incremental" || name == "full" || name == "partial";
    if (name == "directory" ? !value.is_string() : !is_flag || !value.is_boolean()) return false;
  }
  return true;
}

/// A single node that is given a new directory copies its store there, in the format that 0.1.0 reads.
bool is_single_node_backup(const admin_context& admin, const std::string& directory) {
  if (!admin.facts.with.values.backup_key_file.empty()) return false; // that format is never encrypted
  if (looks_like_url(directory) || admin.backups->is_configured_target(directory) || is_directory_target(directory))
    return false;
  if (!admin.facts.cluster) return true;
  const auto seen = admin.cluster();
  return seen && seen->view.nodes.size() <= 1; // none until it has founded its cluster
}

result<void> start_single_node_backup(admin_context& admin, const admin_request& request,
                                      const std::string& directory) {
  if (admin.backups->is_running()) return errc::busy;
  auto begun = admin.backup->start({directory, request.client, request.request_id, shards_out_of_service(admin)});
  if (begun) admin.single_backup_began = read_clocks().wall;
  return begun;
}

http_response start_response(const admin_context& admin, const admin_request& request, const char* event,
                             const std::string& directory, const result<void>& begun) {
  if (begun) return backup_response(admin, 202);
  const auto& why = begun.error();
  if (why == errc::busy)
    return admin_error(request, problem_type::backup_running,
                       "Only one backup can run at a time, and none during a restore. Wait for it or cancel it. If its "
                       "node has stopped, retry after 30 seconds.");
  const bool failed = why == errc::io_failed || why == errc::sync_failed;
  static_cast<void>(admin.facts.audit->write({event,
                                              request.client,
                                              failed ? "failed" : "refused",
                                              request.request_id,
                                              {{"directory", directory}, {"why", why.context}}}));
  if (why == errc::unavailable) return admin_response(request, problem_from(why));
  return admin_error(request,
                     why == errc::no_space ? problem_type::no_room
                     : failed              ? problem_type::backup_failed
                                           : problem_type::invalid_directory,
                     why.context);
}

} // namespace

http_response serve_backup(admin_context& admin, const admin_request&) { return backup_response(admin, 200); }

http_response serve_backup_create(admin_context& admin, const admin_request& request) {
  const auto& body = request.body;
  if (!is_backup_order(body))
    return admin_error(request, problem_type::invalid_directory,
                       with_syntax_error("The body must be {\"directory\": \"/absolute/path\"}, optionally with the "
                                         "booleans incremental, full and partial.",
                                         request.body_text));
  const auto directory = body.value("directory", admin.facts.with.values.backup_to);
  if (directory.empty())
    return admin_error(request, problem_type::invalid_directory, "Name a directory, or set backup.to on the node.");
  if (!is_path_text(directory)) return admin_error(request, problem_type::invalid_directory, invalid_path_detail);
  result<void> begun = errc::busy;
  if (!body.value("incremental", false) && is_single_node_backup(admin, directory))
    begun = start_single_node_backup(admin, request, directory);
  else if (!is_copying_store(admin))
    begun = admin.backups->start_backup(
        {directory, body.value("partial", false), body.value("full", false), request.client, request.request_id});
  return start_response(admin, request, "backup-create", directory, begun);
}

http_response serve_backup_cancel(admin_context& admin, const admin_request& request) {
  if (is_copying_store(admin))
    admin.backup->cancel(request.client, request.request_id);
  else if (const auto sent = admin.backups->cancel(request.client, request.request_id); !sent)
    return admin_error(request, problem_type::unavailable, sent.error().context);
  return backup_response(admin, 202);
}

http_response serve_tenant_restore(admin_context& admin, const admin_request& request) {
  const auto& body = request.body;
  const auto invalid = [&](const char* detail) {
    return admin_error(request, problem_type::invalid_parameter, detail);
  };
  for (const auto& [name, value] : body.items())
    if (name == "accept_loss" || name == "dry_run" || name == "start_over" ? !value.is_boolean() : !value.is_string())
      return invalid("Every field must be a string, except for the booleans accept_loss, dry_run and start_over.");
  const auto tenant = body.value("tenant", ""), as = body.value("as", tenant), ttl = body.value("ttl", "keep");
  const auto from = body.value("from", admin.facts.with.values.backup_to);
  if (!name_problem(tenant).empty() || !name_problem(as).empty())
    return invalid("tenant and as must be valid account names.");
  const auto queue = body.value("queue", ""), as_queue = body.value("as_queue", queue);
  const bool is_dry_run = body.value("dry_run", false);
  if (!body.contains("queue") && (body.contains("as_queue") || is_dry_run))
    return invalid("as_queue and dry_run need queue.");
  if (body.contains("queue") && (!name_problem(queue).empty() || !name_problem(as_queue).empty()))
    return invalid("queue and as_queue must be valid queue names.");
  if (ttl != "keep" && ttl != "restart") return invalid("ttl must be keep or restart.");
  if (from.empty()) return invalid("Name the backup's location with from, or set backup.to on the node.");
  if (!is_path_text(from)) return invalid(invalid_path_detail);
  const auto begun =
      is_copying_store(admin)
          ? result<void>(errc::busy)
          : admin.backups->start_restore({from, body.value("id", ""), tenant, as, ttl == "restart", request.client,
                                          request.request_id, body.value("accept_loss", false), queue, as_queue,
                                          is_dry_run, body.value("start_over", false)});
  return start_response(admin, request, "tenant-restore", from, begun);
}

} // namespace burrow
