#include "node/admin/common/actor_shards.hpp"

#include "actors/common/messages.hpp"
#include "actors/common/timed_receive.hpp"
#include "node/admin/common/shard_client.hpp"

#include <caf/all.hpp>

namespace burrow {
namespace {

class actor_shards final : public shard_client {
 public:
  actor_shards(caf::actor_system& system, shard_actors actors, placement::routing routing)
      : system_(system)
      , actors_(std::move(actors))
      , routing_(routing) {}

  [[nodiscard]] const placement::routing& routing() const override { return routing_; }

  bool read(const std::vector<shard_read>& reads, const read_handler& on_result) const override {
    constexpr std::size_t in_flight_max = 256; // clients share the mailbox of a shard
    caf::scoped_actor self(system_);
    std::size_t sent = 0, received = 0, succeeded = 0;
    const auto on_results = [&](shard_results& results) {
      received += results.answers.size();
      for (auto& response : results.answers) {
        if (!response.outcome) continue;
        ++succeeded;
        on_result(response.to.value, response);
      }
    };
    while (received < reads.size()) {
      std::map<shard_id, shard_work> batches;
      if (sent - received <= in_flight_max / 2)
        for (; sent < reads.size() && sent - received < in_flight_max; ++sent) {
          const shard_read& next = reads[sent];
          batches[next.shard].questions.push_back({correlation_id{sent}, next.query, next.want_bodies});
        }
      send(self, std::move(batches));
      if (!receive_within(self, default_timeout, on_results)) break;
    }
    return succeeded == reads.size();
  }

  [[nodiscard]] std::vector<result<queue::reply>> propose(std::vector<shard_proposal> commands,
                                                          duration timeout) const override {
    caf::scoped_actor self(system_);
    std::map<shard_id, shard_work> batches;
    for (std::size_t i = 0; i < commands.size(); ++i)
      batches[commands[i].shard].proposals.push_back(
          {correlation_id{i}, std::move(commands[i].command), std::move(commands[i].bodies)});
    send(self, std::move(batches));
    std::vector<result<queue::reply>> replies(commands.size(), errc::timed_out);
    std::size_t received = 0;
    const auto on_results = [&](shard_results& results) {
      received += results.replies.size();
      for (auto& response : results.replies) replies[response.to.value] = std::move(response.outcome);
    };
    while (received < replies.size())
      if (!receive_within(self, timeout, on_results)) break;
    return replies;
  }

  [[nodiscard]] std::optional<replica_map> local_replicas() const override {
    const auto status = ask_status(system_, actors_.supervisor);
    if (!status) return std::nullopt;
    replica_map running;
    for (const auto& shard : status->shards)
      if (shard.running) running.emplace(shard.shard, shard.replica);
    return running;
  }

 private:
  void send(caf::scoped_actor& self, std::map<shard_id, shard_work> batches) const {
    for (auto& [shard, batch] : batches) {
      batch.from = caf::actor_cast<caf::actor>(self);
      if (actors_.router)
        self->send(actors_.router, routed_work{shard, std::move(batch)});
      else
        self->send(actors_.replicas[shard.value], std::move(batch));
    }
  }

  caf::actor_system& system_;
  const shard_actors actors_;
  const placement::routing routing_;
};

} // namespace

std::unique_ptr<shard_client> connect_to_shards(caf::actor_system& system, shard_actors actors,
                                                placement::routing routing) {
  return std::make_unique<actor_shards>(system, std::move(actors), routing);
}

std::optional<node_status> ask_status(caf::actor_system& system, const caf::actor& supervisor) {
  caf::scoped_actor self(system);
  std::optional<node_status> out;
  self->send(supervisor, get_status{caf::actor_cast<caf::actor>(self)});
  receive_within(self, shard_client::default_timeout, [&](node_status& status) { out = std::move(status); });
  return out;
}

} // namespace burrow
