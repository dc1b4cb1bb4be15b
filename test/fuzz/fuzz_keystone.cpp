// Keystone's responses and the role map: what the parsers return is safe to put into URLs, logs and tenant names.
#include "actors/gateway/access/keystone/wire.hpp"
#include "actors/gateway/text/json_document.hpp"
#include "cluster/base/assert.hpp"

#include <algorithm>
#include <tuple>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto facts = keystone::parse_token_facts(text)) {
    BURROW_ASSERT(keystone::is_id(facts->user_id) && facts->expires > no_instant);
    BURROW_ASSERT(facts->project_id.empty() || keystone::is_id(facts->project_id));
    BURROW_ASSERT(
        std::ranges::all_of(facts->user_name + facts->project_name, [](char c) { return c >= 0x20 && c < 0x7F; }));
  }
  std::ignore = keystone::parse_ec2_secret(text);
  std::ignore = keystone::parse_time(text);
  if (const auto roles = keystone::role_map::parse(text))
    BURROW_ASSERT(!is_of_service(roles->role_for({"admin"}).value_or(identity::role::reader)));

  signed_parts request;
  request.path = text;
  request.parameters.emplace(text, text);
  BURROW_ASSERT(!parse_json(keystone::ec2_body(request)).is_discarded());
  return 0;
}
