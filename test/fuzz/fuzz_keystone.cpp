// Keystone's responses and the role map: what the parsers return is safe to put into URLs, logs and tenant names.
#include "actors/gateway/access/keystone/wire.hpp"
#include "actors/text/json_document.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/base/assert.hpp"

#include <algorithm>
#include <tuple>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace burrow;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto facts = keystone::parse_token_facts(text)) {
    BURROW_ASSERT(keystone::is_id(facts->user_id) && facts->expires > no_instant);
    BURROW_ASSERT(facts->project_id.empty() || keystone::is_id(facts->project_id));
    const auto names = facts->user_name + facts->project_name;
    BURROW_ASSERT(utf8_is_valid(names) && facts->project_name.size() <= identity::label_bytes_max);
    BURROW_ASSERT(
        std::ranges::none_of(names, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; }));
  }
  for (const int status : {200, 403, 404}) {
    const auto project = keystone::parse_project_facts("p1", status, text);
    BURROW_ASSERT(project.domain_id.empty() || keystone::is_id(project.domain_id));
    std::ignore = keystone::rejects_subject(status, text);
  }
  std::ignore = keystone::allows({{"GET", std::string{text.substr(0, size / 2)}}}, "GET", text.substr(size / 2));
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
