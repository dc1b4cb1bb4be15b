// What the queue machine reads: the overlay, then what was loaded for this call, then the store in its memory tier.
// Notes what it did not have, in the store's own terms, so that one load brings all of it.
#pragma once

#include "cluster/queue/types/view.hpp"
#include "cluster/replica/state/overlay.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace burrow {

/// What readers brought for one call of the machine, full keys. Lives until that call succeeds.
class loaded_set {
public:
  void add(const load_item& asked, loaded_value got);
  [[nodiscard]] const store::lookup* find(std::string_view key) const;
  /// A piece of a loaded page, from where `request` begins. Nothing if no page covers its beginning.
  [[nodiscard]] std::optional<scan_page> piece(const scan_request& request) const;
  [[nodiscard]] bool empty() const { return keys_.empty() && pages_up_.empty() && pages_down_.empty(); }

 private:
  /// A page, and the range that it speaks for: all it was asked for, or up to its last item.
  struct loaded_page {
    std::string from, to; ///< `to` empty = no bound
    scan_page got;
    std::string reach; ///< the highest `to` of those up to here
  };
  [[nodiscard]] const loaded_page* covering(const scan_request& request) const;

  std::map<std::string, store::lookup, std::less<>> keys_;
  std::multimap<std::string, loaded_page, std::less<>> pages_up_; ///< by `from`: an entry may need hundreds
  std::vector<loaded_page> pages_down_;
};

class state_view final : public queue::view {
public:
  /// `prefix` is keys::prefix of the shard's state. All references must outlive the view.
  state_view(const store& from, const overlay& above, const loaded_set& loaded, const std::string& prefix)
      : store_(from), overlay_(above), loaded_(loaded), prefix_(prefix) {}

  [[nodiscard]] lookup get(std::string_view key) override;
  [[nodiscard]] page scan(const scan_request& request) override;

  /// What was not here, for one load_effect. Empty if everything was.
  [[nodiscard]] std::vector<load_item> take_wanted() { return std::exchange(wanted_, {}); }
  [[nodiscard]] bool wants() const { return !wanted_.empty(); }
  /// Adds what the machine knows that it will read.
  void want(const queue::load_request& request);
  /// A measure of the work done so far. A long value counts as several pairs.
  [[nodiscard]] std::size_t pairs_read() const { return pairs_read_; }
  /// Set if the store said corrupt or io_failed: the result of the call must not be used.
  [[nodiscard]] const std::optional<error>& failure() const { return failure_; }

private:
  struct merge;
  [[nodiscard]] lookup find(std::string_view key);
  void count(std::string_view value) { pairs_read_ += 1 + value.size() / 1024; }
  /// True if the message of that key may be in the overlay's cache now, with those that follow it.
  [[nodiscard]] bool read_ahead(std::string_view key);
  [[nodiscard]] page merged(const scan_request& request);
  [[nodiscard]] page skipping_gaps(const scan_request& request);
  /// The next pairs of the store, with full keys. Leaves in `rest` what lies beyond them.
  [[nodiscard]] std::optional<scan_page> next_piece(scan_request& rest);
  [[nodiscard]] result<scan_page> piece(const scan_request& full) const;
  [[nodiscard]] scan_request full(const scan_request& relative) const;

  const store& store_;
  const overlay& overlay_;
  const loaded_set& loaded_;
  const std::string& prefix_;
  std::vector<load_item> wanted_;
  std::optional<error> failure_;
  std::size_t pairs_read_ = 0;
  std::uint64_t last_stored_ = 0; ///< place of the last message that the store was asked for
};

} // namespace burrow
