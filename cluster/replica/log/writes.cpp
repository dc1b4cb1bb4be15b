#include "cluster/replica/log/writes.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/storage/keys.hpp"

namespace burrow {

write_batch& log_writes::batch() {
  if (!batch_) batch_ = std::make_shared<write_batch>();
  return *batch_;
}

void log_writes::emit(std::vector<replica_effect>& to) {
  if (!batch_) return;
  next_.ticket = {++last_.value};
  if (next_.of_core.number > 0) last_of_core_ = next_.ticket;
  to.push_back(persist_effect{next_.ticket, std::move(batch_), next_.sync});
  batch_.reset();
  outstanding_.push_back(std::exchange(next_, {}));
}

std::optional<log_writes::contents> log_writes::take_written(persist_ticket up_to) {
  BURROW_ASSERT(up_to <= last_);
  if (outstanding_.empty() || outstanding_.front().ticket > up_to) return std::nullopt;
  const auto out = outstanding_.front();
  outstanding_.pop_front();
  return out;
}

void erase_generation(write_batch& batch, shard_id shard, generation g) {
  const auto from = keys::prefix(shard, g);
  for (const auto where : {family::queue, family::body}) batch.erase_range(where, from, keys::after_prefix(from));
}

} // namespace burrow
