#include "node/offline/copy_census.hpp"

#include "cluster/storage/rocks/rocks_store.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace burrow {
namespace {

result<std::unique_ptr<rocks_store>> open_store_copy(const std::string& directory, const backup_manifest& manifest) {
  const auto damaged = [&](const std::string& reason) {
    return error{errc::corrupt, fmt::format("{}; run burrow backup verify {}", reason, directory)};
  };
  for (const auto& file : manifest.files)
    if (std::error_code ignored; std::filesystem::file_size(directory + '/' + file.name, ignored) != file.size)
      return damaged(file.name + " is missing or has the wrong size");
  rocks_options options;
  options.directory = directory;
  options.read_only = true;
  auto opened = rocks_store::open(options);
  if (!opened) return damaged("cannot open the backup's store: " + opened.error().context);
  return opened;
}

} // namespace

result<copy_census> take_copy_census(const std::string& directory, instant now, const backup_progress& step) {
  auto manifest = read_restorable_manifest(directory);
  if (!manifest) return manifest.error();
  const auto copy = open_store_copy(directory, *manifest);
  if (!copy) return copy.error();
  copy_census census{std::move(*manifest), {}, {}};
  const auto shards = census.manifest.identity.shards;
  for (std::uint16_t n = 0; n <= shards; ++n) {
    // The log of a shard that was out of service may have an entry that ends the process.
    result<void> counted = error{errc::corrupt, "it was out of service during the backup"};
    if (std::ranges::count(census.manifest.not_whole, n) == 0)
      counted = backup::add_to_census(census.tenants, **copy, {n}, now);
    if (!counted && counted.code() != errc::corrupt) return counted.error();
    if (!counted) census.damaged.push_back(fmt::format("shard {}: {}", n, counted.error().context));
    if (!step(n + 1U, shards + 1U)) return error{errc::unavailable, "cancelled"};
  }
  return census;
}

} // namespace burrow
