// A target in memory with injected faults, for the simulation and for tests.
#pragma once

#include "cluster/backup/target.hpp"

#include <functional>

namespace burrow::backup {

class memory_target final : public target {
 public:
  enum class fault : std::uint8_t { none, request_lost, response_lost };

  std::map<std::string, std::string> objects;
  /// Called once per operation.
  std::function<fault()> next_fault = [] { return fault::none; };

  result<void> put(const std::string& name, std::string_view bytes) override {
    return perform([&] { objects[name] = bytes; });
  }
  result<void> remove(const std::string& name) override {
    return perform([&] { objects.erase(name); });
  }
  result<std::string> get(const std::string& name) override {
    if (next_fault() != fault::none) return failure();
    const auto found = objects.find(name);
    if (found == objects.end()) return error{errc::corrupt, name + " is missing"};
    return found->second;
  }
  result<listing> list() override {
    if (next_fault() != fault::none) return failure();
    listing all;
    for (const auto& [name, bytes] : objects) all.emplace(name, bytes.size());
    return all;
  }

 private:
  static error failure() { return {errc::io_failed, "the target did not respond"}; }
  result<void> perform(const std::function<void()>& change) const {
    const auto injected = next_fault();
    if (injected != fault::request_lost) change();
    return injected == fault::none ? result<void>{} : failure();
  }
};

} // namespace burrow::backup
