// The name under which a node stores the claims of a worker. The Python and JavaScript clients follow the same rules.
#pragma once

#include <string>
#include <string_view>

namespace burrow::work {

/// HOST:PID:RANDOM. The random part distinguishes a restarted container, which has the same host and process id.
[[nodiscard]] std::string default_worker_name();

/// `chosen`, changed if a node would ignore it. An empty name stays empty.
[[nodiscard]] std::string valid_worker_name(std::string_view chosen);

} // namespace burrow::work
