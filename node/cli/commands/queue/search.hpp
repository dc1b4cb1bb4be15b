// Finds messages by kind, content or error for `queue messages`, `redrive`, `retry` and `purge`. The node examines a
// limited number per request, so the command pages through the queue. A change then applies to the messages that
// were counted, by their ids and stamps.
#pragma once

#include "node/cli/commands/command.hpp"
#include "node/cli/output/progress.hpp"

#include <map>
#include <optional>

namespace burrow {

inline constexpr cli_flag search_text_flag{
    "text", "TEXT",
    "Only messages with TEXT in their body, metadata or last error, also after decoding Base64 and JSON escapes. "
    "Ignores the case of ASCII letters. Default: all."};
inline constexpr cli_flag error_group_flag{
    "error-group", "GROUP", "Only the messages of a group that queue dead or queue errors shows. Default: all."};
inline constexpr cli_flag search_kind_flag{"kind", "KIND",
                                           "Only jobs of this kind, as queue kinds shows it. Default: all."};
inline constexpr cli_flag search_group_flag{"group", "NAME", "Only messages of this message group. Default: all."};
inline constexpr cli_flag search_meta_flag{
    "meta", "NAME=VALUE", "Only messages with this metadata. Repeat to require several. Default: all.", flag_repeats};
inline constexpr cli_flag search_where_flag{
    "where", "PATH=VALUE",
    "Only jobs with this value in their JSON body, such as customer.id=42. The arguments of Celery and Django are "
    "kwargs.NAME and args.0, and a Celery task's name is headers.task. Repeat to require several. Default: all.",
    flag_repeats};

inline constexpr cli_flag retry_worker_flag{
    "worker", "NAME",
    "End the claims of this worker instead, as queue takers shows it. HOST:* covers all workers of a host. This uses "
    "an attempt, as the expiry would. Default: none."};

/// Whether one of these flags is set, other than `except`. Without any, a purge or redrive takes all messages.
[[nodiscard]] bool has_search(const cli_context& context, std::string_view except = {});

/// Reads the pages of /admin/v1/messages or /admin/v1/selection, and shows the progress on a terminal.
class message_search {
 public:
  message_search(const cli_context& context, cli_client& client, const std::string& view,
                 const http_client::fields& filters);

  [[nodiscard]] bool at_end() const { return at_end_; }
  [[nodiscard]] cli_json next_page(const http_client::fields& parameters = {});
  /// The value of --after that continues the search.
  [[nodiscard]] const std::string& position() const { return position_; }
  [[nodiscard]] std::uint64_t examined() const { return examined_; }
  [[nodiscard]] std::uint64_t total() const { return total_; }
  [[nodiscard]] std::uint64_t unreadable() const { return unreadable_; }
  /// Removes the progress bar, and warns of messages that could not be read. Call it before printing.
  void finish();
  /// For a search that has found nothing: says why on stderr.
  void explain_no_match(const cli_context& context) const;

 private:
  void check_criteria(const cli_json& page) const;

  cli_client& client_;
  bool is_search_;
  http_client::fields exact_criteria_;
  std::string target_, position_;
  std::optional<progress_bar> progress_;
  std::map<std::string, cli_json> hints_; ///< the best of each criterion
  std::uint64_t examined_ = 0, total_ = 0, unreadable_ = 0;
  bool at_end_ = false;
};

struct selected_messages {
  std::vector<cli_json> pages{}; ///< of /admin/v1/selection; none is empty
  std::uint64_t count = 0;
  std::uint64_t skipped = 0;    ///< ids of --id that the pages leave out
  std::uint64_t unreadable = 0; ///< messages that may match, but were left out

  /// For a command that has otherwise succeeded.
  [[nodiscard]] int exit_code() const { return unreadable > 0 ? exit_warnings : exit_done; }
  /// Adds `unreadable` to the counts of a command's JSON, unless it is 0.
  [[nodiscard]] cli_json with_unreadable(cli_json counts) const;
};
/// The oldest `limit` matches; 0 = all. Prints their number and kinds, and samples for a confirmation or a dry run.
/// `state` is as in the admin API.
[[nodiscard]] selected_messages select_messages(const cli_context& context, cli_client& client, std::uint64_t limit = 0,
                                                const std::string& state = {});

/// `queue purge` with a search or with --id.
int purge_selected(const cli_context& context);
/// The schema MessageDeletion, for a page of a selection.
[[nodiscard]] cli_json chosen_messages_body(const cli_context& context, const cli_json& page, bool dry_run);

/// For an id that was not found: how `queue VERB` selects a Celery task, whose id is only metadata. Nothing
/// unless it is a UUID, as Celery's ids are by default.
[[nodiscard]] std::optional<std::string> task_id_advice(std::string_view verb, const named_queue& target,
                                                        const std::string& id);
/// Prints that advice for the values of --id, after some of them were not found.
void note_task_ids(const cli_context& context, std::string_view verb);

} // namespace burrow
