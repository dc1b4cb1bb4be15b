#include "actors/gateway/api/dialect_set.hpp"

#include "actors/gateway/api/dialect.hpp"

#include <span>

namespace burrow {

void dialect_set::add(const dialect_description& description, const dialect_environment& environment) {
  entries_.push_back({&description, description.create(environment)});
  const dialect* const added = entries_.back().instance.get();
  for (const auto path : description.reserved_paths) reserved_paths_.emplace_back(path, added);
  if (entries_.size() > 1) return;
  // The server responds to these itself. The default dialect supplies their rights and their error format.
  for (const std::string_view path : {"/admin", "/healthz", "/metrics"}) reserved_paths_.emplace_back(path, added);
}

const dialect& dialect_set::select(const dialect_description& of_listener, const http_request& head) const {
  const dialect& fallback = *entries_.front().instance;
  const auto others = std::span<const entry>(entries_).subspan(1);
  if (others.empty() || head.admin) return fallback;
  const auto first_segment = head.path.substr(0, head.path.find('/', 1));
  for (const auto& [path, owner] : reserved_paths_)
    if (first_segment == path) return *owner;
  for (const auto& one : others)
    if (one.description == &of_listener) return *one.instance;
  for (const auto& one : others)
    if (one.instance->recognizes(head)) return *one.instance;
  return fallback;
}

} // namespace burrow
