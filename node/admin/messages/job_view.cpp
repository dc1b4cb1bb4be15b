#include "node/admin/messages/job_view.hpp"

#include "actors/text/json_document.hpp"
#include "actors/text/json_members.hpp"

namespace burrow {

nlohmann::ordered_json parse_job_view(std::string_view document) {
  auto view = nlohmann::ordered_json::object();
  json_scan scan(document);
  const bool is_object = json_object(scan, [&](std::string_view name, std::string_view value) {
    if (name != "progress" && name != "result")
      view[std::string(name)] = parse_json(value);
    else if (value != "null")
      view[std::string(name) + "_json"] = json_compact(value);
    return view.size() <= json_document_limits.fields;
  });
  return is_object && scan.done() ? view : nlohmann::ordered_json();
}

} // namespace burrow
