// `burrow queue tail`: follows a queue without changing it, by cursor and wait; it outlasts the loss of a node.
#include "node/base/output.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/partitions.hpp"
#include "node/cli/commands/command.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <csignal>

namespace burrow {
namespace {

constexpr int wait_s = 30, messages_a_page = 100;
constexpr int placing_tries = 5;

extern "C" void stop_watching(int) {
  // Nothing is buffered while we wait, so nothing that was seen is lost by leaving at once.
  constexpr std::string_view text = "\nstopped watching; the queue is unchanged\n";
  static_cast<void>(!::write(STDERR_FILENO, text.data(), text.size()));
  ::_exit(exit_interrupted);
}

class follower {
 public:
  explicit follower(const cli_context& context)
      : context_(context)
      , path_(context.target.path())
      , client_(context)
      , left_(context.number("limit", ~std::uint64_t{0}, 1, ~std::uint64_t{0})) {}

  int run() {
    client_.retry(retry_policy::tail);
    if (context_.option("from", "start") == "now") go_to_end();
    while (left_ > 0) {
      const auto target = fmt::format("{}?order=fifo&match_hidden=true&detail=full&limit={}&wait={}{}", path_,
                                      std::min<std::uint64_t>(messages_a_page, left_), wait_s,
                                      cursor_.empty() ? "" : "&cursor=" + url_segment(cursor_));
      const auto reply = ask(target);
      if (reply.status == 404) continue; // the wait was over
      const auto list = json_of(reply, json_array);
      for (const auto& m : list) show(m);
      std::fflush(stdout);
      if (const auto at = reply.field("burrow-cursor"); !at.empty()) cursor_ = at;
      left_ -= std::min<std::uint64_t>(left_, list.size());
    }
    return exit_done;
  }

 private:
  http_reply ask(const std::string& target) {
    try {
      return client_.send("GET", target, {.expected = {404}, .wait_s = wait_s});
    } catch (const cli_failure& failure) {
      // Released: this command exits with 2 after any refusal.
      if (failure.http_status >= 400) throw cli_failure(exit_usage, failure.what());
      throw;
    }
  }

  /// Puts the cursor behind the last message: asks for the two last ones, and then for the last as what follows the
  /// one before. If one of them goes meanwhile, that begins elsewhere, and is tried again.
  void go_to_end() {
    const auto reply = ask(path_ + "/~stats");
    const auto stats = reply.status == 404 ? cli_json::object() : json_of(reply, "visible");
    if (layout_in(stats).is_partitioned()) return skip_existing(stats);
    for (int tries = 0; tries < placing_tries; ++tries) {
      const auto ends = ask(path_ + "?order=lifo&match_hidden=true&detail=id&limit=2");
      if (ends.status == 404) return; // all that comes is new
      const auto ids = json_of(ends, json_array);
      const std::string last = ids.at(0);
      const auto marker = ids.size() > 1 ? "&marker=" + url_segment(ids.at(1).get<std::string>()) : std::string{};
      const auto placed = ask(path_ + "?order=fifo&match_hidden=true&detail=id&limit=1" + marker);
      const auto got = placed.status == 404 ? cli_json() : json_of(placed, json_array);
      if (got.empty() || got.at(0) != last) continue;
      cursor_ = placed.field("burrow-cursor");
      return;
    }
    throw end_not_found();
  }

  /// A marker positions only one partition, so this pages through the ids of all messages.
  void skip_existing(const cli_json& stats) {
    constexpr std::uint64_t ids_per_page = 1000, spare_pages = 1000;
    const auto messages = count_in(stats, "visible") + count_in(stats, "delayed") + count_in(stats, "claimed");
    for (auto pages = 2 * messages / ids_per_page + spare_pages; pages > 0; --pages) {
      const auto page = ask(fmt::format("{}?order=fifo&match_hidden=true&detail=id&on_empty=200&limit={}{}", path_,
                                        ids_per_page, cursor_.empty() ? "" : "&cursor=" + url_segment(cursor_)));
      if (const auto at = page.field("burrow-cursor"); !at.empty()) cursor_ = at;
      if (page.field("link").empty()) return;
    }
    throw end_not_found();
  }

  static cli_failure end_not_found() {
    return cli_failure(exit_failed, "cannot find the end of the queue because it changes too fast; try --from start");
  }

  void show(const cli_json& m) const {
    if (context_.has("body")) return fmt::print("{}\n", body_of(m));
    if (context_.output != output_format::table)
      return fmt::print("{}\n", m.dump(-1, ' ', false, cli_json::error_handler_t::replace));
    fmt::print("{:<26}  {:<24}  {}\n", one_line(m.value("id", ""), 60), one_line(m.value("content_type", ""), 24),
               shown_body(m, 45));
  }

  const cli_context& context_;
  std::string path_, cursor_;
  cli_client client_;
  std::uint64_t left_;
};

int tail(const cli_context& context) {
  const auto from = context.option("from", "start");
  if (from != "start" && from != "now")
    throw cli_failure(exit_usage, "--from must be start or now, not \"{}\"", one_line(from, 40));
  std::signal(SIGINT, stop_watching);
  std::signal(SIGTERM, stop_watching);
  end_with_reader();
  return follower(context).run();
}

constexpr cli_flag tail_flags[] = {
    {"from", "POSITION", "start begins with the oldest message; now shows only new ones. Default: start."},
    {"limit", "N", "Exit after N messages. Default: no limit."},
    {"body", "", "Print only the bodies, each followed by a newline."},
};

} // namespace

std::vector<cli_command> tail_commands() {
  return {
      {"queue tail", "burrow queue tail ACCOUNT/QUEUE [--from start|now] [--limit N] [--body]",
       "Print messages as they arrive, including claimed ones. This does not change the queue. Press Ctrl-C to stop.",
       "  burrow queue tail demo/jobs --from now\n  burrow queue tail demo/jobs --output jsonl | jq .body\n",
       tail_flags, arg::list(arg::queue), tail}};
}

} // namespace burrow
