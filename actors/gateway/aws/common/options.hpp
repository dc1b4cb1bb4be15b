// What the settings of a node say of the SQS dialect.
#pragma once

#include <cstdint>
#include <string>

namespace burrow::sqs {

struct options {
  std::string account = "default"; ///< sqs.account: whose queues these are where nobody is asked who they are
  std::string region = "us-east-1";
  std::string url;                ///< sqs.url: what stands in QueueUrl in place of the address by which a request came
  std::int64_t max_delay_s = 900; ///< sqs.max_delay
  bool is_lenient = false;        ///< dev (leniency.hpp)
};

} // namespace burrow::sqs
