// The parts of a request that its Signature Version 4 covers, for a service that knows the secret and verifies it.
#pragma once

#include <map>
#include <string>

namespace burrow {

/// Each part is in the canonical form in which it was signed.
struct signed_parts {
  std::string key_id, signature;
  std::string authorization; ///< the Authorization header that states this signature, also for a presigned URL
  std::string date;          ///< yyyymmddThhmmssZ
  std::string method, path;
  std::map<std::string, std::string> parameters; ///< of the query, decoded, without the signature
  std::map<std::string, std::string> headers;    ///< the signed ones, with names in lower case
  std::string body_hash;
};

} // namespace burrow
