// Runs the resolver of references against a cluster. It uses only lists and counters of the native API, so it works
// with a tenant's key.
#pragma once

#include "actors/gateway/api/references.hpp"
#include "node/cli/client/optional_reads.hpp"

namespace burrow {

/// For the references of one account. It remembers the lists that it has read.
class reference_check {
 public:
  reference_check(cli_client& client, const std::string& account);

  [[nodiscard]] resolution resolve(const reference& wanted);

 private:
  optional_reads reads_;
  std::string account_;
  name_catalog catalog_;
};

/// Whether a worker takes from this queue, which no list shows while it is empty.
[[nodiscard]] bool is_polled_queue(optional_reads& reads, const named_queue& target);

/// Prints the warning, and without --quiet the note, to standard error. `prefix` precedes each.
void print_resolution(const cli_context& context, const resolution& resolved, std::string_view prefix = {});
/// The stored name that a flag's value stands for. It is a usage error if there is none.
[[nodiscard]] std::string queue_in_flag(std::string_view flag, const std::string& written);
/// Resolves the queue of a dead-letter rule in `settings`, if there is one, and writes its stored name there.
[[nodiscard]] resolution resolve_dead_letter_queue(cli_client& client, const std::string& account, cli_json& settings);

/// For a command that adds a subscription or schedule: the context with the source that its first argument means.
[[nodiscard]] cli_context with_new_source(cli_context context, reference_check& check);
/// The same for a command on existing ones. `list` is the path that lists them, below that of their queue.
[[nodiscard]] cli_context with_existing_source(cli_context context, const char* list,
                                               retry_policy retries = retry_policy::none);

} // namespace burrow
