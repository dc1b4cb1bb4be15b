// The restores into a running cluster that have not finished, so that a repeated one sends no message twice, whatever
// workers have consumed meanwhile. It is stored in shard 0's registry, and only the holder of the lease uses it.
//
// Shards remember the numbers of the latest restore alone, which `restore_key` names. Before another restore begins,
// the journal therefore asks each shard how far the latest one has come, and stores that.
#pragma once

#include "cluster/backup/registry.hpp"
#include "cluster/backup/tenant_restore.hpp"

namespace burrow::backup {

/// Followed by a hash of the source and the destination. The value is an `unfinished_restore`.
inline constexpr std::string_view journal_prefix = "restores/";

struct unfinished_restore {
  std::string backup_id;
  bool restarts_ttl = false;
  std::uint64_t tenant_number = 0; ///< of the destination's tenant; 0 = it had none
  instant began;                   ///< of its latest run
  std::uint64_t life = 0;          ///< of its latest run
  bool is_settled = false;         ///< `delivered` includes all of that run
  std::map<shard_id, std::uint64_t> delivered{};
  restore_plan plan{};
  bool operator==(const unfinished_restore&) const = default;
};

/// A value of the registry is small, so this keeps only the first few thousand ranges of `plan.present`.
[[nodiscard]] std::string encode(const unfinished_restore& value);
[[nodiscard]] std::optional<unfinished_restore> decode_unfinished_restore(std::string_view bytes);

/// The ids of the backups that interrupted restores need in order to continue. Errors: unavailable, stopped.
[[nodiscard]] result<std::set<std::string>> backups_in_use(restore_access& cluster);

/// Serves one restore. Call open(), choose_backup(), prepare() and, after restore_tenant() has succeeded, finish().
/// Errors of all functions: unavailable, stopped.
class restore_journal {
 public:
  /// `options` names the source and the destination, and must outlive the journal.
  restore_journal(restore_access& cluster, tenant_restore_options& options)
      : cluster_(cluster)
      , options_(options) {}
  restore_journal(const restore_journal&) = delete;
  restore_journal& operator=(const restore_journal&) = delete;

  /// Looks for an interrupted restore. It is ignored with `starts_over`, or if its tenant has been deleted since.
  [[nodiscard]] result<void> open(std::uint64_t tenant_number, bool starts_over);
  /// The requested backup. Without an id, that of the interrupted restore, or else the latest one. Errors: those of
  /// backup::choose_backup(); config_invalid if it is unclear whether the operator wants to continue.
  [[nodiscard]] result<manifest> choose_backup(target& from, const std::string& id) const;
  /// Completes the options. Returns whether the restore continues an interrupted one. Error: config_invalid if it would
  /// have to, but cannot.
  [[nodiscard]] result<bool> prepare(const std::string& backup_id);
  [[nodiscard]] result<void> finish();

 private:
  [[nodiscard]] std::string own_key() const;
  result<void> settle_latest();
  result<void> begin(const restore_plan& plan);
  result<void> put(const std::string& key, std::string value);

  restore_access& cluster_;
  tenant_restore_options& options_;
  restore_record latest_;
  std::map<std::string, unfinished_restore> stored_; ///< by key
  std::optional<unfinished_restore> interrupted_;
  unfinished_restore own_;
  bool starts_over_ = false;
};

} // namespace burrow::backup
