// The queues that the items of a definitions file refer to. While the file is parsed, ARNs and URLs become names.
// Before the plan is made, the resolver decides what each name means in the cluster.
#pragma once

#include "node/cli/client/client.hpp"
#include "node/cli/commands/definitions/definitions.hpp"

namespace burrow {

struct document;

struct invalid_reference {
  std::int64_t line = 0;
  std::string reason;
};

/// Replaces the references of one item by names, and appends them to `references`. The ARNs of a subscription's
/// receivers move into its field `arns`. No I/O.
[[nodiscard]] std::optional<invalid_reference> read_item_references(document& file, const std::string& section,
                                                                    std::size_t index,
                                                                    std::vector<file_reference>& references);

struct reference_remark {
  std::string queue; ///< ACCOUNT/QUEUE, if it is about one
  std::string text;
};

/// Each text starts with its line. None changes the exit code.
struct reference_report {
  std::vector<reference_remark> notes, warnings;
};

/// The notes of the report, except those about a deleted receiver, which the plan does not create.
[[nodiscard]] std::vector<std::string> reference_notes(const reference_report& report, const apply_plan& plan);
/// The warnings of the report. For a deleted receiver, that of the resolver is replaced by one that names the remedy.
[[nodiscard]] std::vector<std::string> reference_warnings(const reference_report& report, const apply_plan& plan);

/// Moves the subscriptions and schedules whose source means an SNS topic to that topic.
[[nodiscard]] reference_report resolve_file_references(cli_client& client, const definitions& current,
                                                       const std::set<std::string>& existing_queues,
                                                       definitions& wanted);

/// Puts the ARNs back into the checked steps, so that they read back as they were written.
void restore_written_arns(const definitions& wanted, apply_plan& plan);

} // namespace burrow
