// Prints a line for each shard of a data directory, without changing it: the shard, the last index of its log, and the
// index, machine version and hash of its stored state.
#include "cluster/replica/log/stored.hpp"
#include "cluster/storage/keys.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"

#include <iostream>

namespace burrow {
namespace {

result<void> print_positions(const char* directory) {
  const auto data = rocks_store::open({.directory = directory, .read_only = true});
  if (!data) return data.error();
  const auto record = (*data)->get(family::raft_state, keys::node_wide("node"), read_tier::disk);
  const auto node = record ? codec::decode_node(record->value) : record.error();
  if (!node) return node.error();
  for (std::uint16_t shard = 0; shard <= node->shards; ++shard) {
    replica_options options;
    options.shard = {shard};
    options.self = node->node;
    const auto stored = load_replica(**data, options);
    if (!stored) return stored.error();
    const auto& applied = (*stored)->applied;
    std::cout << shard << ' ' << applied.index.value + (*stored)->tail.size() << ' ' << applied.index.value << ' '
              << applied.machine_version << ' ' << applied.state_hash.high << '-' << applied.state_hash.low << '\n';
  }
  return {};
}

} // namespace
} // namespace burrow

int main(int count, char** arguments) {
  if (count != 2) {
    std::cerr << "usage: shard_positions DIRECTORY\n";
    return 2;
  }
  const auto printed = burrow::print_positions(arguments[1]);
  if (!printed) std::cerr << printed.error().context << '\n';
  return printed ? 0 : 1;
}
