// The inside of the placement actor: placement_actor.cpp has what every node does, placement_lead.cpp what is done
// where shard 0 leads.
#pragma once

#include "actors/common/messages.hpp"
#include "actors/membership/led_traffic.hpp"
#include "actors/membership/node_versions.hpp"
#include "actors/membership/pending_orders.hpp"
#include "actors/membership/placement_actor.hpp"
#include "actors/membership/published_map.hpp"
#include "cluster/placement/orders.hpp"
#include "cluster/queue/types/version.hpp"

#include <caf/all.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>

namespace burrow {

/// What is known where shard 0 leads.
struct placement_leading {
  explicit placement_leading(instant since) : reports(since) {}

  bool read = false;         ///< map and nodes are those of shard 0
  std::uint64_t asked = 0;   ///< correlation_id of the question under way; 0 = none
  placement::shard_map map;
  std::vector<placement::node_entry> nodes;
  std::string stored_map;    ///< as it lies in shard 0
  std::map<node_id, std::string> stored_nodes;
  published_map published; ///< map and nodes, once they are read
  placement::report_book reports;
  std::vector<placement::transfer_seen> transfers;
  std::vector<std::pair<node_id, placement::groups_request>> asking; ///< for a view, before there is one
  std::deque<placement::admin_message> queued; ///< operators' requests that wait for a read or write of shard 0

  /// Asked again while there is none, it is answered once.
  void ask(node_id who, const placement::groups_request& request) {
    const std::pair one{who, request};
    if (std::ranges::find(asking, one) == asking.end()) asking.push_back(one);
  }
  /// Whether there is a view to show.
  [[nodiscard]] bool knows_leaders(instant now) const { return read && reports.knows_leaders(map.shards.size(), now); }
};

/// Who waits here for a view that is asked for where shard 0 leads.
class placement_view_requests {
 public:
  /// Told whether the view is whole.
  using receiver = std::function<void(bool, placement::cluster_view)>;

  [[nodiscard]] bool has_room() const;
  void add(std::uint64_t number, instant now, receiver then);
  /// Of all that wait.
  [[nodiscard]] std::vector<std::uint64_t> numbers() const;
  /// Returns the view once all of its pages have come, if the request still waits.
  [[nodiscard]] std::optional<placement::report_order> add_page(node_id from, placement::groups_reply page);
  /// Null: it was given up, or answered before.
  [[nodiscard]] receiver take(std::uint64_t number);
  /// One that has waited for too long; null: there is none.
  [[nodiscard]] receiver take_late(instant now);

 private:
  struct waiting {
    instant since;
    receiver then;
    placement::view_pages pages{};
  };
  std::map<std::uint64_t, waiting> waiting_; ///< numbers ascend with time
};

/// One chain of ticks, in which an earlier one takes the place of the next.
class placement_ticks {
 public:
  void next(shell<class placement_shell>* self, instant now, duration in) {
    if (at_ && *at_ <= now + in) return;
    at_ = now + in;
    self->delayed_send(self, in, tick_atom_v);
  }
  /// False: another one has come, or comes, in its place.
  [[nodiscard]] bool take(instant now) {
    if (at_ && now < *at_) return false;
    at_.reset();
    return true;
  }

 private:
  std::optional<instant> at_;
};

/// What the replicas here take of the disk. Asked for anew now and then: it changes slowly, and tells nothing urgent.
class replica_sizes {
 public:
  [[nodiscard]] std::uint64_t of(shard_id shard, instant now, const std::function<std::uint64_t(shard_id)>& ask) {
    auto& [good_until, bytes] = known_[shard];
    if (ask && good_until <= now) {
      bytes = ask(shard);
      good_until = now + good_for;
    }
    return bytes;
  }

 private:
  static constexpr duration good_for{10'000};
  std::map<shard_id, std::pair<instant, std::uint64_t>> known_;
};

/// Written to shard 0 and not answered yet.
struct placement_writing {
  std::uint64_t left = 0; ///< answers that are missing
  bool failed = false;
  placement::shard_map map;
  std::vector<placement::node_entry> nodes;
  std::vector<placement::step> steps;
  std::vector<std::function<void(bool)>> then; ///< told whether it is written
  instant since;
};

void answer_join(const join_in& m, placement::join_answer a);
[[nodiscard]] std::vector<placement::node_seen> nodes_in(const std::map<node_id, placement::node_seen>& seen);
/// The version of this node's directory.
[[nodiscard]] inline std::uint16_t stored_version(const placement_options& options) {
  return options.version ? options.version->in_force() : queue::version_oldest_served;
}

class placement_shell {
public:
  static constexpr const char* actor_name = "placement";

  placement_shell(shell<placement_shell>* self, placement_options options);
  caf::behavior behavior();

private:
  [[nodiscard]] caf::actor me() const { return caf::actor_cast<caf::actor>(self_); }
  [[nodiscard]] instant now() const { return {o_.clock().steady.count()}; }

  // Every node (placement_actor.cpp).
  void tick();
  void on_status(const node_status& m);
  /// Who leads shard 0, or, while that is not known here, all that may. A node without a replica of it never knows.
  [[nodiscard]] std::vector<node_id> planners() const;
  void tell_planner(const placement::admin_message& what);
  void on_order(const control_order_said& m);
  void on_members(const members_changed& m);
  void tell_version();
  void on_join(join_in& m);
  void hand_over();
  void look(placement_view_requests::receiver then);
  void looked(node_id from, placement::groups_reply page);
  void on_groups_reply(const get_cluster& m);
  void on_request(const operator_request& m);
  void do_request(const operator_request& m, operator_answer out, const placement::cluster_view& seen);
  [[nodiscard]] placement::cluster_view view_here() const;
  void take(const placement::map_order& m);
  void act_by_map();
  void carry_out(const placement::group_order& m);
  void pass_on(join_in& m, const placement::join_request& q);
  void say(std::string text);

  // Where shard 0 leads (placement_lead.cpp).
  void begin_leading();
  void read_shard0();
  void on_results(const shard_results& m);
  void took(const queue::registry_answer& m);
  void found_cluster();
  void plan();
  void write(placement::shard_map map, std::vector<placement::node_entry> nodes, std::vector<placement::step> steps,
             std::function<void(bool)> then);
  void written();
  void publish();
  void publish_to(node_id node);
  void order(const std::vector<placement::step>& steps);
  void admit(join_in& m, const placement::join_request& q);
  /// Takes an operator's order. A node that does not lead shard 0 sends it to the one that does.
  void submit(placement::admin_message request);
  void run_queued();
  void answer_asking();
  [[nodiscard]] placement::cluster_view view() const;

  shell<placement_shell>* self_;
  placement_options o_;
  placement::map_order known_; ///< as it was made durable; epoch 0: none
  std::vector<caf::actor> replicas_;
  std::uint16_t version_told_ = 0; ///< what shards may switch to, as the supervisor was told
  std::optional<node_status> status_;
  placement::group_watch watch_;
  replica_sizes sizes_;
  led_traffic traffic_;
  placement::zone_history zones_;
  std::vector<membership::member> members_;
  std::map<node_id, placement::node_seen> seen_;
  std::optional<placement_leading> lead_;
  std::optional<placement_writing> writing_;
  placement_view_requests looking_;
  std::uint64_t planner_epoch_ = 0; ///< of the planner's map, as of the last view that it sent
  pending_orders orders_;
  std::deque<cluster_event> events_;
  placement::step_lines step_lines_;
  caf::actor handing_over_to_; ///< who waits until nothing is led here
  instant handing_over_until_;
  instant busy_until_; ///< the map or who is there has changed of late
  placement_ticks ticks_;
  std::uint64_t last_number_ = 0;
  std::size_t passed_on_ = 0; ///< questions of strangers
};

} // namespace burrow
