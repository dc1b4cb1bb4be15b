// What this node shows of itself to others, and how it leaves them for good.
#include "node/admin/api/admin_api.hpp"
#include "node/admin/queues/account_views.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/queues/taker_views.hpp"
#include "node/base/files/cluster_files.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/text.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <signal.h>
#include <unistd.h>

#include <algorithm>

namespace burrow {

/// For other nodes; empty: nothing is known under that name, or the actors do not answer.
std::string admin_api::show_self(const std::string& what) {
  if (what == "load") return own_load().dump();
  if (what.starts_with(takers_asked)) return takers_told(*facts_.takers, what);
  if (what == refusals_asked) return refusals_told(*facts_.refusals, read_clocks().wall);
  if (what.starts_with(redrives_asked) || what.starts_with(redrive_ended)) return redrives_->told(what);
  if (what.starts_with(sign_outs_asked)) return sign_outs_->reply_to(what);
  if (what.starts_with(history_asked))
    return history_->page(std::chrono::seconds(parse_number(what.substr(history_asked.size())).value_or(0))).dump();
  if (what != "doctor") return {};
  const auto found = own_findings();
  return found ? to_json(*found).dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) : std::string{};
}

/// Only what holds nothing and was told to go may go: then nobody needs it, and the map names it no more. The word is
/// on disk before the process ends, so that the directory does not come back as a node that nobody knows.
http_response admin_api::leave(const job& what) {
  if (!says_json(what.content_type)) return not_json(what);
  const auto& name = facts_.with.values.node;
  if (!facts_.placement)
    return trouble(what, problem_type::no_cluster, "This node runs alone: there is nobody to leave. Stop it instead.");
  const auto known = ask_status(system_, supervisor_);
  const auto seen = picture();
  if (!known || !seen) return no_answer(what);
  const auto* const self = placement::find(seen->view.nodes, facts_.identity.node);
  const bool told = self == nullptr || self->state == placement::node_state::leaving ||
                    self->state == placement::node_state::gone;
  if (!told)
    return trouble(what, problem_type::refused, fmt::format("{0} is a member like any other. First: burrow node "
                                                            "decommission {0}", name));
  if (!known->shards.empty())
    return trouble(what, problem_type::refused, fmt::format("{} still holds {} shards, which are being moved; they "
                                                            "would lose a copy.", name, known->shards.size()));
  if (auto noted = facts_.audit->write({"cluster-leave", what.client, "begins", what.request_id, {{"node", name}}});
      !noted)
    return trouble(what, problem_type::not_written, noted.error().context);
  if (auto kept = replace_file(facts_.with.values.data, left_file, hex_id(facts_.identity.cluster) + '\n'); !kept)
    return trouble(what, problem_type::not_written, kept.error().context);
  spdlog::info("this node has left its cluster for good and ends; its directory starts no more");
  ::kill(::getpid(), SIGTERM); // as a service manager would: answers what it holds, this one too, and ends
  return json_response(202, {{"node", name}, {"left", true}});
}

} // namespace burrow
