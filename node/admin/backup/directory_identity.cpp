#include "node/admin/backup/directory_identity.hpp"

#include "cluster/base/bytes.hpp"
#include "node/base/files/durable_file.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

namespace burrow {
namespace {

constexpr const char* location_file = "LOCATION";

/// The path that `file` had before its data directory was renamed. A snapshot that is mounted elsewhere has the same
/// inode too, but is on another device. Device numbers can change with a reboot, so they count only if the path
/// changed.
std::string path_before_renames(const std::string& data, const std::string& path, const struct stat& file) {
  const auto stored = read_file(data + '/' + location_file);
  const std::string before = stored ? stored->value_or("") : "";
  byte_reader in(before);
  const auto device = in.u64();
  const std::string last{in.sized()};
  std::string first{in.sized()};
  struct stat other {};
  const bool has_twin = ::stat(last.c_str(), &other) == 0 && other.st_ino == file.st_ino && other.st_dev != file.st_dev;
  if (!in.ok() || (last != path && (device != file.st_dev || has_twin))) first = path;
  std::string after;
  byte_writer out(after);
  out.u64(file.st_dev);
  out.sized(path);
  out.sized(first);
  if (const auto saved = after == before ? result<void>{} : replace_file(data, location_file, after); !saved)
    spdlog::warn("renaming {} would start a new series of backups: {}", data, saved.error().context);
  return first;
}

} // namespace

std::string mount_point_of(const std::string& directory) {
  std::error_code cause;
  auto path = std::filesystem::canonical(directory, cause);
  struct stat own {
  }, parent{};
  if (cause || ::stat(path.c_str(), &own) != 0) return "/";
  while (path.has_relative_path() && ::stat(path.parent_path().c_str(), &parent) == 0 && parent.st_dev == own.st_dev)
    path = path.parent_path();
  return path;
}

std::string describe_directory(const std::string& data) {
  // RocksDB writes this file once. No tool that copies files can preserve its inode and its time of birth.
  std::error_code cause;
  const std::string name = data + "/rocks/IDENTITY";
  std::string path = std::filesystem::canonical(name, cause);
  // The node's user may be unable to enter the parents of its current directory.
  if (cause) path = std::filesystem::absolute(name, cause).lexically_normal();
  struct statx file {};
  if (cause || ::statx(AT_FDCWD, name.c_str(), 0, STATX_INO | STATX_BTIME, &file) != 0) {
    spdlog::warn("cannot examine {}/rocks/IDENTITY, so backups cannot tell this directory from a copy of it", data);
    return {};
  }
  const bool has_birth = (file.stx_mask & STATX_BTIME) != 0 && file.stx_btime.tv_sec > 0;
  const instant born =
      has_birth ? instant{file.stx_btime.tv_sec * 1000 + file.stx_btime.tv_nsec / 1'000'000} : no_instant;
  // A snapshot of the disk preserves both, but is mounted at another path or on another machine.
  if (struct stat about{}; ::stat(name.c_str(), &about) == 0) path = path_before_renames(data, path, about);
  const auto machine = read_file("/etc/machine-id");
  const auto location = fmt::format("{} {} {}", std::uint64_t{file.stx_ino}, born.ms, path);
  std::string reply;
  byte_writer out(reply);
  out.u64(hash_of(location, machine ? machine->value_or("") : "").low);
  out.u64(static_cast<std::uint64_t>(born.ms));
  return reply;
}

std::optional<backup::directory_identity> decode_directory_identity(std::string_view reply) {
  byte_reader in(reply);
  const backup::directory_identity identity{in.u64(), {static_cast<std::int64_t>(in.u64())}};
  return in.ok() ? std::optional(identity) : std::nullopt;
}

} // namespace burrow
