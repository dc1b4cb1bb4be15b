// The parts of `burrow queue put` that `topic publish` and `queue run` use too.
#pragma once

#include "node/cli/commands/command.hpp"

namespace burrow {

/// A single message as the arguments describe it.
struct outgoing_message {
  std::string body;
  http_client::fields headers;
};
[[nodiscard]] outgoing_message message_in_arguments(const cli_context& context);

/// The insert of that message into a queue.
class put_request {
 public:
  static constexpr std::string_view usage_lines =
      "       [--hide S | --at TIME] [--type T] [--group NAME] [--priority N] [--meta NAME=VALUE]...\n"
      "       [--persistent BOOL] [--traceparent T [--tracestate T]] [--if-claimed MODE | --if-absent]\n"
      "       [--idempotency-key K] [--producer P --sequence N]";
  [[nodiscard]] static std::span<const cli_flag> flags();

  /// Checks the flags and reads the body. The context must outlive this object.
  explicit put_request(const cli_context& context);
  /// Returns the JSON output of `queue put`. The id of a duplicate can be empty.
  [[nodiscard]] cli_json send(cli_client& client) const;

 private:
  const cli_context& context_;
  http_client::fields retry_headers_;
  cli_json attributes_;
  std::string body_;
};

} // namespace burrow
