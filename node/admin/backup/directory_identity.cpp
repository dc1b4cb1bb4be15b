#include "node/admin/backup/directory_identity.hpp"

#include "cluster/base/bytes.hpp"
#include "node/base/files/durable_file.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

namespace burrow {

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
