// The file of CAs that an HTTP pool trusts. While the file is invalid, its last valid contents stay in use.
#pragma once

#include "cluster/base/result.hpp"

#include <string>

namespace burrow {

class curl_request;

class trusted_cas {
 public:
  /// An empty path stands for the system's CAs, which are not checked.
  explicit trusted_cas(std::string path);

  /// Errors: config_invalid, and those of read_text_file().
  [[nodiscard]] result<void> reload();
  [[nodiscard]] bool is_valid() const { return is_valid_; }
  /// Call it after curl_request::trust().
  void replace_if_invalid(curl_request& request);

 private:
  const std::string path_;
  std::string last_valid_;
  bool is_valid_ = true;
};

} // namespace burrow
