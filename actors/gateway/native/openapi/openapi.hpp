// /openapi.json: the route table (native_routes.hpp) as an OpenAPI 3.1 document. Says what this node serves, nothing
// else: what is switched off is not in it.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace burrow {

struct openapi_options {
  bool metrics = false; ///< /metrics is served here
  bool unknown_parameters = false; ///< they are ignored by what changes something, too
  bool identity = false;           ///< requests need a credential
  bool rates = false;              ///< accounts have rates
  bool operator==(const openapi_options&) const = default;
};

[[nodiscard]] std::string openapi_document(const openapi_options& options);

/// A named schema of the document, in JSON Schema 2020-12.
struct openapi_schema {
  std::string_view name, text;
};
[[nodiscard]] std::span<const openapi_schema> openapi_schemas();
/// Its text, with the rows of subscription_table.hpp or schedule_table.hpp if it describes such an object.
[[nodiscard]] std::string with_table_fields(const openapi_schema& schema);
/// The schema SettingsValues.
[[nodiscard]] std::string settings_schema();
/// The schema SettingsChange.
[[nodiscard]] std::string settings_change_schema();

} // namespace burrow
