// The certificates that the transport shows: those of the files, which are looked at again now and then.
#pragma once

#include "actors/transport/tls/certificate_reload.hpp"
#include "actors/transport/metrics.hpp"
#include "actors/transport/start.hpp"
#include "actors/transport/tls/tls.hpp"

#include <memory>
#include <optional>

namespace burrow::transport {

class certificate_watch {
 public:
  /// Both must outlive it. Without options.tls there are no certificates, and no context.
  certificate_watch(const peer_transport_options& options, metrics& counts)
      : options_(options)
      , metrics_(counts) {}

  [[nodiscard]] result<void> load();
  /// Looks at the files if it is time to. Nothing: there is no news. Else whether new certificates are in use; those
  /// that cannot be used are told of once, and the last good ones stay.
  [[nodiscard]] std::optional<result<void>> look(steady_time now);
  /// For connections that begin now; null: without TLS.
  [[nodiscard]] std::shared_ptr<net::ssl::context> context() const { return context_; }

 private:
  [[nodiscard]] result<void> use_files();

  const peer_transport_options& options_;
  metrics& metrics_;
  std::shared_ptr<net::ssl::context> context_;
  std::optional<certificate_reload> reload_; ///< empty without TLS
  steady_time look_at_{};
};

} // namespace burrow::transport
