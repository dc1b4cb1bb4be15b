#include "cluster/queue/records/deleted_queues.hpp"

#include "cluster/base/bytes.hpp"
#include "cluster/queue/records/records.hpp"

#include <string>
#include <string_view>

namespace burrow::queue {
namespace {

constexpr std::size_t name_hash_bytes = 8;

std::string deleted_names_key(const queue_ref& name) { return key::deleted_family + name.tenant; }

std::string name_hash(const queue_ref& name) {
  std::string bytes;
  byte_writer(bytes).u64(hash_of(name.queue).low);
  return bytes;
}

/// Returns the size of the list if the hash is not in it.
std::size_t position_in(std::string_view list, std::string_view hash) {
  for (auto at = list.find(hash); at != std::string_view::npos; at = list.find(hash, at + 1))
    if (at % name_hash_bytes == 0) return at;
  return list.size();
}

void set_deleted(draft& state, const queue_ref& name, bool is_deleted) {
  const std::string key = deleted_names_key(name), hash = name_hash(name);
  const auto stored = state.get(key);
  if (!state.ok()) return;
  std::string list = stored.value_or(std::string());
  list.erase(position_in(list, hash), name_hash_bytes);
  if (is_deleted) list += hash;
  if (list.size() > deleted_names_max * name_hash_bytes) list.erase(0, name_hash_bytes);
  if (stored && list.empty())
    state.erase(key, *stored);
  else if (!list.empty() && list != stored)
    state.put(key, std::move(list), stored);
}

} // namespace

void remember_deletion(draft& state, const queue_ref& name) { set_deleted(state, name, true); }

void forget_deletion(draft& state, const queue_ref& name) { set_deleted(state, name, false); }

bool is_deletion_remembered(draft& state, const queue_ref& name) {
  const auto list = state.get(deleted_names_key(name));
  return list && position_in(*list, name_hash(name)) < list->size();
}

} // namespace burrow::queue
