// `burrow members, shards, events`: how a cluster is. Changes to it: change.cpp.
#include "node/base/output.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/cluster/shard_zones.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "cluster/base/time_format.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <ctime>
#include <thread>
#include <utility>

namespace burrow {
namespace {

int members(const cli_context& context) {
  cli_client client(context);
  const auto list = read_all(client, "/admin/v1/members", "members");
  bool well = true;
  for (const auto& m : list) well = well && text_of(m, "answers") == "ok" && m.value("disk", "ok") == "ok";
  const auto state_of = [](const cli_json& m) {
    const std::string disk = m.value("disk", "ok");
    return text_of(m, "state") + (disk == "ok" ? "" : ", disk " + disk);
  };
  if (!print_json_list(context, list)) {
    std::vector<std::vector<std::string>> rows;
    for (const auto& m : list)
      rows.push_back({text_of(m, "node"), text_of(m, "zone"), state_of(m), number_of(m, "voters"),
                      number_of(m, "leads"), text_of(m, "cluster"), text_of(m, "version")});
    fmt::print("{}",
               table_text({"NODE", "ZONE", "STATE", "SHARDS", "LEADS", "CLUSTER", "VERSION"}, rows, context.heads));
  }
  return well ? exit_done : exit_warnings;
}

std::string replicas_of(const cli_json& shard) {
  std::string out;
  for (const auto& m : shard.value("members", cli_json::array())) {
    out += (out.empty() ? "" : " ") + text_of(m, "node");
    if (!m.value("answers", true))
      out += "(down)";
    else if (m.value("damaged", false))
      out += "(damaged)";
    else if (m.value("installing", false))
      out += "(copying)";
    else if (const auto lag = m.value("lag", std::uint64_t{0}); lag > 0)
      out += fmt::format("({})", lag);
  }
  if (!out.empty()) return out;
  for (const auto& v : shard.value("voters", cli_json::array()))
    out += (out.empty() ? "" : " ") + (v.is_string() ? v.get<std::string>() : "-");
  return out;
}

std::string size_of(const cli_json& shard) {
  const auto at = shard.find("bytes");
  return at != shard.end() && at->is_number() ? human_size(at->get<std::uint64_t>()) : std::string("-");
}

/// The zones that got votes: `a:120 b:3`.
std::string votes_of(const cli_json& shard) {
  const auto votes = shard.value("votes", cli_json::object());
  std::string out;
  for (const auto& zone : votes.items()) {
    const auto count = count_in(votes, zone.key().c_str());
    if (count > 0) out += fmt::format("{}{}:{}", out.empty() ? "" : " ", zone.key(), count);
  }
  return out.empty() ? "-" : out;
}

int shards(const cli_context& context) {
  if (context.has("zones") && (!context.words.empty() || context.has("problems")))
    throw cli_failure(exit_usage, "--zones sums all shards; do not combine it with a shard, a queue or --problems");
  const bool of_queue = !context.target.name.empty();
  cli_client client(context);
  const auto target =
      with_query("/admin/v1/shards", {{"account", context.target.account}, {"queue", context.target.name}});
  const auto all = read_all(client, target, "shards");
  if (context.has("zones")) return print_shard_zones(context, client, all);
  cli_json list = cli_json::array();
  bool well = true; // of those that were asked for
  for (const auto& s : all) {
    const bool good = text_of(s, "state") == "ok";
    const bool asked = context.words.empty() || of_queue || context.words[0] == number_of(s, "shard");
    well = well && (good || !asked);
    if (asked && (!good || !context.has("problems"))) list.push_back(s);
  }
  if (!context.words.empty() && list.empty())
    throw cli_failure(exit_not_found, "no shard {}", one_line(context.words[0], 20));
  if (!print_json_list(context, list)) {
    std::vector<std::vector<std::string>> rows;
    for (const auto& s : list) {
      std::string coming;
      for (const auto& n : s.value("newcomers", cli_json::array()))
        coming += (coming.empty() ? "" : " ") + (n.is_string() ? n.get<std::string>() : "-");
      const auto pinned = text_of(s, "pinned");
      rows.push_back({number_of(s, "shard"), text_of(s, "leader"), replicas_of(s), coming.empty() ? "-" : coming,
                      number_of(s, "term"), size_of(s),
                      text_of(s, "state") + (pinned == "-" ? "" : ", pinned to " + pinned), text_of(s, "leader_zone"),
                      text_of(s, "leader_reason"), votes_of(s)});
    }
    const std::vector<std::string> heads{"SHARD", "LEADER", "REPLICAS (lag)", "JOINING", "TERM",
                                         "SIZE",  "STATE",  "ZONE",           "REASON",  "VOTES"};
    if (rows.empty() && !context.quiet)
      fmt::print(stderr, "no matching shards\n");
    else
      fmt::print("{}", table_text(heads, rows, context.heads));
  }
  return well ? exit_done : exit_warnings;
}

// ---- events --------------------------------------------------------------------------------------------------------

constexpr auto follow_every = std::chrono::seconds(1);

extern "C" void stop_following(int) {
  constexpr std::string_view text = "\nstopped watching; the cluster is not affected\n";
  static_cast<void>(!::write(STDERR_FILENO, text.data(), text.size()));
  ::_exit(exit_interrupted);
}

/// A time as it is, or one that lies `10m` back; nothing, if it is neither.
std::optional<std::string> since_of(const std::string& text) {
  const auto back = parse_seconds(text);
  if (!back) return text.find('T') != std::string::npos ? std::optional(text) : std::nullopt;
  const auto at = std::time(nullptr) - static_cast<std::time_t>(std::min<std::uint64_t>(*back, 1U << 30U));
  return format_time(instant{at * 1000}, time_format::seconds);
}

class event_reader {
 public:
  explicit event_reader(const cli_context& context)
      : context_(context)
      , client_(context) {}

  int run() {
    if (const auto text = context_.option("since"); !text.empty()) {
      const auto since = since_of(text);
      if (!since)
        throw cli_failure(exit_usage,
                          "--since must be a time like 2026-01-31T12:00:00Z or a duration like 10m, not \"{}\"",
                          one_line(text, 40));
      since_ = *since;
    }
    const auto limit = context_.number("limit", 1000, 1, 1000);
    try {
      read(limit);
    } catch (const cli_failure& failure) {
      // Released: this command has only these three codes.
      const int status = failure.http_status;
      throw cli_failure(status == 0 ? exit_unreachable : status == 400 ? exit_usage : exit_failed, failure.what());
    }
    if (!context_.has("follow")) return exit_done;
    std::signal(SIGINT, stop_following);
    std::signal(SIGTERM, stop_following);
    end_with_reader();
    client_.retry(retry_policy::any_failure);
    while (true) {
      std::this_thread::sleep_for(follow_every);
      read(1000);
    }
  }

 private:
  void read(std::uint64_t limit) {
    const auto target = with_query(
        "/admin/v1/events", {{"limit", std::to_string(limit)}, {"about", context_.option("about")}, {"since", since_}});
    show(client_.get(target, "events").at("events"));
  }

  /// What was shown of the last moment comes again with the next answer, and is left out then.
  void show(const cli_json& events) {
    cli_json fresh = cli_json::array();
    std::vector<cli_json> again;
    for (const auto& e : events) {
      if (std::find(last_.begin(), last_.end(), e) == last_.end()) fresh.push_back(e);
      if (again.empty() || again.back().value("at", "") != e.value("at", "")) again.clear();
      again.push_back(e);
    }
    if (!again.empty()) {
      since_ = again.back().value("at", "");
      last_ = std::move(again);
    }
    const bool lines = context_.has("follow") && context_.output == output_format::json;
    if (context_.output == output_format::table)
      for (const auto& e : fresh) fmt::print("{}  {}\n", text_of(e, "at"), one_line(text_of(e, "text"), 200));
    else if (lines)
      for (const auto& e : fresh) fmt::print("{}\n", e.dump());
    else
      print_json_list(context_, fresh);
    std::fflush(stdout);
  }

  const cli_context& context_;
  cli_client client_;
  std::string since_;
  std::vector<cli_json> last_; ///< events of the newest moment that was shown
};

int events(const cli_context& context) { return event_reader(context).run(); }

constexpr cli_flag shards_flags[] = {
    {"problems", "", "List only shards whose state is not ok."},
    {"zones", "", "List zones instead, with their leaders and the bytes that they sent to other zones."},
};
constexpr cli_flag events_flags[] = {
    {"follow", "", "Keep printing new events. The short form is -f."},
    {"since", "TIME", "Start at a time (2026-01-31T12:00:00Z) or a duration ago (10m). Default: no time limit."},
    {"about", "WORDS", "Show only events that mention WORDS, such as n2 or 'shard 7'. Default: all."},
    {"limit", "N", "Maximum number of past events, 1 to 1000. Default: 1000."},
};

} // namespace

std::vector<cli_command> cluster_commands() {
  return {
      {"members", "burrow members", "List the nodes of the cluster.",
       "  burrow members\n  burrow members --output json\n", no_flags, arg::list(), members},
      {"shards", "burrow shards [SHARD|ACCOUNT/QUEUE] [--problems] [--zones]",
       "List shards with their replicas and replication lag, and show where each is led and why.",
       "  burrow shards --problems\n  burrow shards 7\n  burrow shards acme/jobs\n", shards_flags,
       arg::list(arg::shard_or_queue.optional()), shards},
      {"events", "burrow events [-f|--follow] [--since TIME|10m] [--about WORDS] [--limit N]",
       "Show recent cluster events as seen by this node.",
       "  burrow events -f\n  burrow events --since 10m --about n2 --output jsonl\n", events_flags, arg::list(),
       events},
  };
}

} // namespace burrow
