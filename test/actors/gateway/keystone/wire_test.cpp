// What Burrow reads from Keystone's responses, what it sends there, and how roles are mapped.
#include "actors/gateway/access/keystone/wire.hpp"
#include "actors/gateway/aws/common/sigv4_canonical.hpp"
#include "actors/text/json_document.hpp"
#include "cluster/identity/token.hpp"

#include <doctest/doctest.h>

namespace burrow::keystone {
namespace {

std::string token_response(const std::string& scope) {
  return R"({"token": {"expires_at": "1970-01-02T00:00:01.000000Z", "user": {"id": "u1", "name": "a\nb"})" + scope +
         "}}";
}

TEST_CASE("keystone: only a token of a project has an account") {
  const std::string project = R"(, "project": {"id": "p1", "name": "alpha"}, "roles": [{"name": "member"}])";
  const auto scoped = parse_token_facts(token_response(project)).value_or(token_facts{});
  CHECK(scoped.project_id == "p1");
  CHECK(scoped.roles == std::vector<std::string>{"member"});
  CHECK(scoped.user_name == "a?b");
  CHECK(scoped.expires == instant{86'401'000});
  for (const auto& scope : {std::string{}, std::string{R"(, "system": {"all": true}, "roles": [{"name": "admin"}])"},
                            project + R"(, "is_domain": true)"}) {
    const auto facts = parse_token_facts(token_response(scope)).value_or(token_facts{});
    CHECK(facts.user_id == "u1");
    CHECK(facts.project_id.empty());
  }
}

TEST_CASE("keystone: a malformed response grants nothing") {
  for (const auto& body : {std::string{}, std::string{"[]"}, std::string{R"({"token": 1})"}, std::string(100'000, '['),
                           token_response(R"(, "project": {"id": "../x"}, "roles": [])"),
                           token_response(R"(, "project": {"id": 7}, "roles": [])"),
                           token_response(R"(, "project": {"id": "p1"}, "roles": "admin")")}) {
    CHECK_FALSE(parse_token_facts(body));
    CHECK(parse_ec2_secret(body).empty());
  }
  CHECK(parse_ec2_secret(R"({"credential": {"secret": "s"}})") == "s");
}

TEST_CASE("keystone: a 403 rejects the token unless it names a policy rule or comes from a proxy") {
  const std::string denied = R"({"error": {"code": 403, "message": "Not authorized to perform the requested action)";
  CHECK(rejects_subject(403, denied + R"(."}})"));
  CHECK(rejects_subject(400, R"({"error": {"code": 400, "message": "Invalid input."}})"));
  CHECK(rejects_subject(404, ""));
  CHECK_FALSE(rejects_subject(403, denied + R"(: identity:validate_token."}})"));
  CHECK_FALSE(rejects_subject(403, "<html>Forbidden</html>"));
  CHECK_FALSE(rejects_subject(500, R"({"error": {"code": 500, "message": "An unexpected error."}})"));
}

TEST_CASE("keystone: a name keeps its letters, and is cut between two of them") {
  const auto name_of = [](const std::string& name) {
    const auto scope = R"(, "roles": [], "project": {"id": "p1", "name": ")" + name + "\"}";
    return parse_token_facts(token_response(scope)).value_or(token_facts{}).project_name;
  };
  CHECK(name_of(R"(L\u00e4den \u9805\u76ee\u009b\u001b)") == "L\u00e4den \u9805\u76ee??");
  std::string long_name;
  for (int i = 0; i < 64; ++i) long_name += "\u9805";
  CHECK(name_of(long_name) == long_name.substr(0, 126));
}

TEST_CASE("keystone: only Keystone's own 404 for this project is a deletion") {
  const auto state_of = [](int status, std::string_view body) { return parse_project_facts("p1", status, body).state; };
  CHECK(state_of(404, R"({"error": {"code": 404, "message": "Could not find project: p1."}})") ==
        project_state::deleted);
  CHECK(state_of(200, R"({"project": {"id": "p1", "enabled": true}})") == project_state::enabled);
  CHECK(state_of(200, R"({"project": {"id": "p1", "enabled": false}})") == project_state::disabled);
  CHECK(state_of(403, R"({"error": {"code": 403, "message": "identity:get_project"}})") == project_state::denied);
  for (const auto* body : {"", "<html>p1</html>", R"({"error": {"code": 404, "message": "Not found."}})",
                           R"({"error": {"code": 404, "message": "No route for /v3/projects/p1"}})",
                           R"({"project": {"id": "p2", "enabled": false}})"})
    for (const int status : {0, 200, 401, 403, 404, 500}) CHECK(state_of(status, body) == project_state::unknown);
}

TEST_CASE("keystone: any access id but Burrow's own may be an EC2 credential") {
  const auto secret = identity::make_secret(std::string(identity::secret_chance_bytes, 'x')).value_or("");
  for (const auto* id : {"me", "AKIAIOSFODNN7EXAMPLE", "a.b+c@d"}) CHECK(is_ec2_access_id(id));
  for (const auto& id : {std::string{}, std::string{"a\nb"}, std::string(256, 'a'), secret,
                         identity::make_id(std::string(identity::id_chance_bytes, 'x'))})
    CHECK_FALSE(is_ec2_access_id(id));
}

TEST_CASE("keystone: times are UTC, with or without fraction and Z") {
  for (const auto* text : {"2015-08-30T12:36:00.000000Z", "2015-08-30T12:36:00Z", "2015-08-30T12:36:00",
                           "2015-08-30T12:36:00.9", "2015-08-30T12:36:00+00:00"})
    CHECK(parse_time(text) == instant{1'440'938'160'000});
  for (const auto* text :
       {"", "2015-08-30", "2015-02-30T12:36:00Z", "2015-08-30T24:00:00Z", "2015-08-30T12:36:00+02:00"})
    CHECK_FALSE(parse_time(text));
}

TEST_CASE("keystone: keys and their secrets are never sent as tokens") {
  const auto secret = identity::make_secret(std::string(identity::secret_chance_bytes, 'x')).value_or("");
  CHECK(may_be_token("gAAAA" + std::string(178, 'x')));
  CHECK_FALSE(may_be_token(secret));
  CHECK_FALSE(may_be_token("brw_" + secret));
  CHECK_FALSE(may_be_token("short"));
  CHECK_FALSE(may_be_token(std::string(2049, 'x')));
  CHECK_FALSE(may_be_token(std::string(40, 'x') + "\r\nX-Auth-Token: y"));
}

TEST_CASE("keystone: the strongest mapped role counts, and no role maps to operator") {
  const auto roles = role_map::parse("Member:owner, reader : reader,queue:send:producer").value();
  CHECK(roles.role_for({"reader", "MEMBER"}) == identity::role::owner);
  CHECK(roles.role_for({"queue:send", "reader"}) == identity::role::producer);
  CHECK_FALSE(roles.role_for({"admin"}));
  const auto of_jobs = role_map::parse("send:producer, take:consumer, work:worker, own:owner, see:reader").value();
  CHECK(of_jobs.role_for({"send", "see", "take"}) == identity::role::worker);
  CHECK(of_jobs.role_for({"work", "take"}) == identity::role::worker);
  CHECK(of_jobs.role_for({"work", "own"}) == identity::role::owner);
  for (const auto* text : {"", "member", "member:boss", "admin:operator", "a:monitor", "a:owner,", "a:owner,A:reader"})
    CHECK_FALSE(role_map::parse(text).ok());
}

/// The candidates of a request with this query that Keystone can verify.
std::vector<signed_parts> verifiable(std::string_view method, std::string_view query, const std::string& digits,
                                     const std::string& signed_headers = "host;x-amz-date") {
  http_request request;
  request.method_text = method;
  request.path = "/1/a%20b";
  request.query = query;
  request.fields = {{"Host", "sqs.test"}, {"X-Amz-Date", "20150830T123600Z"}, {"Cookie", "private"}};
  const sqs::signature with{"id", "20150830", "r", "sqs", "20150830T123600Z", signed_headers, digits, 0, {}};
  auto out = sqs::signed_candidates(request, with);
  std::erase_if(out, [](const signed_parts& one) { return !can_verify(one); });
  return out;
}

TEST_CASE("keystone: it gets the signed parts of a request and nothing else") {
  const auto candidates = verifiable("GET", "Action=List%20Queues&X-Amz-Signature=1", std::string(64, 'a'));
  REQUIRE(candidates.size() == 1);
  const auto sent = parse_json(ec2_body(candidates.front())).at("credentials");
  CHECK(sent.at("path") == "/1/a%2520b");
  CHECK(sent.at("params").dump() == R"({"Action":"List Queues"})");
  CHECK(sent.at("body_hash") == "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  CHECK(sent.at("headers").size() == 3);
  CHECK(sent.at("headers").at("X-Amz-Date") == "20150830T123600Z");
  CHECK(sent.at("headers").at("Authorization") ==
        "AWS4-HMAC-SHA256 Credential=id/20150830/r/sqs/aws4_request, SignedHeaders=host;x-amz-date, Signature=" +
            std::string(64, 'a'));
}

TEST_CASE("keystone: it is not asked about a request of which it would verify only a part") {
  const std::string digits(64, 'a');
  CHECK(verifiable("POST", "", digits).size() == 1);
  CHECK(verifiable("POST", "Action=PurgeQueue", digits).empty());
  CHECK(verifiable("GET", "Action=PurgeQueue&Action=ListQueues", digits).empty());
  CHECK(verifiable("GET", "SignatureVersion=2", std::string(43, 'a') + "=").empty());
  CHECK(verifiable("GET", "", digits, "host, Signature=x;x-amz-target").empty());
  CHECK(verifiable("GET", "SignatureVersion=0", digits).empty());
  CHECK(verifiable("GET", "", digits, "host;host").empty());
}

} // namespace
} // namespace burrow::keystone
