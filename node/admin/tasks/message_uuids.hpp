// Lets a redrive or a deletion name messages by the MessageIds that SQS clients have logged. Blocks its caller.
#pragma once

#include "node/admin/tasks/task_survey.hpp"

namespace burrow {

/// Replaces each id that no message has, but which is the MessageId of one. The result has no id twice. Returns nothing
/// if a shard did not respond.
[[nodiscard]] std::optional<std::vector<std::string>> resolve_message_uuids(const task_source& source,
                                                                            std::vector<std::string> ids);

} // namespace burrow
