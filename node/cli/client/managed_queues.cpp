#include "node/cli/client/managed_queues.hpp"

#include "node/base/text.hpp"

namespace burrow {

bool is_unmanaged(cli_client& client, const http_reply& reply) {
  if (reply.status != 403) return false;
  const auto caller = client.send("GET", "/admin/v1/endpoints", {.expected = {403, 404}});
  if (caller.status != 200 || text_of(json_of(caller, "urls"), "role") != "owner") throw failure_of(reply);
  return true;
}

bool is_unmanaged(cli_client& client, const named_queue& target) {
  return is_unmanaged(client, client.send("GET", target.path() + "/~settings", {.expected = {403}}));
}

void warn_of_unmanaged(const std::set<std::string>& names) {
  for (const auto& name : names)
    fmt::print(stderr, "warning: {} is left out, because you can read it, but not manage it\n", one_line(name, 200));
}

} // namespace burrow
