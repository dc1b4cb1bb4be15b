#include "node/server/join_or_bootstrap.hpp"

#include "cluster/codec/admin_codec.hpp"
#include "cluster/placement/bootstrap.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/storage/format.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"
#include "node/server/join_list.hpp"
#include "node/server/join_watch.hpp"
#include "node/version.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <thread>

namespace burrow {
namespace {

using placement::ask_effect;
using placement::bootstrap;
using placement::bootstrap_options;
using placement::check_bootstrap;
using placement::create_effect;
using placement::first_map_of;
using placement::join_answer;
using placement::join_answer_effect;
using placement::join_effect;
using placement::join_news;
using placement::join_request;
using placement::known_dead_within;
using placement::map_order;
using placement::news_in;
using placement::no_admission;
using placement::node_entry;
using placement::promise_effect;
using placement::standing;
using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;
constexpr const char* promise_file = "PROMISE";
constexpr duration say_every = 5s, ask_every = 500ms;
/// Peers dial a missing node about once per second. Beyond loopback, an attempt may first have to time out.
constexpr duration listen_on_loopback = 1500ms, listen_on_network = 3s;
constexpr duration bootstrap_check_patience = 60s;
/// All releases respond with this. It tells an empty node from a member that is starting.
constexpr const char* not_joined_text = "this node has not joined a cluster yet";
constexpr const char* founding_refused =
    "its data directory is empty, but an existing cluster expects a node here, so it does not form a second one";

/// On disk before it is told: the cluster that this node will join or none, and, since others count on it by then, its
/// id.
struct promise {
  hash128 cluster;
  node_id self; ///< 0: a file of an earlier version does not say
};

result<std::optional<promise>> read_promise(const std::string& directory) {
  auto bytes = read_file(directory + '/' + promise_file);
  if (!bytes) return bytes.error();
  if (!*bytes) return std::optional<promise>{};
  byte_reader in(**bytes);
  promise out{in.hash(), {}};
  if (in.ok() && !in.done()) out.self = {in.u64()};
  if (!in.done())
    return error{errc::corrupt, directory + "/PROMISE is damaged; it contains no other data, so remove it"};
  return std::optional{out};
}

/// Answers and questions that the transport's thread brings, taken by the one that forms.
class inbox {
 public:
  struct question {
    std::uint64_t number = 0;
    join_request what;
  };
  struct said {
    std::string address;
    result<std::string> answer = errc::timed_out;
  };

  void tell(said what) {
    const std::lock_guard lock(mutex_);
    said_.push_back(std::move(what));
    wake_.notify_one();
  }
  void ask(std::string bytes, join_handler::answer to) {
    auto read = codec::decode_admin(bytes);
    const auto* const q = read ? std::get_if<join_request>(&*read) : nullptr;
    if (q == nullptr) return to(codec::encode_admin(no_admission(standing::refused, "cannot decode the join request")));
    const std::lock_guard lock(mutex_);
    askers_.emplace(++last_, std::move(to));
    questions_.push_back({last_, *q});
    wake_.notify_one();
  }
  void answer(std::uint64_t number, const join_answer& what) {
    join_handler::answer to;
    {
      const std::lock_guard lock(mutex_);
      const auto at = askers_.find(number);
      if (at == askers_.end()) return;
      to = std::move(at->second);
      askers_.erase(at);
    }
    to(codec::encode_admin(what));
  }
  /// Waits for something, for a moment.
  void take(std::deque<said>& answers, std::deque<question>& questions) {
    std::unique_lock lock(mutex_);
    wake_.wait_for(lock, 100ms, [&] { return !said_.empty() || !questions_.empty(); });
    answers.swap(said_);
    questions.swap(questions_);
  }

 private:
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<said> said_;
  std::deque<question> questions_;
  std::map<std::uint64_t, join_handler::answer> askers_;
  std::uint64_t last_ = 0;
};

/// A new cluster starts finalized: its founders all support the same version.
formed new_cluster(const hash128& cluster, const node_entry& self, std::vector<node_entry> nodes,
                   const settings& with) {
  const auto shards = static_cast<std::uint16_t>(with.shards);
  const auto per_account = static_cast<std::uint16_t>(with.shards_per_account);
  formed out;
  out.record = {self.node, cluster, shards, per_account, keys::format_latest};
  nodes.insert(nodes.begin(), self);
  if (auto map = first_map_of(nodes, shards)) {
    map->version = queue::version_supported;
    out.map = map_order{cluster, std::move(*map), std::move(nodes)};
  }
  return out;
}

std::string other_release_text(const std::string& name) {
  return name + " runs another release; a new cluster needs the same one on all nodes";
}

/// The leader of such a cluster admits a node before that node can see the version.
error old_cluster_error(const std::string& address, const std::string& name) {
  return {errc::config_invalid,
          fmt::format("join: the cluster at {} has a version below {}, which this release cannot join. It has already "
                      "listed this node, so run there: burrow node decommission {}. Then upgrade the cluster, or add "
                      "the node with the cluster's release",
                      address, queue::version_oldest_served, name)};
}

/// Listens for former peers before a node without `join` founds a cluster. If one calls, it waits until it is stopped:
/// a caller does not say where it listens, and its silence later would not prove that its cluster is gone.
result<void> listen_for_peers(const settings& with, const join_watch& watch, const unready_reporter& report) {
  const auto own = parse_endpoint(with.cluster);
  const auto until = steady::now() + (own && is_loopback(own->host) ? listen_on_loopback : listen_on_network);
  for (std::optional<steady::time_point> logged; !asked_to_end(); std::this_thread::sleep_for(20ms)) {
    const auto callers = watch.callers();
    if (callers.empty() && steady::now() >= until) return {};
    if (callers.empty() || (logged && steady::now() < *logged + 1min)) continue;
    if (!logged) report(fmt::format("{}; restart it with join set to a member", founding_refused));
    logged = steady::now();
    spdlog::error("this node is not ready: {}. It was called by {}. To rejoin, restart it with join set to the cluster "
                  "address of a member. To form a new cluster, stop those nodes or change cluster, and restart it",
                  founding_refused, fmt::join(callers, ", "));
  }
  return error{errc::unavailable, "stopped before joining a cluster"};
}

class former {
 public:
  /// `was_in`: the cluster that this node is a member of, though its store is gone.
  former(const settings& with, node_id self, peer_transport& transport, std::optional<map_order> was_in)
      : with_(with)
      , transport_(transport)
      , self_(own_entry(with, self))
      , was_in_(std::move(was_in))
      , in_(std::make_shared<inbox>()) {}

  result<formed> run(join_handler& joins, const unready_reporter& report) {
    joins.hand_to(
        [in = in_](std::string q, std::string, join_handler::answer to) { in->ask(std::move(q), std::move(to)); });
    const auto promised = read_promise(with_.data);
    if (!promised) return promised.error();
    // Who was in a cluster makes no other one, however many of its members are gone.
    if (with_.bootstrap_expect > 0 && !was_in_) {
      own_address_ = listed_.await_own_entry(self_.cluster).value_or(self_.cluster);
      bootstrap_options o{own_address_, addresses(), {random_number(), random_number()}};
      if (auto fine = check_bootstrap(o, with_.bootstrap_expect); !fine) return fine.error();
      bootstrap_.emplace(std::move(o), *promised ? std::optional((**promised).cluster) : std::nullopt);
      if (const auto checked = parse_endpoints(with_.bootstrap_check))
        for (const auto& one : *checked) unchecked_.insert(text_of(one));
      unchecked_.erase(own_address_);
    }
    while (!done_) {
      if (asked_to_end()) return error{errc::unavailable, "stopped before joining a cluster"};
      if (bootstrap_) {
        check_for_cluster(*joins.watched_join());
        bootstrap_->tick({since_start().count()});
        carry_out();
      } else if (const auto now = steady::now(); now >= ask_at_) {
        ask_at_ = now + ask_every;
        ask_next();
      }
      hear();
      if (failed_) return *failed_;
      say(report);
    }
    return std::move(*done_);
  }

 private:
  [[nodiscard]] duration since_start() const { return std::chrono::duration_cast<duration>(steady::now() - began_); }
  [[nodiscard]] std::vector<std::string> addresses() const {
    std::vector<std::string> out;
    const auto parsed = parse_endpoints(with_.join); // load_settings has checked what there is
    for (const auto& e : with_.join.empty() ? std::vector<endpoint>{} : *parsed) out.push_back(text_of(e));
    for (const auto& e : was_in_ ? was_in_->nodes : std::vector<node_entry>{})
      if (e.name != self_.name && std::ranges::find(out, e.cluster) == out.end()) out.push_back(e.cluster);
    return out;
  }
  static std::string text_of(const endpoint& e) {
    return e.host.find(':') != std::string::npos ? fmt::format("[{}]:{}", e.host, e.port)
                                                 : fmt::format("{}:{}", e.host, e.port);
  }

  /// The nodes in `join` may all have lost their disks, while other members of their cluster have not.
  void check_for_cluster(const join_watch& watch) {
    for (auto& caller : watch.callers()) members_found_.insert(std::move(caller));
    if (members_found_.empty() && since_start() >= bootstrap_check_patience) unchecked_.clear();
    bootstrap_->allow_founding(unchecked_.empty() && members_found_.empty());
    if (steady::now() < ask_at_) return;
    ask_at_ = steady::now() + ask_every;
    for (const auto& address : unchecked_) ask(address, std::nullopt);
  }

  /// Asks one address after the other; who refuses does so for good.
  void ask_next() {
    const auto all = addresses();
    ask(all[next_++ % all.size()], std::nullopt);
  }

  void ask(const std::string& address, std::optional<hash128> promise) {
    if (address == own_address_ || asking_.contains(address)) return;
    const auto parsed = parse_endpoints(address);
    if (!parsed || parsed->size() != 1) return;
    join_request q;
    q.self = self_;
    q.promise = promise;
    if (bootstrap_) q.promised = bootstrap_->promise();
    q.expect = static_cast<std::uint32_t>(with_.bootstrap_expect);
    q.machine = queue::version_supported;
    asking_.insert(address);
    transport_.ask(parsed->front().host, static_cast<std::uint16_t>(parsed->front().port + 1),
                   codec::encode_admin(std::move(q)), [in = in_, address](result<std::string> said) {
                     in->tell({address, std::move(said)});
                   });
  }

  void hear() {
    std::deque<inbox::said> said;
    std::deque<inbox::question> questions;
    in_->take(said, questions);
    for (auto& one : said) {
      asking_.erase(one.address);
      if (!one.answer) {
        last_words_ =
            fmt::format("{}: {}", one.address,
                        one.answer.error().context.empty() ? to_string(one.answer.code()) : one.answer.error().context);
        continue;
      }
      auto read = codec::decode_admin(*one.answer);
      const auto* const a = read ? std::get_if<join_answer>(&*read) : nullptr;
      if (a != nullptr)
        heard(one.address, *a);
      else
        last_words_ = fmt::format("{}: cannot decode its response ({})", one.address,
                                  read ? "unexpected message type" : read.error().context);
    }
    for (const auto& q : questions) {
      if (!bootstrap_)
        in_->answer(q.number, no_admission(standing::empty, not_joined_text));
      else if (q.what.expect > 0 && q.what.machine != queue::version_supported)
        refuse_founder(q);
      else
        bootstrap_->asked(q.number, q.what, listed_.entry_of(q.what.self.cluster));
    }
    if (bootstrap_) carry_out();
  }

  /// A cluster needs the promise of every founder, and its creator must have heard a question from each.
  void refuse_founder(const inbox::question& q) {
    other_release_ = q.what.self.name;
    other_release_at_ = steady::now();
    in_->answer(q.number, no_admission(standing::empty, other_release_text(self_.name)));
  }

  void heard(const std::string& address, const join_answer& a) {
    if (!a.text.empty()) last_words_ = fmt::format("{}: {}", address, a.text);
    const auto news = news_in(a, was_in_ ? std::optional(was_in_->cluster) : std::nullopt, name_taken_for());
    if (news == join_news::of_others) {
      last_words_ = fmt::format("{}: belongs to a different cluster than {}/{}", address, with_.data, cluster_file);
    } else if (news == join_news::admitted && a.map.version < queue::version_oldest_served) {
      failed_ = old_cluster_error(address, self_.name);
    } else if (news == join_news::admitted) {
      formed out;
      out.record = {self_.node, *a.cluster, a.shards, a.shards_per_tenant, keys::format_of_machine(a.map.version)};
      out.map = map_order{*a.cluster, a.map, a.nodes};
      done_ = std::move(out);
    } else if (news == join_news::name_taken) {
      name_is_taken();
    } else if (news == join_news::refused) {
      failed_ = error{errc::config_invalid, fmt::format("join: {} refused this node: {}", address, a.text)};
    } else if (bootstrap_) {
      if (a.is == standing::member && unchecked_.contains(address)) members_found_.insert(address);
      if (a.text == not_joined_text || a.expect > 0) unchecked_.erase(address);
      bootstrap_->answered(address, a);
    }
  }

  /// Others may take who comes back so soon without its disk for the one that has just ended.
  void name_is_taken() {
    if (!name_taken_at_) name_taken_at_ = since_start();
    last_words_ += fmt::format("; if that node has just stopped, it will soon be declared dead; retrying for {} s",
                               std::chrono::ceil<std::chrono::seconds>(known_dead_within - name_taken_for()).count());
  }
  [[nodiscard]] duration name_taken_for() const {
    return name_taken_at_ ? since_start() - *name_taken_at_ : duration{0};
  }

  void carry_out() {
    for (auto& e : bootstrap_->take_effects()) {
      if (const auto* const x = std::get_if<ask_effect>(&e)) {
        ask(x->address, x->promise);
      } else if (const auto* const p = std::get_if<promise_effect>(&e)) {
        std::string bytes;
        byte_writer to(bytes);
        to.hash(p->cluster);
        to.u64(self_.node.value);
        if (auto kept = replace_file(with_.data, promise_file, bytes); !kept)
          failed_ = kept.error();
        else
          bootstrap_->promised();
      } else if (const auto* const a = std::get_if<join_answer_effect>(&e)) {
        in_->answer(a->question, a->answer);
      } else if (const auto* const c = std::get_if<create_effect>(&e)) {
        done_ = new_cluster(c->cluster, self_, c->others, with_);
      } else {
        ask(std::get<join_effect>(e).address, std::nullopt);
      }
    }
  }

  void say(const unready_reporter& report) {
    if (steady::now() < say_at_) return;
    say_at_ = steady::now() + say_every;
    if (bootstrap_ && !bootstrap_->promise() && !name_taken_at_ && !members_found_.empty()) {
      if (!std::exchange(has_reported_, true)) report(founding_refused);
      return spdlog::warn("this node is not ready: {}. Found {}. If that cluster has lost its majority, run burrow "
                          "recover on its remaining nodes. To discard it, empty their data directories and restart "
                          "this node",
                          founding_refused, fmt::join(members_found_, ", "));
    }
    if (steady::now() < other_release_at_ + say_every && !other_release_.empty())
      return spdlog::warn("not in a cluster yet: {}", other_release_text(other_release_));
    if (!unchecked_.empty() && members_found_.empty())
      spdlog::info("bootstrap_check: waiting for {}", fmt::join(unchecked_, ", "));
    const auto reason = bootstrap_ && !name_taken_at_ ? bootstrap_->waiting_for()
                                                      : fmt::format("waiting for {}", fmt::join(addresses(), ","));
    spdlog::info("not in a cluster yet{}{}{}{}", reason.empty() ? "" : ": ", reason, last_words_.empty() ? "" : "; ",
                 last_words_);
  }

  const settings& with_;
  peer_transport& transport_;
  node_entry self_;
  std::optional<map_order> was_in_;
  std::shared_ptr<inbox> in_;
  join_list listed_{addresses()};
  std::string own_address_ = self_.cluster; ///< as `join` spells it
  std::optional<bootstrap> bootstrap_;
  std::set<std::string> asking_;
  std::set<std::string> unchecked_;     ///< addresses in bootstrap_check that are not known to be empty nodes
  std::set<std::string> members_found_; ///< of an existing cluster
  bool has_reported_ = false;
  std::optional<formed> done_;
  std::optional<error> failed_;
  std::optional<duration> name_taken_at_; ///< first heard that another node has this one's name
  std::string last_words_;
  std::string other_release_; ///< the last founder that was refused
  steady::time_point other_release_at_;
  std::size_t next_ = 0;
  steady::time_point began_ = steady::now(), ask_at_ = began_, say_at_ = began_ + 2s;
};

} // namespace

result<node_id> own_id(const std::string& directory, node_id drawn) {
  const auto promised = read_promise(directory);
  if (!promised) return promised.error();
  return *promised && (**promised).self.value != 0 ? (**promised).self : drawn;
}

result<void> forget_promise(const std::string& directory) { return remove_file(directory, promise_file); }

void join_handler::hand_to(handler whom) {
  const std::lock_guard lock(mutex_);
  whom_ = std::move(whom);
}

void join_handler::ask(std::string question, std::string from, answer to) {
  if (watch_->is_on_hold())
    return to(codec::encode_admin(
        no_admission(standing::empty, "this node was restored and is not serving yet; its log says why")));
  handler whom;
  {
    const std::lock_guard lock(mutex_);
    whom = whom_;
  }
  if (whom)
    whom(std::move(question), std::move(from), std::move(to));
  else
    to(codec::encode_admin(no_admission(standing::empty, "this node is starting; retry later")));
}

result<formed> form(const settings& with, node_id self, peer_transport& transport, join_handler& joins,
                    const unready_reporter& report) {
  auto was_in = read_cluster_file(with.data);
  if (!was_in) return was_in.error();
  if (*was_in && (**was_in).nodes.size() < 2) was_in->reset();
  if (with.join.empty() && !*was_in) {
    if (auto alone = listen_for_peers(with, *joins.watched_join(), report); !alone) return alone.error();
    formed out;
    out.record = {self,
                  {random_number(), random_number()},
                  static_cast<std::uint16_t>(with.shards),
                  static_cast<std::uint16_t>(with.shards_per_account),
                  keys::format_latest};
    return out;
  }
  return former(with, self, transport, std::move(*was_in)).run(joins, report);
}

} // namespace burrow
