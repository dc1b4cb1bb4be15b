#include "cluster/replica/state/loads.hpp"

#include "cluster/base/assert.hpp"

namespace burrow {

result<void> load_holder::add(const std::vector<load_item>& items, std::vector<loaded_item> values) {
  BURROW_ASSERT(items.size() == values.size());
  loading = false;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (!values[i].value) return values[i].value.error();
    got.add(items[i], std::move(values[i].value).value());
  }
  return {};
}

load_id load_table::start(std::vector<load_item> items, load_purpose purpose, raft::session_id from) {
  BURROW_ASSERT(!items.empty());
  const load_id id{++last_.value};
  open_.emplace(id, std::move(purpose));
  effects_.push_back(load_effect{id, std::move(items), from});
  return id;
}

void load_table::start(load_holder& holder, std::vector<load_item> items) {
  state_load purpose{&holder, items};
  const auto id = start(std::move(items), std::move(purpose));
  holder.held.push_back(id);
  holder.loading = true;
  in_use_.insert(id);
}

std::optional<load_purpose> load_table::finish(load_id id) {
  auto found = open_.extract(id);
  if (found.empty()) return std::nullopt;
  return std::move(found.mapped());
}

bool load_table::release(load_holder& holder) {
  if (holder.held.empty()) return false;
  for (const auto id : holder.held) {
    in_use_.erase(id);
    open_.erase(id);
  }
  holder = {};
  return true;
}

std::vector<response> load_table::drop_all() {
  std::vector<response> out;
  for (auto& [id, purpose] : std::exchange(open_, {})) {
    if (auto* const waits = std::get_if<body_load>(&purpose)) out.push_back(std::move(waits->what));
  }
  in_use_.clear();
  return out;
}

std::optional<load_id> load_table::oldest_in_use() const {
  return in_use_.empty() ? std::nullopt : std::optional{*in_use_.begin()};
}

} // namespace burrow
