// Routes about this node alone: the OpenAPI document, settings, branding, the audit log, and leaving the cluster.
// Also the upgrade, whose work is in tasks/upgrade_task.hpp.
#include "actors/gateway/access/forwarded.hpp"
#include "cluster/queue/types/version.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_oidc.hpp"
#include "node/admin/api/admin_openapi.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/common/cluster_audit.hpp"
#include "node/base/files/cluster_files.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/settings/brand.hpp"
#include "node/base/text.hpp"
#include "node/base/url_passwords.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <signal.h>
#include <unistd.h>

namespace burrow {

http_response serve_document(admin_context& admin, const admin_request& request) {
  http_response out;
  out.fields.emplace_back("Content-Type", "application/json");
  out.body = with_openapi_server(admin_document(admin.facts.with.values.auth != "none"), request.prefix);
  return out;
}

http_response serve_config(admin_context& admin, const admin_request&) {
  auto out = nlohmann::ordered_json::array();
  const auto table = settings_table();
  for (std::size_t i = 0; i < table.size(); ++i) {
    out.push_back({{"key", table[i].key},
                   {"value", mask_url_passwords(value_of(table[i], admin.facts.with.values))},
                   {"source", admin.facts.with.sources[i]}});
  }
  return json_response(200, out);
}

http_response serve_brand(admin_context& admin, const admin_request& request) {
  // The node checked these settings when it started.
  auto brand = brand_json(admin.facts.with.values, request.viewer.has_value()).value();
  if (const auto issuers = sign_in_issuers(admin); !issuers.empty()) brand["issuers"] = issuers;
  return json_response(200, brand);
}

http_response serve_audit(admin_context& admin, const admin_request& request) {
  const auto& directory = admin.facts.with.values.data;
  const auto parsed = parse_audit_choice(request.query);
  if (const auto* const wrong = std::get_if<problem>(&parsed)) return admin_response(request, *wrong);
  const auto& choice = std::get<audit_choice>(parsed);
  const auto all_nodes = query_value(request.query, "all_nodes");
  const auto after = audit_cursor::parse(query_value(request.query, "after"));
  if (!after) return admin_error(request, problem_type::malformed, "after must be `next` of the previous page.");
  if (all_nodes.empty() || all_nodes == "false") {
    nlohmann::ordered_json page{{"entries", read_audit_entries(directory, after->query_for({}, choice))}};
    const bool is_truncated = is_audit_log_truncated(directory);
    return json_response(200, with_audit_continuation(std::move(page), choice, *after, is_truncated));
  }
  if (all_nodes != "true") return admin_error(request, problem_type::malformed, "all_nodes must be true or false.");
  if (choice.about.size() > audit_about_bytes_max)
    return admin_error(request, problem_type::malformed,
                       fmt::format("With all_nodes, about may have at most {} bytes.", audit_about_bytes_max));
  const auto seen = admin.cluster();
  if (!seen) return actors_timed_out(request);
  return json_response(200,
                       read_cluster_audit(*admin.others, *seen, admin.facts.identity.node, directory, choice, *after));
}

/// Only what holds nothing and was told to go may go: then nobody needs it, and the map names it no more. The word is
/// on disk before the process ends, so that the directory does not come back as a node that nobody knows.
http_response serve_leave(admin_context& admin, const admin_request& request) {
  const auto& name = admin.facts.with.values.node;
  if (!admin.facts.cluster)
    return admin_error(request, problem_type::no_cluster,
                       "This node is not part of a cluster. Stop the process instead.");
  const auto known = ask_status(admin.system, admin.supervisor);
  const auto seen = admin.cluster();
  if (!known || !seen) return actors_timed_out(request);
  const auto* const self = placement::find(seen->view.nodes, admin.facts.identity.node);
  const bool told =
      self == nullptr || self->state == placement::node_state::leaving || self->state == placement::node_state::gone;
  if (!told)
    return admin_error(
        request, problem_type::refused,
        fmt::format("{0} is still an active member. Decommission it first: burrow node decommission {0}", name));
  if (!known->shards.empty())
    return admin_error(
        request, problem_type::refused,
        fmt::format(
            "{} still has replicas of {} shards. Wait until they have moved, or these shards would lose a replica.",
            name, known->shards.size()));
  if (auto noted =
          admin.facts.audit->write({"cluster-leave", request.client, "begins", request.request_id, {{"node", name}}});
      !noted)
    return admin_error(request, problem_type::not_written, noted.error().context);
  if (auto kept = replace_file(admin.facts.with.values.data, left_file, hex_id(admin.facts.identity.cluster) + '\n');
      !kept)
    return admin_error(request, problem_type::not_written, kept.error().context);
  spdlog::info("this node has left its cluster permanently and is stopping; its data directory cannot be used again");
  ::kill(::getpid(), SIGTERM); // as a service manager would: answers what it holds, this one too, and ends
  return json_response(202, {{"node", name}, {"left", true}});
}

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
  const auto version = request.body.value("version", nlohmann::ordered_json());
  if (version != state->supported && version >= queue::version_first && version <= state->version)
    return serve_upgrade(admin, request);
  if (version != state->supported)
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
