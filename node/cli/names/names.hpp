// The names of queues and topics as users write them: misspelt, or as SNS knows them.
#pragma once

#include "actors/gateway/api/references.hpp"
#include "node/cli/client/optional_reads.hpp"

namespace burrow {

/// Both take the name under which a topic is stored.
[[nodiscard]] bool is_sns_topic(std::string_view stored_name);
[[nodiscard]] std::string own_topic_name(const std::string& stored_name);
/// The target queue of a subscription, or the host of its webhook.
[[nodiscard]] std::string short_target(const cli_json& subscription);

/// Whether the queue has no messages, settings, subscriptions or schedules. False if that cannot be read.
[[nodiscard]] bool is_unknown_queue(optional_reads& reads, const named_queue& target);
/// Reads the lists that the catalog needs for this name.
void look_up_name(optional_reads& reads, const named_queue& target, name_catalog& catalog);
/// Says that no such queue or topic (`kind`) is known, and suggests the nearest name.
[[nodiscard]] std::string unknown_name_text(optional_reads& reads, const named_queue& target, std::string_view kind);
/// Prints that text as a note if the first argument names an unknown queue. With --quiet it returns false at once.
bool note_unknown_queue(const cli_context& context, optional_reads& reads);
/// Prints a note if the first argument names an account that has no queues. It may have meant a queue.
void note_unknown_account(const cli_context& context, optional_reads& reads);
/// Warns if the queue has no settings, and an SNS topic has the same name. A command calls it after it has sent its
/// messages, because it shortens the client's timeout.
void warn_of_twin_queue(const cli_context& context, cli_client& client);

} // namespace burrow
