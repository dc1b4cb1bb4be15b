// `burrow recover`: works on directories of stopped nodes, and asks nobody but the person in front of it.
#include "node/base/text.hpp"
#include "node/offline/backup_manifest.hpp"
#include "node/offline/recover.hpp"
#include "node/offline/survivor_text.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/commands/offline.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace burrow {
namespace {

using placement::held_copy;

constexpr std::size_t survivors_max = 64;

std::string time_of(const held_copy& copy) { return copy.at.ms > 0 ? time_text(copy.at.ms / 1000) : "-"; }

std::vector<std::uint16_t> numbers(const std::vector<shard_id>& shards) {
  std::vector<std::uint16_t> out;
  for (const auto s : shards) out.push_back(s.value);
  return out;
}

std::string name_of(const recover_job& job, node_id node) {
  const auto* const found = placement::find(job.plan().nodes, node);
  return found == nullptr ? "-" : found->name;
}

cli_json plan_json(const recover_job& job) {
  const auto& plan = job.plan();
  cli_json out{{"recovered", false},
               {"cluster_id", hex_id(plan.cluster)},
               {"cluster_id_before", hex_id(job.sources().front().what.cluster)},
               {"given_up", cli_json::array()},
               {"shards_lost", numbers(plan.lost())},
               {"shards", cli_json::array()},
               {"survivors", cli_json::array()}};
  for (const auto& n : job.given_up()) out["given_up"].push_back({{"node", n.name}, {"zone", n.zone}});
  for (std::size_t n = 0; n < plan.by_shard.size(); ++n) {
    const auto& kept = plan.by_shard[n].kept;
    cli_json one{{"shard", n}, {"node", name_of(job, plan.by_shard[n].voter.node)}, {"lost", !kept}};
    if (kept)
      one.update({{"term", kept->term.value},
                  {"index", kept->last.value},
                  {"last_entry", time_of(*kept)},
                  {"damaged", kept->damaged}});
    out["shards"].push_back(std::move(one));
  }
  for (const auto& s : job.sources()) out["survivors"].push_back(to_json(s.what));
  return out;
}

void print_plan(const cli_context& context, const recover_job& job) {
  const auto& plan = job.plan();
  std::vector<std::vector<std::string>> rows;
  for (std::size_t n = 0; n < plan.by_shard.size(); ++n) {
    const auto& one = plan.by_shard[n];
    const auto number = fmt::format("{}", n);
    if (!one.kept)
      rows.push_back({number, "-", "-", "-", "-", "LOST: no survivor has a copy"});
    else
      rows.push_back({number, name_of(job, one.voter.node), fmt::format("{}", one.kept->last.value),
                      fmt::format("{}", one.kept->term.value), time_of(*one.kept),
                      one.kept->damaged ? "damaged: the readable data is kept" : ""});
  }
  fmt::print("{}", table_text({"SHARD", "FROM", "LAST INDEX", "TERM", "LAST ENTRY", ""}, rows, context.heads));
  for (const auto& s : job.sources())
    fmt::print("survivor  {}, zone {}: copies of {} of {} shards, {}\n", s.what.self.name, s.what.self.zone,
               s.what.copies.size(), plan.by_shard.size(), s.here ? s.path : "recovered on its own machine");
  for (const auto& n : job.given_up())
    fmt::print("given up  {}, zone {}: data stored only on such nodes is lost\n", n.name, n.zone);
  if (const auto lost = numbers(plan.lost()); !lost.empty())
    fmt::print("lost      all data in {} of {} shards: {}\n", lost.size(), plan.by_shard.size(), fmt::join(lost, ", "));
  fmt::print("cluster   {} becomes {}\n", hex_id(job.sources().front().what.cluster), hex_id(plan.cluster));
}

/// What was left on the way, and the exit code.
int print_done(const std::vector<recovered_store>& done, cli_json& out) {
  std::uint64_t messages = 0;
  std::vector<std::uint16_t> repaired;
  out["recovered"] = true;
  out["damaged"] = cli_json::array();
  for (const auto& one : done) {
    messages += one.lost_messages;
    for (const auto s : one.repaired) repaired.push_back(s.value);
    for (const auto& [shard, why] : one.damaged) out["damaged"].push_back({{"shard", shard.value}, {"why", why}});
  }
  out["repaired"] = repaired;
  out["messages_without_body"] = messages;
  return out["damaged"].empty() ? exit_done : exit_warnings;
}

int recover(const cli_context& context) {
  const auto reason = context.option("reason");
  auto opened = or_fail(recover_job::open(context.words), offline_failure);
  auto& job = *opened;
  auto out = plan_json(job);
  const bool table = context.output == output_format::table;
  if (table) print_plan(context, job);
  std::fflush(stdout);
  if (reason.empty()) {
    if (!print_json_list(context, out) && !context.quiet)
      fmt::print(stderr, "nothing was changed; to proceed, pass --reason \"why the other nodes are given up\"\n");
    return exit_done;
  }
  try {
    confirm(context, "The nodes given up can never rejoin this cluster. Copy the data directories first.");
  } catch (const cli_failure&) {
    print_json_list(context, out);
    throw;
  }
  const auto done = or_fail(job.carry_out(reason), offline_failure);
  const auto code = print_done(done, out);
  if (print_json_list(context, out)) return code;
  if (!out["repaired"].empty())
    fmt::print("repaired  shards {}: dropped {} messages without a body\n",
               fmt::join(out["repaired"].get<std::vector<std::uint16_t>>(), ", "),
               out["messages_without_body"].get<std::uint64_t>());
  for (const auto& one : out["damaged"])
    fmt::print("damaged   shard {}: {}; run burrow shard repair\n", one["shard"].get<int>(),
               one["why"].get<std::string>());
  fmt::print("recovered {} of {} survivors; start them as before, and add new nodes with --join\n", done.size(),
             job.sources().size());
  return code;
}

constexpr cli_flag recover_flags[] = {
    {"reason", "TEXT",
     "Perform the recovery, and record why the other nodes are given up. Default: only show the plan."}};

} // namespace

std::vector<cli_command> recover_commands() {
  return {{"recover", "burrow recover DIRECTORY... [SURVIVOR.json...] [--reason TEXT] [--yes]",
           "Form a new cluster from the data of the surviving nodes. Stop all of them first.",
           "  burrow recover /var/lib/burrow\n"
           "  burrow recover /var/lib/burrow --reason 'zones a and b burnt down'\n"
           "  burrow recover /var/lib/burrow --output json > n6.json      # on n6, for the other survivors\n"
           "  burrow recover /var/lib/burrow n6.json --reason 'zones a and b burnt down'\n",
           recover_flags, arg::list(arg::file("DIRECTORY...").up_to(survivors_max)), recover}};
}

} // namespace burrow
