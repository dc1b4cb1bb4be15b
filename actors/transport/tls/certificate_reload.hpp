// Decides when certificate files are read again. The listeners, the transport and each HTTP pool own one.
#pragma once

#include "cluster/base/result.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace burrow {

/// Makes every certificate_reload of this process read its files, changed or not. For SIGHUP; any thread.
void request_certificate_reload();

class certificate_reload {
 public:
  /// Construct it before the first load, so that a change during that load is noticed.
  explicit certificate_reload(std::vector<std::string> paths);

  /// Whether a request_certificate_reload() is waiting for poll(). Any thread.
  [[nodiscard]] bool is_requested() const;
  /// Calls `load` if a file has changed, a reload was requested, or the last load failed: a certificate may become
  /// valid, or a file readable, without a change. Returns the result, except for a failure that was already returned.
  [[nodiscard]] std::optional<result<void>> poll(const std::function<result<void>()>& load);

 private:
  const std::vector<std::string> paths_;
  std::atomic<std::uint64_t> requests_seen_;
  std::string files_seen_;
  bool failed_ = false;
};

} // namespace burrow
