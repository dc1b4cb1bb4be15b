// Signatures against AWS's own vectors (aws-sig-v4-test-suite, as in awslabs/aws-c-auth, tests/aws-signing-test-suite),
// and with each part of a request changed after it was signed.
#include "actors/gateway/aws/common/sigv4.hpp"

#include <doctest/doctest.h>

#include <list>

namespace burrow::sqs {
namespace {

constexpr std::string_view secret = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY";
constexpr instant signed_at{1'440'938'160'000}; // 20150830T123600Z

using header_list = std::vector<std::pair<std::string, std::string>>;

struct signed_request {
  std::string method = "GET", target = "/";
  header_list headers;
  std::string body{}, signed_headers = "host;x-amz-date", digits{};
  instant now = signed_at;
  std::string scope = "AKIDEXAMPLE/20150830/us-east-1/service/aws4_request", date = "20150830T123600Z",
              host = "example.amazonaws.com";

  /// What is wrong with it.
  [[nodiscard]] std::optional<fault> judge(const signature_checker& by, std::string_view with = secret,
                                           std::shared_ptr<const void> owner = {}) const {
    auto fields = headers;
    fields.emplace_back("Host", host);
    fields.emplace_back("X-Amz-Date", date);
    if (!digits.empty())
      fields.emplace_back("Authorization", "AWS4-HMAC-SHA256 Credential=" + scope +
                                               ", SignedHeaders=" + signed_headers + ",Signature=" + digits);
    http_request r;
    r.method_text = method;
    r.target = target;
    r.path = r.target.substr(0, r.target.find('?'));
    if (r.path.size() < r.target.size()) r.query = r.target.substr(r.path.size() + 1);
    for (const auto& [name, value] : fields) r.fields.emplace_back(name, value);
    r.body = body;
    r.received = now;
    const auto read = read_signature(r);
    if (const auto* why = std::get_if<refusal>(&read)) return why->why;
    const auto why = by.check(r, std::get<signature>(read), with, std::move(owner));
    return why ? std::optional{why->why} : std::nullopt;
  }
};

signed_request form() {
  return {"POST",
          "/",
          {{"Content-Type", "application/x-www-form-urlencoded"}},
          "Param1=value1",
          "content-type;host;x-amz-date",
          "ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a"};
}

TEST_CASE("AWS's own vectors are good") {
  const signature_checker by;
  const std::string vanilla = "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31";
  const std::string letters = "-._~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  const std::string two = "host;my-header1;x-amz-date";
  const signed_request all[] = {
      {"GET", "/", {}, {}, "host;x-amz-date", vanilla},
      {"GET", "/./", {}, {}, "host;x-amz-date", vanilla},
      {"GET",
       "/example space/",
       {},
       {},
       "host;x-amz-date",
       "652487583200325589f1fba4c7e578f72c47cb61beeca81406b39ddec1366741"},
      {"GET",
       "/\xE1\x88\xB4",
       {},
       {},
       "host;x-amz-date",
       "8318018e0b0f223aa2bbf98705b62bb787dc9c0e678f255a891fd03141be5d85"},
      {"GET",
       "/",
       {{"My-Header1", " value1"}, {"My-Header2", " \"a   b   c\" "}},
       {},
       "host;my-header1;my-header2;x-amz-date",
       "acc3ed3afb60bb290fc8d2dd0098b9911fcaa05412b367055dee359757a9c736"},
      {"GET",
       "/",
       {{"My-Header1", "value2"}, {"My-Header1", "value2"}, {"My-Header1", "value1"}},
       {},
       two,
       "c9d5ea9f3f72853aea855b47ea873832890dbdd183b4468f858259531a5138ea"},
      {"GET",
       "/?Param2=value2&Param1=value1",
       {},
       {},
       "host;x-amz-date",
       "b97d918cfa904a5beff61c982a1b6f458b799221646efd99d3219ec94cdf2500"},
      {"GET",
       "/?" + letters + "=" + letters,
       {},
       {},
       "host;x-amz-date",
       "9c3e54bfcdf0b19771a7f523ee5669cdf59bc7cc0884027167c21bb143a40197"},
      {"POST",
       "/",
       {{"My-Header1", "value1"}},
       {},
       two,
       "c5410059b04c1ee005303aed430f6e6645f61f4dc9e1461ec8f8916fdf18852c"},
      {"POST",
       "/?Param1=value1",
       {},
       {},
       "host;x-amz-date",
       "28038455d6de14eafc1f9222cf5aa6f1a96197d7deb8263271d420d138af7f11"},
      form(),
  };
  for (const auto& one : all) CHECK_MESSAGE(one.judge(by) == std::nullopt, one.method << " " << one.target);
}

TEST_CASE("a request with one thing changed is refused") {
  const signature_checker by;
  const auto why = [&](auto change) {
    auto one = form();
    change(one);
    return one.judge(by);
  };
  REQUIRE(why([](auto&) {}) == std::nullopt);
  CHECK(why([](auto& r) { r.method = "GET"; }) == fault::wrong_signature);
  CHECK(why([](auto& r) { r.target = "/a"; }) == fault::wrong_signature);
  CHECK(why([](auto& r) { r.target = "/?a=b"; }) == fault::wrong_signature);
  CHECK(why([](auto& r) { r.host = "other"; }) == fault::wrong_signature);
  CHECK(why([](auto& r) { r.body += "&Param2=x"; }) == fault::wrong_signature);
  CHECK(why([](auto& r) { r.headers[0].second = "text/plain"; }) == fault::wrong_signature);
  CHECK(why([](auto& r) { r.date = "20150830T123601Z"; }) == fault::wrong_signature);
  CHECK(why([](auto& r) { r.digits[5] = r.digits[5] == 'a' ? 'b' : 'a'; }) == fault::wrong_signature);
  CHECK(why([](auto& r) { r.digits.pop_back(); }) == fault::wrong_signature);
  CHECK(why([](auto& r) { r.scope = "AKIDEXAMPLE/20150830/us-east-2/service/aws4_request"; }) ==
        fault::wrong_signature);
  CHECK(why([](auto& r) { r.scope = "AKIDEXAMPLE/20150829/us-east-1/service/aws4_request"; }) ==
        fault::wrong_signature);
  CHECK(why([](auto& r) { r.scope = "AKIDEXAMPLE/20150830/us-east-1/service"; }) == fault::incomplete_signature);
  CHECK(why([](auto& r) { r.signed_headers = "content-type;x-amz-date"; }) == fault::incomplete_signature);
  CHECK(why([](auto& r) { r.headers.emplace_back("X-Amz-Target", "AmazonSQS.PurgeQueue"); }) ==
        fault::incomplete_signature);
  CHECK(why([](auto& r) { r.headers.emplace_back("content-type", "x"); }) == fault::incomplete_signature);
  CHECK(why([](auto& r) { r.headers.emplace_back("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD"); }) ==
        fault::wrong_signature);
  CHECK(why([](auto& r) { r.digits.clear(); }) == fault::missing_token);
  CHECK(why([](auto& r) { r.target = "/?X-Amz-Signature=x"; }) == fault::incomplete_signature);
  CHECK(form().judge(by, "another secret") == fault::wrong_signature);
}

TEST_CASE("what no secret could make good is refused by the head") {
  const auto why = [](std::string region, std::string payload, std::int64_t minutes) {
    const std::string says = "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/" + region +
                             "/sqs/aws4_request, SignedHeaders=host;x-amz-date, Signature=" + std::string(64, '0');
    http_request head;
    head.fields = {{"Host", "h"}, {"X-Amz-Date", "20150830T123600Z"}, {"Authorization", says}};
    if (!payload.empty()) head.fields.emplace_back("X-Amz-Content-Sha256", payload);
    head.received = instant{signed_at.ms + minutes * 60'000};
    const auto read = read_signature(head);
    const auto* wrong = std::get_if<refusal>(&read);
    return wrong == nullptr ? std::nullopt : std::optional{wrong->why};
  };
  CHECK(why("us-east-1", "", 0) == std::nullopt);
  CHECK(why("My_own", std::string(64, 'a'), 0) == std::nullopt);
  CHECK(why("us east", "", 0) == fault::wrong_signature);
  CHECK(why(std::string(65, 'a'), "", 0) == fault::wrong_signature);
  CHECK(why("us-east-1", "UNSIGNED-PAYLOAD", 0) == fault::wrong_signature);
  CHECK(why("us-east-1", "", 16) == fault::wrong_signature);
}

TEST_CASE("a signature is good for 15 minutes") {
  const signature_checker by;
  const auto at = [&](std::int64_t minutes) {
    auto one = form();
    one.now = instant{signed_at.ms + minutes * 60'000};
    return one.judge(by);
  };
  CHECK(at(15) == std::nullopt);
  CHECK(at(-15) == std::nullopt);
  CHECK(at(16) == fault::wrong_signature);
  CHECK(at(-16) == fault::wrong_signature);
}

TEST_CASE("a signing key is kept for its owner alone, and only if it has signed well") {
  const signature_checker by;
  const auto owner = std::make_shared<int>(1), other = std::make_shared<int>(2);
  CHECK(form().judge(by, "wrong", owner) == fault::wrong_signature);
  CHECK(owner.use_count() == 1);
  CHECK(form().judge(by, secret, owner) == std::nullopt);
  CHECK(owner.use_count() == 2);
  CHECK(form().judge(by, "whatever: the key is known", owner) == std::nullopt);
  CHECK(form().judge(by, "wrong", other) == fault::wrong_signature);
}

} // namespace
} // namespace burrow::sqs
