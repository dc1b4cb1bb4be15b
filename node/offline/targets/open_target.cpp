#include "node/offline/targets/open_target.hpp"

#include "cluster/backup/manifest.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/text.hpp"
#include "node/offline/targets/backup_keys.hpp"
#include "node/offline/targets/s3_target.hpp"

#include <fmt/format.h>

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace burrow {
namespace {

namespace fs = std::filesystem;

/// The folder of the objects that backups share. It also marks a directory as a target.
constexpr const char* bodies_folder = "bodies";

error file_error(std::string_view action, const fs::path& path, const std::error_code& cause) {
  return {errc::io_failed, fmt::format("cannot {} {}: {}", action, path.string(), cause.message())};
}

/// Only the node's user may read a backup.
result<void> make_private_folder(const fs::path& path) {
  if (::mkdir(path.c_str(), 0700) == 0) return sync_directory(path.parent_path());
  if (errno == EEXIST) return {};
  return file_error("create", path, {errno, std::generic_category()});
}

/// An object's name is `FOLDER/FILE`.
class directory_target final : public backup::target {
 public:
  explicit directory_target(target_options options)
      : root_(options.location)
      , reserve_(options.reserve)
      , keep_going_(std::move(options.keep_going)) {}

  result<void> put(const std::string& name, std::string_view bytes) override {
    if (!keep_going_()) return abandoned();
    std::error_code cause;
    const auto available = fs::space(root_, cause).available;
    if (cause) return file_error("read the free space of", root_, cause);
    // The target may share its file system with the node's data.
    if (available < bytes.size() + reserve_)
      return error{errc::no_space, fmt::format("{} has only {} free, and {} must stay free (disk.low)", root_.string(),
                                               human_size(available), human_size(reserve_))};
    const auto path = root_ / name;
    if (auto made = make_private_folder(path.parent_path()); !made) return as_io_error(made);
    return as_io_error(replace_file(path.parent_path(), path.filename(), bytes));
  }

  result<std::string> get(const std::string& name) override {
    if (!keep_going_()) return abandoned();
    std::error_code cause;
    if (const auto size = fs::file_size(root_ / name, cause); !cause && size > backup::object_bytes_max)
      return error{errc::corrupt, name + " is larger than any object of a backup"};
    auto bytes = read_file(root_ / name);
    if (!bytes) return bytes.error();
    if (!*bytes) return error{errc::corrupt, name + " is missing"};
    return std::move(**bytes);
  }

  result<backup::listing> list() override {
    backup::listing objects;
    std::error_code cause;
    for (fs::directory_iterator at(root_, cause), end; !cause && at != end; at.increment(cause)) {
      const std::string folder = at->path().filename();
      if (folder != bodies_folder && !backup::is_id(folder)) continue;
      if (auto listed = list_folder(folder, objects); !listed) return listed.error();
    }
    if (cause) return file_error("list", root_, cause);
    return objects;
  }

  result<void> remove(const std::string& name) override {
    if (!keep_going_()) return abandoned();
    const auto folder = (root_ / name).parent_path();
    std::error_code cause;
    if (!fs::exists(folder, cause)) return cause ? file_error("examine", folder, cause) : result<void>{};
    auto removed = as_io_error(remove_file(folder, fs::path(name).filename()));
    if (folder.filename() != bodies_folder) fs::remove(folder, cause); // succeeds with its last file
    return removed;
  }

 private:
  static error abandoned() { return {errc::io_failed, "the node is stopping, or has lost the lease for its backup"}; }

  /// A failed sync of the target is no reason to stop the node, which `sync_failed` means elsewhere.
  static result<void> as_io_error(const result<void>& done) {
    return done ? done : error{errc::io_failed, done.error().context};
  }

  result<void> list_folder(const std::string& folder, backup::listing& objects) const {
    if (!keep_going_()) return abandoned();
    std::error_code cause;
    // A prune on another node may remove entries meanwhile. Any other failure would make a backup look smaller.
    const auto has_vanished = [&](const fs::path& path) {
      struct stat unused {};
      return cause == std::errc::no_such_file_or_directory && ::lstat(path.c_str(), &unused) != 0 && errno == ENOENT;
    };
    for (fs::directory_iterator at(root_ / folder, cause), end; !cause && at != end; at.increment(cause)) {
      const auto size = at->file_size(cause);
      if (!cause)
        objects.emplace(folder + '/' + at->path().filename().string(), size);
      else if (cause != std::errc::is_a_directory && !has_vanished(at->path()))
        return file_error("examine", at->path(), cause);
    }
    if (cause && !has_vanished(root_ / folder)) return file_error("list", root_ / folder, cause);
    return {};
  }

  const fs::path root_;
  const std::uint64_t reserve_;
  const std::function<bool()> keep_going_;
};

result<std::unique_ptr<backup::target>> open_directory_target(target_options options) {
  if (looks_like_url(options.location))
    return error{errc::config_invalid, "the only kind of URL that is supported is s3://BUCKET/PREFIX"};
  std::error_code cause;
  if (!fs::is_directory(options.location, cause))
    return error{errc::config_invalid,
                 fmt::format("cannot open {}: {}", options.location, cause ? cause.message() : "not a directory")};
  return std::unique_ptr<backup::target>(std::make_unique<directory_target>(std::move(options)));
}

} // namespace

bool looks_like_url(std::string_view location) {
  const auto scheme = lower_case(location.substr(0, location.find(":/")));
  return !scheme.empty() && scheme.size() < location.size() &&
         scheme.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789+-.") == std::string::npos;
}

bool is_directory_target(const std::string& directory) {
  std::error_code cause;
  for (fs::directory_iterator at(directory, cause), end; !cause && at != end; at.increment(cause))
    if (at->path().filename() == bodies_folder || backup::is_id(at->path().filename().string())) return true;
  return false;
}

result<void> prepare_directory_target(const std::string& directory) {
  const auto invalid = [](const error& cause) { return error{errc::config_invalid, cause.context}; };
  auto root = fs::path(directory).lexically_normal();
  if (!root.has_filename()) root = root.parent_path();
  std::error_code cause;
  fs::create_directories(root.parent_path(), cause);
  if (cause) return invalid(file_error("create", root.parent_path(), cause));
  if (auto made = make_private_folder(root); !made) return invalid(made.error());
  const bool is_target = is_directory_target(root);
  for (fs::directory_iterator at(root, cause), end; !cause && !is_target && at != end; at.increment(cause)) {
    if (at->path().filename() == "lost+found") continue;
    return error{errc::config_invalid, directory + " contains other files; use a new or empty directory"};
  }
  if (cause) return invalid(file_error("list", root, cause));
  if (auto made = make_private_folder(root / bodies_folder); !made) return invalid(made.error());
  return {};
}

result<std::unique_ptr<backup::target>> open_target(target_options options) {
  std::shared_ptr<const backup::object_cipher> cipher;
  if (!options.key_file.empty()) {
    auto keys = read_backup_keys(options.key_file);
    if (!keys) return keys.error();
    cipher = std::move(*keys);
  }
  const auto opener = is_s3(options.location) ? open_s3_target : open_directory_target;
  auto target = opener(std::move(options));
  if (target) (*target)->cipher = std::move(cipher);
  return target;
}

} // namespace burrow
