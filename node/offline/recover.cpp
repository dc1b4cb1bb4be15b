#include "node/offline/recover.hpp"

#include "actors/common/text_file.hpp"
#include "cluster/storage/rocks/apply_marker.hpp"
#include "cluster/storage/format.hpp"
#include "cluster/storage/keys.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"
#include "node/base/files/audit.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/files/document.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/offline/backup_manifest.hpp"
#include "node/offline/survivor_text.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <ctime>
#include <filesystem>
#include <map>
#include <set>

namespace burrow {
namespace {

namespace fs = std::filesystem;
using json = nlohmann::ordered_json;

error recovery_refused(std::string text) { return {errc::config_invalid, std::move(text)}; }

/// What lies in a file: of one survivor, or all that `burrow recover --output json` prints.
result<std::vector<placement::survivor>> read_survivors(const std::string& path) {
  if (std::error_code failed; !std::filesystem::exists(path, failed) && !failed)
    return recovery_refused(fmt::format("{}: no such data directory or file", path));
  const auto text = read_text_file(path);
  if (!text) return recovery_refused(text.error().context);
  const auto parsed = parse_json_document(*text);
  if (!parsed) return recovery_refused(fmt::format("{} cannot be parsed. {}", path, parsed.error().context));
  const auto& all = parsed->root;
  std::vector<placement::survivor> out;
  const auto list = all.is_object() && all.contains("survivors") ? all["survivors"] : json::array({all});
  for (const auto& one : list) {
    auto read = read_survivor(one);
    if (!read) return recovery_refused(fmt::format("{} {}", path, read.error().context));
    out.push_back(std::move(*read));
  }
  return out;
}

/// A node's directory that may be recovered, or why it may not.
result<placement::map_order> map_in(const std::string& directory) {
  std::error_code unseen;
  if (!fs::exists(directory + "/rocks", unseen))
    return recovery_refused(fmt::format("{} is not a data directory", directory));
  if (fs::exists(directory + '/' + left_file, unseen))
    return recovery_refused(fmt::format(
        "{} belongs to a node that has left its cluster permanently and holds none of its data", directory));
  if (fs::exists(directory + '/' + restoring_file, unseen))
    return recovery_refused(fmt::format("a restore into {} did not finish; restore again", directory));
  auto map = read_cluster_file(directory);
  if (!map) return map.error();
  const bool begun = fs::exists(directory + '/' + recovering_file, unseen); // then it may be that of the new cluster
  if (!*map || (!begun && (**map).nodes.size() < 2))
    return recovery_refused(
        fmt::format("{} belongs to the only node of its cluster, which needs no recovery; start the node", directory));
  return std::move(**map);
}

result<placement::survivor> look_into(const std::string& directory, const placement::map_order& map) {
  std::error_code unseen;
  if (const auto begun = directory + '/' + recovering_file; fs::exists(begun, unseen)) {
    auto before = read_survivors(begun);
    if (!before) return before.error();
    return std::move(before->front());
  }
  rocks_options options;
  options.directory = directory;
  options.read_only = true;
  const auto store = rocks_store::open(options);
  if (!store) return store.error();
  const auto found = (*store)->get(family::raft_state, keys::node_wide("node"), read_tier::disk);
  if (!found) return found.error();
  const auto identity = found->found ? codec::decode_node(found->value) : result<codec::node_record>(errc::corrupt);
  if (!identity) return error{errc::corrupt, fmt::format("the node record in {} is damaged", directory)};
  if (!keys::reads_format(identity->format))
    return recovery_refused(fmt::format("{} has format {}, but this version reads formats up to {}", directory,
                                        identity->format, keys::format_latest));
  const auto* const self = placement::find(map.nodes, identity->node);
  if (self == nullptr || identity->cluster != map.cluster)
    return error{errc::corrupt, fmt::format("{}/{} does not list the node that owns the store in this directory",
                                            directory, cluster_file)};
  auto copies = held_copies(**store, identity->shards);
  if (!copies) return copies.error();
  return placement::survivor{identity->cluster, identity->shards,     identity->shards_per_tenant, *self,
                             map.map.epoch,     map.map.next_replica, std::move(*copies)};
}

class recover_impl final : public recover_job {
 public:
  ~recover_impl() override {
    for (const auto lock : locks_) ::close(lock);
  }

  result<void> look(const std::vector<std::string>& paths) {
    std::vector<placement::survivor> all;
    for (const auto& path : paths) {
      std::error_code unseen;
      if (!fs::is_directory(path, unseen)) {
        auto read = read_survivors(path);
        if (!read) return read.error();
        for (auto& one : *read) sources_.push_back({path, false, std::move(one)});
        continue;
      }
      const auto map = map_in(path);
      if (!map) return map.error(); // before a lock is left in some other directory
      const auto lock = lock_directory(path);
      if (!lock) return lock.error();
      locks_.push_back(*lock);
      auto held = look_into(path, *map);
      if (!held) return held.error();
      sources_.push_back({path, true, std::move(*held)});
      for (const auto& n : map->nodes)
        if (n.state != placement::node_state::gone) given_up_.insert_or_assign(n.node, n);
    }
    // The output of another machine may name nodes that are given here as directories, too.
    std::set<node_id> here;
    for (const auto& s : sources_)
      if (s.here) here.insert(s.what.self.node);
    std::erase_if(sources_, [&](const recover_source& s) { return !s.here && here.contains(s.what.self.node); });
    if (here.empty()) return recovery_refused("no data directory was specified, only reports from other nodes");
    for (const auto& s : sources_) {
      all.push_back(s.what);
      given_up_.erase(s.what.self.node);
    }
    auto plan = placement::plan_recovery(std::move(all));
    if (!plan) return plan.error();
    plan_ = std::move(*plan);
    return {};
  }

  [[nodiscard]] const std::vector<recover_source>& sources() const override { return sources_; }
  [[nodiscard]] const placement::recovery& plan() const override { return plan_; }
  [[nodiscard]] std::vector<placement::node_entry> given_up() const override {
    std::vector<placement::node_entry> out;
    for (const auto& [id, node] : given_up_) out.push_back(node);
    std::ranges::sort(out, {}, &placement::node_entry::name);
    return out;
  }

  result<std::vector<recovered_store>> carry_out(const std::string& reason) override {
    std::vector<recovered_store> out;
    for (const auto& s : sources_) {
      if (!s.here) continue;
      if (auto noted = note(s, "begins", reason); !noted) return noted.error();
      auto done = recover(s, reason);
      if (auto noted = note(s, done ? "done" : "failed", reason); !noted) return noted.error();
      if (!done) return done.error();
      out.push_back(std::move(*done));
    }
    return out;
  }

 private:
  result<void> note(const recover_source& s, const char* outcome, const std::string& reason) const {
    return audit(s.path, {"recover",
                          audit_user(),
                          outcome,
                          {},
                          {{"reason", reason},
                           {"cluster_id_before", hex_id(s.what.cluster)},
                           {"cluster_id", hex_id(plan_.cluster)},
                           {"survivors", std::to_string(sources_.size())},
                           {"shards_lost", std::to_string(plan_.lost().size())}}});
  }

  result<recovered_store> recover(const recover_source& s, const std::string& reason) const {
    if (auto kept = replace_file(s.path, recovering_file, to_json(s.what).dump() + '\n'); !kept) return kept.error();
    rocks_options options;
    options.directory = s.path;
    auto store = rocks_store::open(options);
    if (!store) return store.error();
    auto marker = apply_marker::open(s.path, std::size_t{plan_.shards} + 1);
    if (!marker) return marker.error();
    std::set<shard_id> quarantined;
    for (std::uint16_t n = 0; n <= plan_.shards; ++n) {
      if (marker->found({n}).times >= 2)
        quarantined.insert({n});
      else
        marker->forget({n});
    }
    auto done = recover_store(**store, s.what.self.node, plan_, quarantined);
    if (!done) return done.error();
    if (auto closed = (*store)->close(); !closed) return closed.error();
    if (auto kept = write_cluster_file(s.path, {plan_.cluster, plan_.map, plan_.nodes}); !kept) return kept.error();
    if (auto kept = remember(s, reason); !kept) return kept.error();
    if (auto gone = remove_file(s.path, recovering_file); !gone) return gone.error();
    return done;
  }

  /// Once, however often it was begun.
  static result<void> remember(const recover_source& s, const std::string& reason) {
    const auto known = outlived_clusters(s.path);
    if (!known) return known.error();
    if (std::ranges::find(*known, s.what.cluster, &outlived_cluster::cluster) != known->end()) return {};
    std::string line = reason;
    for (auto& c : line)
      if (static_cast<unsigned char>(c) < ' ') c = ' ';
    return append_to_file(s.path, recovered_file,
                          fmt::format("{} {} {}\n", hex_id(s.what.cluster), time_text(std::time(nullptr)), line));
  }

  std::vector<int> locks_;
  std::vector<recover_source> sources_;
  std::map<node_id, placement::node_entry> given_up_;
  placement::recovery plan_;
};

} // namespace

result<std::unique_ptr<recover_job>> recover_job::open(const std::vector<std::string>& paths) {
  auto out = std::make_unique<recover_impl>();
  if (auto looked = out->look(paths); !looked) return looked.error();
  return std::unique_ptr<recover_job>(std::move(out));
}

} // namespace burrow
