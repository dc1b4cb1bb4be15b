#include "node/admin/identity/admin_session.hpp"

#include "actors/gateway/access/gate.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/node_process.hpp"

namespace burrow {

std::string session_cookie_for(const http_request& request, const hash128& cluster,
                               const std::shared_ptr<const secret_keys>& keys) {
  if (request.method == http_method::delete_) return session_field({}, request);
  if (request.method != http_method::post || !keys) return {};
  const auto key = sent_session(request, read_clocks().wall + session_time);
  if (!key) return {};
  const auto sealed = seal_session(*keys, cluster, *key, random_bytes(secret_nonce_bytes));
  return sealed.empty() ? std::string{} : session_field(sealed, request);
}

} // namespace burrow
