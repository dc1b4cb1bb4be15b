#include "actors/replica/reader_actor.hpp"

#include "actors/common/messages.hpp"
#include "actors/common/node_limits.hpp"
#include "actors/common/thread_name.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/replica/state/reading.hpp"

#include <caf/all.hpp>

#include <algorithm>
#include <vector>

namespace burrow {
namespace {

constexpr std::size_t gathered_items_max = 128; ///< the first load waits for all of them
constexpr std::size_t gathered_bytes_max = 256 * limits::kib;

class reader {
 public:
  static constexpr const char* actor_name = "reader";

  reader(shell<reader>* self, reader_options options)
      : self_(self)
      , data_(std::move(options.data))
      , damage_(std::move(options.damage))
      , wait_for_memory_(std::move(options.wait_for_memory)) {
    BURROW_ASSERT(data_ != nullptr);
    // A replica actor that ended has forgotten its sessions.
    self_->set_down_handler([this](const caf::down_msg& m) {
      std::erase_if(pins_, [&](const pinned& p) { return p.from.address() == m.source; });
    });
  }

  caf::behavior behavior() {
    return {
        [this](load& m) { m.what.session.value == 0 ? gather(std::move(m)) : read_pinned(m); },
        [this](flush_atom) { read_gathered(); },
        [this](const pin_session& m) { m.on ? pin(m) : unpin(m); },
        [this](const recover& m) {
          if (const auto known = damage_ ? damage_(m.options.shard) : std::nullopt)
            return self_->send(m.from, recovered{m.start, *known});
          self_->send(m.from, recovered{m.start, load_replica(*data_, m.options)});
        },
        [this](stop_atom) { self_->quit(); },
    };
  }

 private:
  /// The takes of one entry ask for bodies that lie side by side: loads that wait together are read in one pass.
  void gather(load m) {
    if (gathered_.empty()) self_->send(self_, flush_atom_v);
    for (const auto& item : m.what.items) gathered_bytes_ += item.expected_bytes;
    std::ranges::move(m.what.items, std::back_inserter(items_));
    gathered_.push_back({std::move(m.from), m.start, m.what.id, m.what.items.size()});
    const bool is_of_bodies = !items_.empty() && items_.back().where == family::body;
    if (!is_of_bodies || items_.size() >= gathered_items_max || gathered_bytes_ >= gathered_bytes_max) read_gathered();
  }
  void read_gathered() {
    if (std::exchange(gathered_bytes_, 0) >= gathered_bytes_max && wait_for_memory_) wait_for_memory_();
    auto values = read_items(*data_, std::exchange(items_, {}));
    auto next = std::make_move_iterator(values.begin());
    for (const auto& one : std::exchange(gathered_, {})) {
      const auto first = std::exchange(next, next + static_cast<std::ptrdiff_t>(one.count));
      self_->send(one.from, loaded{one.start, one.id, std::make_shared<std::vector<loaded_item>>(first, next)});
    }
  }

  // ---- installs ---------------------------------------------------------------------------------------------------

  struct pinned {
    raft::session_id session;
    caf::actor from;
    std::shared_ptr<const pinned_state> state;
  };

  [[nodiscard]] std::vector<pinned>::iterator find(raft::session_id session, const caf::actor& from) {
    return std::ranges::find_if(pins_, [&](const pinned& p) { return p.session == session && p.from == from; });
  }

  /// A pin that cannot be had shows when it is read from.
  void pin(const pin_session& m) {
    if (pins_.size() >= limits::pins_per_reader_max) return;
    auto state = data_->pin();
    if (!state) return;
    self_->monitor(m.from);
    pins_.push_back({m.session, m.from, std::move(state).value()});
  }
  void unpin(const pin_session& m) {
    const auto at = find(m.session, m.from);
    if (at == pins_.end()) return;
    self_->demonitor(at->from);
    pins_.erase(at);
  }

  void read_pinned(const load& m) {
    auto values = std::make_shared<std::vector<loaded_item>>();
    for (const auto& item : m.what.items) values->push_back(read_pinned(m, item));
    self_->send(m.from, loaded{m.start, m.what.id, std::move(values)});
  }
  [[nodiscard]] loaded_item read_pinned(const load& m, const load_item& item) {
    const auto at = find(m.what.session, m.from);
    if (at == pins_.end()) return {error{errc::unavailable, "this session has no pinned snapshot"}};
    return read_item(*at->state, item);
  }

  shell<reader>* self_;
  std::shared_ptr<store> data_;
  std::function<std::optional<error>(shard_id)> damage_;
  std::function<void()> wait_for_memory_;
  std::vector<pinned> pins_;
  struct gathered_load {
    caf::actor from;
    start_number start;
    load_id id;
    std::size_t count = 0; ///< of items_
  };
  std::vector<gathered_load> gathered_;
  std::vector<load_item> items_;
  std::size_t gathered_bytes_ = 0;
};

caf::behavior run_reader_thread(shell<reader>* self, reader_options options) {
  begin_request_thread("reader");
  return run_shell<reader, reader_options>(self, std::move(options));
}

} // namespace

caf::actor spawn_reader(caf::actor_system& system, reader_options options, bool detached) {
  return detached ? system.spawn<caf::detached>(run_reader_thread, std::move(options))
                  : system.spawn(run_shell<reader, reader_options>, std::move(options));
}

} // namespace burrow
