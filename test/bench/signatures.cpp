// What the check of a SigV4 signature costs: a SendMessage of 1 KiB, with a signing key that is known and with one that
// has to be made. Python's hmac has made the signature.
// usage: bench_signatures
#include "actors/gateway/aws/common/sigv4.hpp"

#include <cstdio>
#include <ctime>

using namespace burrow;

namespace {

double cpu_us() {
  timespec t{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
  return static_cast<double>(t.tv_sec) * 1e6 + static_cast<double>(t.tv_nsec) * 1e-3;
}

/// Microseconds a check; negative: one was refused.
double measured(const http_request& request, const std::shared_ptr<const void>& owner) {
  const sqs::signature_checker by;
  constexpr int rounds = 50'000;
  const auto from = cpu_us();
  for (int i = 0; i < rounds; ++i) {
    const auto read = sqs::read_signature(request);
    const auto* given = std::get_if<sqs::signature>(&read);
    if (given == nullptr || by.check(request, *given, "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", owner)) return -1;
  }
  return (cpu_us() - from) / rounds;
}

} // namespace

int main() {
  http_request request;
  request.method_text = "POST";
  request.target = request.path = "/";
  request.fields = {{"Host", "127.0.0.1:9324"},
                    {"Content-Type", "application/x-amz-json-1.0"},
                    {"X-Amz-Target", "AmazonSQS.SendMessage"},
                    {"X-Amz-Date", "20150830T123600Z"},
                    {"Authorization", "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/sqs/aws4_request, "
                                      "SignedHeaders=content-type;host;x-amz-date;x-amz-target, "
                                      "Signature=fa5daf2593788f9194f29ae8bd453c4f0ea69b06291719940002f3e7ac61c36e"}};
  request.body =
      R"({"QueueUrl": "http://127.0.0.1:9324/000000000000/q", "MessageBody": ")" + std::string(1024, 'x') + "\"}";
  request.received = instant{1'440'938'160'000};
  const auto known = measured(request, std::make_shared<int>(1)), fresh = measured(request, nullptr);
  std::printf("a signature of 1 KiB: %.2f us, with a new signing key %.2f us\n", known, fresh);
  return known > 0 && fresh > 0 ? 0 : 1;
}
