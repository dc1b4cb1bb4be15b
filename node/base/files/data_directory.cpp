#include "node/base/files/data_directory.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/placement/safety.hpp"
#include "cluster/storage/format.hpp"
#include "cluster/storage/keys.hpp"
#include "cluster/storage/rocks/apply_marker.hpp"
#include "cluster/storage/rocks/rocks_marker.hpp"
#include "node/base/files/audit.hpp"
#include "node/base/files/cluster_files.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/node_process.hpp"
#include "node/base/resources/sizing.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <vector>

namespace burrow {
namespace {

constexpr std::string_view lost_directory = "lost", lost_store = "store-";
constexpr std::string_view lost_identity_remedy =
    "Restore a backup with `burrow restore`; if the node is part of a cluster, wipe it and join again";

/// Without a record of the node the store must be empty: who it was is lost otherwise, and how many shards it had.
result<void> expect_empty(const store& data) {
  for (const auto f : {family::raft_log, family::body, family::raft_state, family::queue}) {
    const auto page = data.scan(f, {.from = "", .to = ""}, read_tier::disk);
    if (!page) return page.error();
    if (!page->items.empty())
      return error{errc::corrupt,
                   fmt::format("data: the node record is missing from the store. {}", lost_identity_remedy)};
  }
  return {};
}

result<void> keep_identity(const data_directory& of) {
  write_batch batch;
  batch.put(family::raft_state, keys::node_wide("node"), codec::encode_node(of.identity));
  if (auto written = of.store->write(batch); !written) return written;
  return of.store->sync();
}

/// Reads who this node is, or draws it and makes it durable before anything else is written. A new single node starts
/// with the latest format.
result<void> identify(data_directory& out, const settings& with, const node_former& form) {
  const auto key = keys::node_wide("node");
  const auto found = out.store->get(family::raft_state, key, read_tier::disk);
  if (found.code() == errc::corrupt)
    return error{errc::corrupt, fmt::format("data: cannot read the node's identity in {} ({}). {}", with.data,
                                            found.error().context, lost_identity_remedy)};
  if (!found) return found.error();
  if (found->found) {
    auto record = codec::decode_node(found->value);
    if (!record)
      return error{record.code(),
                   fmt::format("data: the node record in {} is damaged. {}", with.data, lost_identity_remedy)};
    out.identity = *record;
    if (!keys::reads_format(out.identity.format))
      return error{errc::config_invalid, fmt::format("data: {} has format {}, but this version reads formats up to {}. "
                                                     "Start the release that wrote it, or a later one",
                                                     with.data, out.identity.format, keys::format_latest)};
    if (with.shards != limits::shards_default && with.shards != out.identity.shards)
      return error{
          errc::config_invalid,
          fmt::format("shards: the cluster in {} has {} shards, which cannot be changed to {}. Remove the setting",
                      with.data, out.identity.shards, with.shards)};
    return {};
  }
  if (auto empty = expect_empty(*out.store); !empty) return empty;
  out.fresh = true;
  const node_id drawn{random_number() | 1U};
  out.identity = {drawn,
                  {random_number(), random_number()},
                  static_cast<std::uint16_t>(with.shards),
                  static_cast<std::uint16_t>(with.shards_per_account),
                  keys::format_latest};
  if (form) {
    auto formed = form(drawn);
    if (!formed) return formed.error();
    out.identity = *formed;
  }
  return keep_identity(out);
}

/// Out of the way of a new store, but still there for whoever must look at it. Cut short it is done again: what is
/// left without the rest has lost writes, too.
result<std::string> set_aside(const std::string& directory, const std::string& lost) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto name = fmt::format("{}/{}{}", lost_directory, lost_store,
                                std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
  if (auto noted = audit(directory, {"set-aside", "burrow", "begins", {}, {{"lost", lost}, {"to", name}}}); !noted)
    return noted.error();
  std::error_code failed;
  std::filesystem::create_directories(directory + '/' + name, failed);
  for (const char* part : {"rocks", synced_marker::file_name, apply_marker::file_name, accepted_loss::file_name}) {
    const auto from = directory + '/' + part;
    if (!failed && std::filesystem::exists(from, failed))
      std::filesystem::rename(from, directory + '/' + name + '/' + part, failed);
  }
  if (failed)
    return error{errc::io_failed, fmt::format("data: cannot move {} to {}: {}", directory, name, failed.message())};
  for (const auto* const changed : {"", "/lost"})
    if (auto synced = sync_directory(directory + changed); !synced) return synced.error();
  spdlog::error("store: {}. This node restarts with a new id and copies its shards from the other nodes; its old store "
                "is in {}/{}",
                lost, directory, name);
  return name;
}

/// Why a member must keep its store, whatever it has lost; empty: others vote on all that it holds.
std::string kept_because(const placement::map_order& known, const std::string& name) {
  const auto* const self = placement::find_name(known.nodes, name);
  if (self == nullptr || known.map.shards.empty()) return "it is unknown which other nodes have replicas of its shards";
  const auto alone = placement::only_voter_of(known.map, self->node);
  return alone.empty() ? "" : fmt::format("this node is the only voter of {} shards", alone.size());
}

/// The store, salvaged if it lost synced writes and the operator accepts that. What is to be checked afterwards, and
/// why it was accepted, is on disk before anything is touched. A member whose shards all have other voters has nothing
/// to accept: it would promise what it has forgotten, so it comes back with an empty store (cluster/README.md rule 6).
/// Anything but proven loss is refused, and changes nothing.
result<std::unique_ptr<rocks_store>> open_store(const settings& with, const placement::map_order* member_of,
                                                data_directory& out) {
  auto options = store_options(with);
  auto opened = rocks_store::open(options);
  if (opened || (opened.code() != errc::lost_writes && opened.code() != errc::corrupt)) return opened;
  const bool proven = opened.code() == errc::lost_writes;
  auto lost = opened.error().context;
  if (member_of != nullptr) {
    const auto because = kept_because(*member_of, with.node);
    if (proven && because.empty()) {
      auto moved = set_aside(with.data, lost);
      if (!moved) return moved.error();
      out.set_aside = std::move(moved).value();
      return rocks_store::open(options);
    }
    if (!proven && because.empty())
      return error{errc::corrupt, fmt::format("{}. Nothing was changed. Other nodes have replicas of its shards; to "
                                              "use those, move {} away and join the cluster again",
                                              lost, with.data)};
    lost += "; the store was kept because " + because;
  }
  if (with.accept_loss.empty())
    return error{
        errc::lost_writes,
        lost + ". Find the cause. To continue with the readable data, run: burrow serve --accept-loss \"reason\""};
  spdlog::warn("accept_loss: \"{}\": {}: continuing with the readable data", with.accept_loss, lost);
  if (auto noted = audit(with.data, {"accept-loss", audit_user(), "begins", {},
                                    {{"reason", with.accept_loss}, {"lost", lost}}}); !noted)
    return noted.error();
  if (auto begun = out.loss->begin(); !begun) return begun.error();
  options.accept_loss = true;
  return rocks_store::open(options);
}

} // namespace

result<int> lock_directory(const std::string& directory) {
  namespace fs = std::filesystem;
  std::error_code failed;
  std::vector<fs::path> made;
  // A relative path stays relative: the node's user may be unable to enter the parents of its current directory.
  for (auto at = fs::path(directory).lexically_normal();
       !at.empty() && fs::status(at, failed).type() == fs::file_type::not_found; at = at.parent_path())
    made.push_back(at);
  fs::create_directories(directory, failed);
  if (failed)
    return error{
        errc::config_invalid,
        fmt::format("data: cannot create {}: {}. Create it for the node's user, or set data to another directory",
                    directory, failed.message())};
  // A new directory's own name must be on disk, or a power cut takes with it all that was synced inside.
  for (const auto& path : made)
    if (auto synced = sync_directory(path.has_parent_path() ? path.parent_path().string() : "."); !synced)
      return synced.error();
  const std::string path = directory + "/LOCK";
  const int file = ::open(path.c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0644);
  if (file < 0)
    return error{
        errc::config_invalid,
        fmt::format(
            "data: cannot write to {}: {}. Make it writable for the node's user, or set data to another directory",
            directory, std::strerror(errno))};
  if (::flock(file, LOCK_EX | LOCK_NB) != 0) {
    ::close(file);
    return error{errc::config_invalid,
                 fmt::format("data: another node has {} open; each node needs a directory of its own", directory),
                 error_cause::directory_in_use};
  }
  return file;
}

std::string random_bytes(std::size_t size) {
  std::string out(size, '\0');
  for (std::size_t at = 0; at < size;) {
    const auto got = ::getrandom(out.data() + at, size - at, 0);
    if (got < 0 && errno == EINTR) continue;
    BURROW_ASSERT(got > 0);
    at += static_cast<std::size_t>(got);
  }
  return out;
}

std::uint64_t random_number() {
  std::uint64_t n = 0;
  const auto bytes = random_bytes(sizeof n);
  std::memcpy(&n, bytes.data(), sizeof n);
  return n;
}

instant last_set_aside(const std::string& directory) {
  instant last;
  std::error_code unseen;
  for (const auto& kept : std::filesystem::directory_iterator(directory + '/' + std::string(lost_directory), unseen)) {
    const auto name = kept.path().filename().string();
    std::int64_t at = 0;
    if (!name.starts_with(lost_store)) continue;
    std::from_chars(name.data() + lost_store.size(), name.data() + name.size(), at);
    last = std::max(last, instant{at});
  }
  return last;
}

rocks_options store_options(const settings& with) {
  rocks_options out;
  out.directory = with.data;
  out.block_cache_bytes = with.block_cache;
  out.write_buffer_bytes = with.write_buffer;
  out.wal_bytes_max = with.wal;
  out.background_jobs = sizing_of(with, with.shards).store_jobs;
  out.write_failed = end_process;
  return out;
}

result<data_directory> data_directory::open(const settings& with, const node_former& form) {
  data_directory out;
  const auto lock = lock_directory(with.data);
  if (!lock) return lock.error();
  out.lock = *lock;
  std::error_code unseen;
  if (std::filesystem::exists(with.data + '/' + restoring_file, unseen))
    return error{
        errc::config_invalid,
        fmt::format("data: a restore into {} did not finish; remove the directory and restore again", with.data)};
  if (std::filesystem::exists(with.data + '/' + recovering_file, unseen))
    return error{errc::config_invalid,
                 fmt::format("data: the recovery of {} did not finish; run burrow recover again", with.data)};
  auto loss = accepted_loss::open(with.data);
  if (!loss) return loss.error();
  out.loss = std::make_shared<accepted_loss>(std::move(*loss));
  const auto map = read_cluster_file(with.data);
  if (!map) return map.error();
  const bool is_member = form && *map && (**map).nodes.size() > 1;
  auto store = open_store(with, is_member ? &**map : nullptr, out);
  if (!store) return store.error();
  out.store = std::shared_ptr<rocks_store>(std::move(*store));
  for (const auto& text : out.store->mended()) spdlog::warn("store: {}. Check the disk", text);
  if (auto known = identify(out, with, form); !known) return known.error();
  return out;
}

result<void> data_directory::set_format(std::uint32_t format) {
  identity.format = format;
  return keep_identity(*this);
}

result<std::uint64_t> data_directory::begin_life(std::int64_t wall_ms) {
  const auto key = keys::node_wide("life");
  const auto found = store->get(family::raft_state, key, read_tier::disk);
  if (found.code() == errc::corrupt)
    return error{errc::corrupt, fmt::format("data: cannot read the node's start counter ({}). {}",
                                            found.error().context, lost_identity_remedy)};
  if (!found) return found.error();
  std::uint64_t last = 0;
  if (found->found) {
    byte_reader in(found->value);
    last = in.u64();
    if (!in.done())
      return error{errc::corrupt, fmt::format("data: the node's start counter is damaged. {}", lost_identity_remedy)};
  }
  const auto life = std::max(static_cast<std::uint64_t>(std::max<std::int64_t>(wall_ms, 1)), last + 1);
  std::string value;
  byte_writer(value).u64(life);
  write_batch batch;
  batch.put(family::raft_state, key, std::move(value));
  if (auto written = store->write(batch); !written) return written.error();
  if (auto synced = store->sync(); !synced) return synced.error();
  return life;
}

result<std::vector<std::pair<shard_id, replica_id>>> data_directory::stored_replicas() const {
  std::vector<std::pair<shard_id, replica_id>> out;
  for (std::uint16_t i = 0; i <= identity.shards; ++i) {
    const auto found = store->get(family::raft_state, keys::raft_state({i}), read_tier::disk);
    if (!found && found.code() != errc::corrupt) return found.error();
    if (found && !found->found) continue;
    // A record that cannot be read is its replica's to find: the shard is damaged, the others are not.
    const auto record = found ? codec::decode_replica({i}, found->value) : result<codec::replica_record>(errc::corrupt);
    out.emplace_back(shard_id{i}, record ? record->replica : replica_id{});
  }
  return out;
}

} // namespace burrow
