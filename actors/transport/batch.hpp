// Frames made ready for one gather write: small ones copied together with their headers, large ones pointed to.
#pragma once

#include "actors/transport/asio.hpp"
#include "actors/transport/wire.hpp"

#include <vector>

namespace burrow::transport {

class write_batch {
public:
  void fill(std::vector<frame> frames);
  /// Valid until the next fill().
  [[nodiscard]] const std::vector<net::const_buffer>& buffers() const { return buffers_; }
  [[nodiscard]] const std::vector<frame>& frames() const { return frames_; }
  [[nodiscard]] std::size_t cost() const { return cost_; } ///< as the outbox counts it
  void clear();

private:
  std::vector<frame> frames_;
  std::string joined_;
  std::vector<net::const_buffer> buffers_;
  std::size_t cost_ = 0;
};

} // namespace burrow::transport
