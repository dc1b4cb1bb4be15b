// The native API (proto/api/native.md). It finds the row of a request in native_routes.cpp, and calls its handler.
#pragma once

#include "actors/gateway/api/dialect.hpp"
#include "actors/gateway/api/dialect_description.hpp"
#include "actors/gateway/native/request.hpp"

namespace burrow {

struct native_settings {
  bool unknown_parameters = false; ///< compat.unknown_parameters
};

/// The entry for the list of dialects.
[[nodiscard]] std::shared_ptr<const dialect_description> describe_native(native_settings own);

class native_dialect final : public dialect {
 public:
  explicit native_dialect(const native_options& options);
  [[nodiscard]] std::string_view account_of(const http_request& head) const override;
  [[nodiscard]] identity::demand demand_of(const http_request& head) const override;
  [[nodiscard]] body_rule body_limit(const http_request& head) const override;
  [[nodiscard]] rate_class rate_class_of(const http_request& head) const override;
  [[nodiscard]] plan ask_body_limit(const http_request& head) const override;
  [[nodiscard]] result<std::size_t> body_limit_by(const operation_result& answer) const override;
  [[nodiscard]] plan begin(http_request& request) const override;

 private:
  [[nodiscard]] const native::tools& tools_in_force() const;

  const native::tools tools_;
  const native::tools tools_before_finalization_;
};

} // namespace burrow
