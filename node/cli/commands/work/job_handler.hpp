// The two ways to run a job: as a command, and as a request to a URL.
#pragma once

#include "cluster/base/result.hpp"
#include "node/cli/commands/work/descriptor.hpp"
#include "node/cli/commands/work/types.hpp"

#include <functional>

namespace burrow::work {

/// The delay of a job that its handler releases without naming one.
inline constexpr std::uint64_t release_delay_s = 10;

/// Receives valid JSON, on the thread of the job.
using progress_sink = std::function<void(std::string)>;

class job_handler {
 public:
  job_handler() = default;
  job_handler(const job_handler&) = delete;
  job_handler& operator=(const job_handler&) = delete;
  virtual ~job_handler() = default;

  /// Blocks until the job has ended. Calls for different slots run concurrently, each slot on its own thread.
  [[nodiscard]] virtual job_result run(std::size_t slot, const claimed_message& message, const poll_flag& cancel,
                                       const progress_sink& on_progress) = 0;
};

/// `output` is the descriptor that becomes the commands' standard output.
/// Forks, so call it before any thread starts. Errors: config_invalid if the command cannot be executed.
[[nodiscard]] result<std::unique_ptr<job_handler>>
make_command_handler(const std::vector<std::string>& command, const std::string& queue, std::size_t slots, int output);
/// Errors: config_invalid.
[[nodiscard]] result<std::unique_ptr<job_handler>> make_url_handler(const std::string& url, const std::string& queue);

} // namespace burrow::work
