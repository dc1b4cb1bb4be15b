#include "actors/gateway/zaqar/routes.hpp"

#include "actors/gateway/zaqar/handlers/handlers.hpp"

namespace burrow::zaqar {
namespace {

using identity::right;

// The busiest routes come first. Sharing needs an owner, because a URL outlives the key that created it.
// Workers of any role begin with a PUT of their queue; it needs an owner only if it creates the queue.
// Reading subscriptions needs an owner, because their URLs and headers often contain credentials.
// clang-format off
constexpr std::array route_table = {
    route{"POST",   "/v2/queues/@/messages",                right::insert, post_messages,   "zaqar_post"},
    route{"POST",   "/v2/queues/@/claims",                  right::take,   create_claim,    "zaqar_claim"},
    route{"DELETE", "/v2/queues/@/messages/*",              right::take,   delete_message,  "zaqar_delete"},
    route{"DELETE", "/v2/queues/@/messages",                right::take,   delete_messages, "zaqar_delete"},
    route{"GET",    "/v2/queues/@/messages",                right::read,   show_messages,   "zaqar_list"},
    route{"GET",    "/v2/queues/@/messages/*",              right::read,   show_message,    "zaqar_list"},
    route{"GET",    "/v2/queues/@/claims/*",                right::read,   show_claim,      "zaqar_claim"},
    route{"PATCH",  "/v2/queues/@/claims/*",                right::take,   renew_claim,     "zaqar_claim"},
    route{"DELETE", "/v2/queues/@/claims/*",                right::take,   release_claim,   "zaqar_claim"},
    route{"DELETE", "/v1.1/queues/@/messages",              right::take,   pop_as_in_v1_1,  "zaqar_delete"},
    route{"GET",    "/v2/queues",                           right::read,   show_queues},
    route{"GET",    "/v2/queues/@",                         right::read,   show_queue},
    route{"PUT",    "/v2/queues/@",                         right::known,  create_queue},
    route{"PATCH",  "/v2/queues/@",                         right::manage, patch_queue},
    route{"DELETE", "/v2/queues/@",                         right::manage, delete_queue},
    route{"GET",    "/v2/queues/@/stats",                   right::read,   show_stats},
    route{"POST",   "/v2/queues/@/purge",                   right::manage, purge_queue},
    route{"POST",   "/v2/queues/@/share",                   right::manage, share_queue},
    route{"GET",    "/v2/queues/@/subscriptions",           right::manage, show_subscriptions},
    route{"POST",   "/v2/queues/@/subscriptions",           right::manage, create_subscription},
    route{"GET",    "/v2/queues/@/subscriptions/*",         right::manage, show_subscription},
    route{"PATCH",  "/v2/queues/@/subscriptions/*",         right::manage, patch_subscription},
    route{"DELETE", "/v2/queues/@/subscriptions/*",         right::manage, delete_subscription},
    route{"PUT",    "/v2/queues/@/subscriptions/*/confirm", right::manage, confirm_subscription},
    route{"GET",    "/",                                    right::open,   show_versions},
    route{"GET",    "/v2/",                                 right::known,  show_home},
    route{"GET",    "/v2/ping",                             right::known,  ping},
    route{"HEAD",   "/v2/ping",                             right::known,  ping},
    route{"GET",    "/v2/health",                           right::known,  show_health},
    route{"GET",    "/v2/pools",                            right::known,  list_nothing},
    route{"GET",    "/v2/pools/*",                          right::known,  find_nothing},
    route{"PUT",    "/v2/pools/*",                          right::known,  refuse_pool_change},
    route{"PATCH",  "/v2/pools/*",                          right::known,  refuse_pool_change},
    route{"DELETE", "/v2/pools/*",                          right::known,  refuse_pool_change},
    route{"GET",    "/v2/flavors",                          right::known,  list_nothing},
    route{"GET",    "/v2/flavors/*",                        right::known,  find_nothing},
    route{"PUT",    "/v2/flavors/*",                        right::known,  refuse_pool_change},
    route{"PATCH",  "/v2/flavors/*",                        right::known,  refuse_pool_change},
    route{"DELETE", "/v2/flavors/*",                        right::known,  refuse_pool_change},
};
// clang-format on

/// Sets the queue and id of `out` if the path matches. A queue's name may be empty, so that it is refused as a name.
bool fits_pattern(std::string_view pattern, std::string_view path, route_match& out) {
  std::optional<std::string_view> name;
  std::string_view id;
  for (const char c : pattern) {
    if (c != '@' && c != '*') {
      if (!path.starts_with(c)) return false;
      path.remove_prefix(1);
      continue;
    }
    const auto segment = path.substr(0, path.find('/'));
    path.remove_prefix(segment.size());
    if (c == '@')
      name = segment;
    else if ((id = segment).empty())
      return false;
  }
  if (!path.empty()) return false;
  out.queue = name;
  out.id = id;
  return true;
}

} // namespace

route_match match_route(std::string_view method, std::string_view path) {
  route_match out;
  for (const auto& row : route_table) {
    if (row.method != method || !fits_pattern(row.pattern, path, out)) continue;
    out.row = &row;
    return out;
  }
  if (path.starts_with("/v1.1/")) return out; // only its one request exists
  for (const auto& row : route_table)
    if (fits_pattern(row.pattern, path, out)) out.allowed.append(out.allowed.empty() ? "" : ", ").append(row.method);
  return out;
}

} // namespace burrow::zaqar
