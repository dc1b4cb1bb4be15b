// /admin/v1/backup. tasks/backup_task.hpp does the copying.
#include "actors/gateway/text/json_syntax.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/identity/key_secrets.hpp"

namespace burrow {
namespace {

http_response backup_response(const admin_context& admin, int status) {
  auto out = admin.backup->status();
  out["readable_secrets"] = count_readable_secrets(*admin.facts.identities);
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

} // namespace

http_response serve_backup(admin_context& admin, const admin_request&) { return backup_response(admin, 200); }

http_response serve_backup_create(admin_context& admin, const admin_request& request) {
  // A follower may lack what was acknowledged, and not every shard need be here: it would be no copy of anything.
  const auto seen = admin.facts.placement ? admin.cluster() : std::nullopt;
  if (admin.facts.placement && (!seen || seen->view.nodes.size() > 1))
    return admin_error(request, problem_type::cluster_member,
                       "One node may not have everything that the cluster acknowledged, and backups of a whole cluster "
                       "are not supported.");
  const auto& body = request.body;
  if (!body.is_object() || body.size() != 1 || !body.contains("directory") || !body["directory"].is_string())
    return admin_error(request, problem_type::invalid_directory,
                       with_syntax_error("The body must be {\"directory\": \"/absolute/path\"}.", request.body_text));
  const std::string directory = body["directory"];
  if (directory.find('\0') != std::string::npos || directory.size() > 4000)
    return admin_error(request, problem_type::invalid_directory,
                       "The path must have at most 4000 bytes and no NUL character.");
  const auto begun = admin.backup->start({directory, request.client, request.request_id, shards_out_of_service(admin)});
  if (begun) return backup_response(admin, 202);
  const auto& why = begun.error();
  const bool failed = why == errc::io_failed || why == errc::sync_failed;
  if (why != errc::busy)
    static_cast<void>(admin.facts.audit->write({"backup-create",
                                                request.client,
                                                failed ? "failed" : "refused",
                                                request.request_id,
                                                {{"directory", directory}, {"why", why.context}}}));
  if (why == errc::busy)
    return admin_error(request, problem_type::backup_running,
                       "Only one backup can run at a time. Wait for it or cancel it.");
  return admin_error(request,
                     why == errc::no_space ? problem_type::no_room
                     : failed              ? problem_type::backup_failed
                                           : problem_type::invalid_directory,
                     why.context);
}

http_response serve_backup_cancel(admin_context& admin, const admin_request& request) {
  admin.backup->cancel(request.client, request.request_id);
  return backup_response(admin, 202);
}

} // namespace burrow
