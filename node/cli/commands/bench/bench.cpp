// `burrow bench`: load against a scratch account, throughput and latencies, and whether any message was lost or came
// twice. Removes what it made. Figures hold for this machine and this moment only.
#include "actors/text/json_document.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/output.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/bench/bench_sources.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/client/endpoints.hpp"
#include "node/cli/client/keys.hpp"
#include "node/version.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <unistd.h>

#include <algorithm>
#include <fstream>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
using bench::ledger;
using bench::outcome;
using bench::workload;

struct run_state {
  const cli_context& context;
  workload what;
  std::string mode;
  std::uint64_t prefill = 0;
  bool verify = true, keep = false;
  json shown = json::object();
  std::optional<cli_failure> failure{}; ///< of the first phase in which nothing succeeded
};

std::function<void(std::uint64_t, double)> bar(const cli_context& context, const workload& what) {
  if (context.quiet || ::isatty(STDERR_FILENO) == 0) return nullptr;
  return [what](std::uint64_t done, double seconds) {
    const auto count = static_cast<double>(done);
    const double share = what.count ? count / static_cast<double>(what.count) : seconds / what.seconds;
    const auto rate = static_cast<std::uint64_t>(seconds > 0 ? count / seconds : 0);
    const auto full = static_cast<std::size_t>(std::min(share, 1.0) * 24);
    print_unescaped(stderr, "\r");
    fmt::print(stderr, "[{}{}] {:>12} messages  {:>9}/s ", std::string(full, '#'), std::string(24 - full, '-'),
               human_count(done), human_count(rate));
  };
}

json outcome_json(outcome& o) {
  json out{{"messages", o.messages},
           {"seconds", o.seconds},
           {"rate", o.rate()},
           {"requests", o.requests},
           {"errors", o.errors}};
  if (o.first_error != 0) out["first_error"] = o.first_error;
  out["latency_us"] = {{"p50", o.times.percentile(0.5)},
                       {"p95", o.times.percentile(0.95)},
                       {"p99", o.times.percentile(0.99)},
                       {"p999", o.times.percentile(0.999)},
                       {"max", o.times.percentile(1)}};
  return out;
}

std::string micros(double us) { return us < 1000 ? fmt::format("{:.0f} us", us) : fmt::format("{:.2f} ms", us / 1000); }

void print_outcome(const char* name, const json& o) {
  const auto& l = o.at("latency_us");
  const auto whole = [&](const char* key) { return human_count(static_cast<std::uint64_t>(o.at(key).get<double>())); };
  fmt::print("{:<9} {} messages in {:.2f} s   {}/s   errors {}\n", name, whole("messages"),
             o.at("seconds").get<double>(), whole("rate"), whole("errors"));
  fmt::print("          p50 {}  p95 {}  p99 {}  p99.9 {}  max {}\n", micros(l.at("p50")), micros(l.at("p95")),
             micros(l.at("p99")), micros(l.at("p999")), micros(l.at("max")));
}

/// A response of 200 can report the failure of a batch's entry, or of the claim that follows an acknowledgement.
cli_failure first_failure_of(const outcome& measured) {
  if (measured.refusal_status == 0) return {exit_unreachable, "the connection was lost"};
  const http_reply reply{measured.refusal_status, {}, measured.refusal_body};
  if (reply.status >= 400) return failure_of(reply);
  const auto document = parse_json(reply.body);
  if (!document.contains("results")) return foreign_response(reply);
  auto parts = document.at("results");
  if (document.contains("take_error")) parts.push_back(document.at("take_error"));
  for (const auto& one : parts)
    if (one.contains("problem"))
      return failure_of({static_cast<int>(count_in(one, "status")), {}, one.at("problem").dump()});
  return foreign_response(reply);
}

void warn_of_errors(const outcome& measured, std::string_view phase) {
  if (measured.errors > 0)
    fmt::print(stderr, "warning: {}: {} failed; the first error: {}\n", phase, human_count(measured.errors, "request"),
               first_failure_of(measured).what());
}

std::string access_advice(const run_state& state) {
  if (state.mode != "tenants")
    return "; on a node with keys, create a tenant for the benchmark, and pass --account and a key with the role owner";
  return fmt::format("; this mode needs both {0} and {0}-flood, so on a node with keys, create a tenant for each, and "
                     "pass --account, the operator's key and the admin endpoint",
                     state.what.account);
}

/// The command fails after it has printed its figures.
void fail_phase(run_state& state, const outcome& measured, std::string_view phase) {
  if (state.failure) return;
  const int code = first_failure_of(measured).code;
  const auto advice = code == exit_not_allowed ? access_advice(state) : "";
  state.failure = cli_failure(code, "{}: no message succeeded{}", phase, advice);
}

/// Notes one part of the run under `name`; the main one (no name) stands in the object itself.
void part(run_state& state, const char* title, const char* name, result<outcome> done) {
  if (state.what.show) print_unescaped(stderr, fmt::format("\r{:60}\r", ""));
  auto measured = or_fail(std::move(done), exit_unreachable);
  warn_of_errors(measured, title);
  if (measured.has_only_failed()) fail_phase(state, measured, title);
  const json figures = outcome_json(measured);
  if (state.context.output == output_format::table) print_outcome(title, figures);
  if (*name == '\0')
    state.shown.update(figures);
  else
    state.shown[name] = figures;
}

/// Empties the queues (or, to keep them, reads them), and says what was lost or came twice.
void check(run_state& state, const workload& what, ledger& book) {
  if (!state.verify) return;
  workload left = what;
  left.keep = state.keep;
  const auto drained = or_fail(bench::run_drain(left, book), exit_unreachable);
  warn_of_errors(drained, "check");
  const auto v = book.judge();
  if (drained.has_only_failed() && v.lost > 0) fail_phase(state, drained, "check"); // unread, rather than lost
  const auto add = [&](const char* key, std::uint64_t n) {
    state.shown[key] = state.shown.value(key, std::uint64_t{0}) + n;
  };
  add("acknowledged", v.acknowledged);
  add("unknown", v.unknown);
  add("lost", v.lost);
  add("duplicates", v.duplicates + v.strangers);
}

void prefill(run_state& state, ledger& book) {
  if (state.prefill == 0) return;
  workload fill = state.what;
  fill.batch = std::min<std::size_t>(100, limits::http_json_bytes_max / 2 / (fill.size + 32));
  fill.count = state.prefill;
  fill.connections = std::min<std::size_t>(fill.connections, 16);
  fill.seconds = 3600;
  part(state, "prefill", "prefill", bench::run_insert(fill, book));
}

void run_insert_mode(run_state& state) {
  ledger book;
  prefill(state, book);
  part(state, state.mode.c_str(), "", bench::run_insert(state.what, book));
  check(state, state.what, book);
}

void run_take_mode(run_state& state) {
  ledger book;
  prefill(state, book);
  part(state, "take", "", bench::run_take(state.what, book));
  check(state, state.what, book);
}

void run_longpoll_mode(run_state& state) {
  ledger book;
  part(state, "delivery", "", bench::run_longpoll(state.what, book));
  check(state, state.what, book);
}

void run_deliver_mode(run_state& state) {
  ledger book;
  part(state, "deliver", "", bench::run_deliver(state.what, book));
  check(state, state.what, book);
}

/// The quiet tenant's inserts, one in flight: alone, then beside a flood from another tenant.
void run_tenants_mode(run_state& state) {
  ledger alone, beside, flood;
  workload quiet = state.what;
  quiet.connections = 1;
  quiet.batch = 1;
  quiet.count = 0;
  quiet.show = nullptr;
  part(state, "alone", "alone", bench::run_insert(quiet, alone));
  check(state, quiet, alone);
  quiet.queue += "2";
  workload loud = state.what;
  loud.account += "-flood";
  loud.count = 0;
  auto both = or_fail(bench::run_two(quiet, loud, beside, flood), exit_unreachable);
  part(state, "quiet", "quiet", std::move(both.quiet));
  part(state, "flood", "flood", std::move(both.flood));
  check(state, loud, flood);
  check(state, quiet, beside);
}

void remove_account(cli_context context, const std::string& account) {
  context.timeout_s = 120;
  cli_client client(context);
  for (const auto& name : {account, account + "-flood"}) {
    try {
      client.send("DELETE", "/v1.0/" + url_segment(name), {.expected = {403, 404}}); // a tenant has only one of them
    } catch (const cli_failure& failure) {
      fmt::print(stderr, "warning: cannot delete the account {}: {}\n", name, failure.what());
    }
  }
}

int finish(run_state& state) {
  const bool table = state.context.output == output_format::table;
  const auto figure = [&](const char* key) { return state.shown.value(key, std::uint64_t{0}); };
  if (table && state.verify)
    fmt::print("checked   {} acknowledged   lost {}   duplicates {}   outcome unknown {}\n",
               human_count(figure("acknowledged")), figure("lost"), figure("duplicates"), figure("unknown"));
  if (!table) fmt::print("{}\n", state.shown.dump(state.context.output == output_format::json ? 2 : -1));
  if (const auto file = state.context.option("json"); !file.empty()) {
    std::ofstream out(file);
    out << state.shown.dump(2) << '\n';
    if (!out) throw cli_failure(exit_failed, "cannot write {}", file);
  }
  if (state.failure && !bench::interrupted()) throw cli_failure(*state.failure);
  if (figure("lost") != 0 || figure("duplicates") != 0)
    throw cli_failure(exit_failed, "messages were lost or duplicated");
  return bench::interrupted() ? exit_interrupted : exit_done;
}

bool holds_messages(const cli_context& context, const std::string& account) {
  const auto target = "/v1.0/" + url_segment(account) + "?limit=1";
  return cli_client(context).send("GET", target, {.expected = {403, 404}}).status == 200;
}

std::string scratch_account() {
  std::string name = "bench-";
  for (const char c : random_bytes(6)) name += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return name;
}

void read_workload(const cli_context& context, workload& what) {
  std::string_view url = context.endpoint;
  if (url.starts_with("http://")) url.remove_prefix(7);
  while (url.ends_with('/')) url.remove_suffix(1);
  what.prefix = url.substr(std::min(url.find('/'), url.size()));
  url.remove_suffix(what.prefix.size());
  const auto colon = url.rfind(':');
  if (colon == std::string_view::npos || colon + 1 == url.size() || context.endpoint.starts_with("https://"))
    throw cli_failure(exit_usage, "--endpoint must be http://HOST:PORT");
  what.host = url.substr(0, colon);
  what.port = url.substr(colon + 1);
  what.account = context.option("account", scratch_account());
  what.size = context.number("size", 1024, 16, limits::body_default_max);
  what.batch = context.number("batch", what.batch, 1, limits::batch_entries_max);
  what.connections = context.number("connections", what.connections, 1, 10'000);
  what.queues = context.number("queues", what.queues, 1, 1'000'000);
  what.groups = context.number("groups", 0, 1, 1'000'000'000);
  what.rate = static_cast<double>(context.number("rate", 0, 1, 10'000'000));
  what.undelivered = context.number("undelivered", what.undelivered, 1, 100'000'000);
  const bool counted = context.has("messages");
  what.count = context.number("messages", what.count, 1, 1'000'000'000);
  what.seconds = counted || what.count != 0 ? 3600 : 10;
  if (const auto text = context.option("seconds"); !text.empty()) {
    char* end = nullptr;
    what.seconds = std::strtod(text.c_str(), &end);
    if (*end != '\0' || !(what.seconds > 0 && what.seconds <= 86'400))
      throw cli_failure(exit_usage, fmt::format("--seconds must be a positive number up to 86400, not \"{}\"", text));
  }
  auto key = key_of(context, context.endpoint);
  if (!key.empty()) what.fields = "Authorization: Bearer " + key + "\r\n";
  what.nameless = context.has("nameless");
  if (what.batch * what.size > limits::http_json_bytes_max / 2 && what.batch > 1)
    throw cli_failure(exit_usage, "--batch times --size exceeds the request size limit; lower one of them");
}

/// The load has its own connections, so a tenant's client port must be found first.
std::string bench_endpoint(const cli_context& context, const std::string& endpoint) {
  if (!proxy_of(context, endpoint).empty())
    throw cli_failure(exit_usage, "the benchmark cannot use a proxy; to connect directly, pass --proxy ''");
  if (!endpoint_list_of(context).is_default()) return endpoint;
  auto client = client_of(context, endpoint, context.timeout_s);
  return client.call("GET", "/admin/v1/endpoints") ? client.url() : endpoint;
}

int bench_command(const cli_context& given) {
  cli_context context = given;
  context.endpoint = bench_endpoint(given, endpoint_of(given));
  context.proxy = ""; // the local node's client port need not be on loopback
  struct mode {
    std::string name;
    std::size_t batch, connections, queues;
    std::uint64_t count, prefill;
    void (*run)(run_state&);
  };
  static const mode modes[] = {
      {"insert", 1, 64, 1, 0, 0, run_insert_mode},    {"batch", 10, 64, 1, 0, 0, run_insert_mode},
      {"take", 10, 64, 1, 0, 200'000, run_take_mode}, {"longpoll", 1, 2, 1, 200, 0, run_longpoll_mode},
      {"latency", 1, 1, 1, 0, 0, run_insert_mode},    {"queues", 1, 64, 1000, 0, 0, run_insert_mode},
      {"tenants", 1, 64, 1, 0, 0, run_tenants_mode},  {"deliver", 1, 64, 1, 0, 0, run_deliver_mode},
  };
  const std::string wanted = context.option("mode", "insert");
  std::vector<std::string> names;
  const mode* chosen = nullptr;
  for (const auto& m : modes) {
    names.push_back(m.name);
    if (m.name == wanted) chosen = &m;
  }
  if (!chosen) {
    const auto near = nearest(wanted, names);
    const auto hint = near ? "; did you mean " + *near + "?" : std::string{};
    throw cli_failure(exit_usage, "unknown mode \"{}\"{}; the modes are {}", wanted, hint,
                      fmt::to_string(fmt::join(names, ", ")));
  }
  run_state state{context, {}, wanted};
  state.what.batch = chosen->batch;
  state.what.connections = chosen->connections;
  state.what.queues = chosen->queues;
  state.what.count = chosen->count;
  read_workload(context, state.what);
  state.prefill = context.number("prefill", chosen->prefill, 0, 1'000'000'000);
  const auto& account = state.what.account;
  if (context.has("account") && !account.starts_with("bench-") && !context.yes && holds_messages(context, account))
    throw cli_failure(exit_refused,
                      "the account {} holds messages, which the benchmark would delete; pass --yes to proceed",
                      account);
  state.keep = context.has("keep");
  state.verify = !context.has("no-verify");
  state.what.show = bar(context, state.what);
  const auto& w = state.what;
  state.shown["mode"] = wanted;
  state.shown["version"] = fmt::format("{} ({})", version_text, version_commit);
  state.shown["settings"] = {{"size", w.size},       {"batch", w.batch},         {"connections", w.connections},
                             {"queues", w.queues},   {"groups", w.groups},       {"messages", w.count},
                             {"seconds", w.seconds}, {"prefill", state.prefill}, {"nameless", w.nameless}};
  bench::catch_interrupt();
  try {
    chosen->run(state);
  } catch (const cli_failure&) {
    if (!state.keep) remove_account(context, account);
    throw;
  }
  if (!state.keep) remove_account(context, account);
  return finish(state);
}

constexpr cli_flag bench_flags[] = {
    {"mode", "MODE",
     "insert: single inserts. batch: batched inserts. take: claim and acknowledge. longpoll: delay from an insert to a "
     "waiting consumer. latency: inserts on one connection. queues: inserts into many queues. tenants: one tenant "
     "beside another's flood. deliver: send and receive concurrently. Default: insert."},
    {"size", "B", "Body size in bytes, at least 16. Default: 1024."},
    {"batch", "N", "Messages per request. Default: 10 in modes batch and take, else 1."},
    {"connections", "N", "Concurrent connections. Default: 1 in mode latency, 2 in longpoll, else 64."},
    {"queues", "N", "Number of queues. Default: 1000 in mode queues, else 1."},
    {"groups", "N", "Spread inserted messages over N message groups. Default: no groups."},
    {"rate", "N", "Messages to send per second in mode deliver. Default: as fast as they are delivered."},
    {"undelivered", "N", "Maximum messages sent but not yet delivered in mode deliver. Default: 256."},
    {"seconds", "S", "Time limit. Default: 10, or 3600 if the number of messages is limited."},
    {"messages", "N", "Stop after N messages. Default: 200 in mode longpoll, else no limit."},
    {"prefill", "N", "Messages to insert before measuring. Default: 200000 in mode take, else 0."},
    {"nameless", "", "Let the node generate ids: send single inserts with POST instead of PUT."},
    {"no-verify", "", "Skip the check for lost and duplicated messages."},
    {"keep", "", "Keep the account and its messages afterwards."},
    {"account", "A",
     "Account to use. It is deleted afterwards unless you pass --keep. Default: a new account named bench-RANDOM."},
    {"json", "FILE", "Also write the results to FILE as JSON. Default: no file."},
};

} // namespace

std::vector<cli_command> bench_commands() {
  return {{"bench",
           "burrow bench [--mode insert|batch|take|longpoll|latency|queues|tenants|deliver] [--size B] [--batch N] "
           "[--connections N] [--queues N] [--groups N] [--rate N] [--undelivered N] [--seconds S] [--messages N] "
           "[--prefill N] [--nameless] "
           "[--no-verify] [--keep] [--account A] [--json FILE]",
           "Measure a node's throughput and latency, and count lost and duplicated messages.",
           "  burrow bench --seconds 5\n"
           "  burrow bench --mode take --prefill 200000 --output json\n"
           "  burrow bench --mode deliver --rate 1000     # send and receive 1000 messages per second\n",
           bench_flags, arg::list(), bench_command}};
}

} // namespace burrow
