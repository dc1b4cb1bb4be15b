// Removes tenants that an operator has deleted: their keys first, then all that their account holds, last their name.
// What is to go is noted in the identity table, and each step may be done again: the node where shard 0 leads carries
// it out, whoever was at it before.
#pragma once

#include "actors/identity/identity_changes.hpp"
#include "cluster/placement/route.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/base/files/audit.hpp"

namespace burrow {

class shard_client;

struct tenant_removal_options {
  const shard_client& shards;
  std::shared_ptr<identity_store> known;
  identity_changes table;
  std::shared_ptr<audit_log> audit;
  std::string node; ///< for the audit log
};

class tenant_removal {
 public:
  tenant_removal(job_runner& jobs, tenant_removal_options options);
  tenant_removal(const tenant_removal&) = delete;
  tenant_removal& operator=(const tenant_removal&) = delete;

 private:
  void run(job& self);
  /// Once through all that the tenant has. True: there was nothing left, and its name is free.
  bool remove(const job& self, const identity::tenant& gone);
  [[nodiscard]] bool empty_shard(const job& self, const identity::tenant& gone, shard_id shard);
  /// Another node may have finished, and somebody else may have the name by now.
  [[nodiscard]] bool is_wanted(const identity::tenant& gone) const;

  tenant_removal_options o_;
};

} // namespace burrow
