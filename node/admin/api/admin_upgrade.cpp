// /admin/v1/upgrade. tasks/upgrade_task.hpp does the work.
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"

#include <fmt/format.h>

namespace burrow {

http_response serve_upgrade(admin_context& admin, const admin_request& request) {
  const auto state = admin.upgrade->state();
  if (!state) return actors_timed_out(request);
  auto out = upgrade_json(*state);
  out["last_backup"] = admin.backup->last();
  return json_response(200, out);
}

http_response serve_upgrade_finalize(admin_context& admin, const admin_request& request) {
  const auto state = admin.upgrade->state();
  if (!state) return actors_timed_out(request);
  // The caller names the version, so that a repeated request cannot finalize a later upgrade.
  if (request.body.value("version", nlohmann::ordered_json()) != state->supported)
    return admin_error(
        request, problem_type::malformed,
        fmt::format("The field version must be {}, the version that this node supports.", state->supported));
  const auto done = admin.upgrade->finalize(*state, request.client, request.request_id);
  if (done) return serve_upgrade(admin, request);
  const auto& why = done.error();
  if (why == errc::invalid_parameter) return admin_error(request, problem_type::refused, why.context);
  return admin_error(request, why == errc::unknown_outcome ? problem_type::commit_unknown : problem_type::not_written,
                     why.context);
}

} // namespace burrow
