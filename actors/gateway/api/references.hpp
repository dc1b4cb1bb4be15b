// What a name in a definition means, and whether it leads anywhere. Commands, definition files, the route ~resolve and
// `burrow doctor` share this resolver. It reads nothing itself: its caller fills a catalog, either with all queues of
// the account, or with the lists that next_lookup() asks for.
#pragma once

#include "cluster/base/result.hpp"

#include <cstdint>
#include <map>
#include "cluster/queue/types/settings.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace burrow {

using queue::registered_label;

enum class reference_role : std::uint8_t {
  source, ///< of a subscription, or the queue of a schedule. Only this can mean an SNS topic by its own name
  target,
  dead_letter,
  queue, ///< one whose settings change
};

struct reference {
  reference_role role = reference_role::queue;
  std::string written{}; ///< a name without its account, an ARN or a queue URL
};

/// The texts have no final period, and are empty if there is nothing to say.
struct resolution {
  std::string name{}; ///< as it is stored
  std::string note{}, warning{};
  std::string nearest{};   ///< what an unknown name was probably meant to be
  bool is_unknown = false; ///< the catalog was read, and does not have the name
};

/// The stored name that a name, an ARN of SQS or SNS, or a queue URL stands for. The account, region and host do not
/// matter, because a reference never leaves its account. Error: invalid_name, with a sentence.
[[nodiscard]] result<std::string> referenced_name(std::string_view written);
/// The part of an ARN before the name; empty if the text is no such ARN.
[[nodiscard]] std::string_view arn_prefix_of(std::string_view written);
/// Quotes a word for a POSIX shell if it needs that.
[[nodiscard]] std::string advice_argument(const std::string& word);
/// The commands that publish the messages that a topic holds.
[[nodiscard]] std::string republish_advice(std::string_view account, std::string_view topic);
/// How to create the topic that is stored as this ACCOUNT/NAME.
[[nodiscard]] std::string missing_topic_advice(const std::string& full_name);

struct catalog_entry {
  bool is_topic = false;
  bool is_declared = false; ///< it has settings, or the file declares it
  bool is_source = false;   ///< it has subscriptions or schedules
};

/// A request for the first queues with a prefix, including empty ones.
struct name_lookup {
  std::string prefix{};
  std::uint32_t limit = 1;
  auto operator<=>(const name_lookup&) const = default;
};

/// What is known of the queues of one account.
class name_catalog {
 public:
  explicit name_catalog(std::string account);

  /// A repeated name keeps the properties that it has.
  void add(const std::string& name, catalog_entry entry);
  [[nodiscard]] bool contains(const std::string& name) const { return entries_.contains(name); }

  /// What must still be read to resolve a stored name. A small account takes one lookup for all names, and a large one
  /// at most three more for each.
  [[nodiscard]] std::optional<name_lookup> next_lookup(const std::string& name) const;
  /// Call it after adding the queues that were found.
  void finish_lookup(const name_lookup& lookup, bool has_more);
  /// Ends all lookups. A name that is not in the catalog is then reported as unchecked.
  void fail_lookups(std::string reason);

  [[nodiscard]] resolution resolve(const reference& wanted) const;
  /// Says that no such queue or topic is known, and what may have been meant.
  [[nodiscard]] std::string unknown_text(const std::string& name, bool wants_topic) const;

 private:
  [[nodiscard]] bool has_sns_topic(const std::string& name) const;
  [[nodiscard]] std::string nearest_name(const std::string& name, bool wants_topic) const;
  [[nodiscard]] std::string qualified(const std::string& name) const { return account_ + '/' + name; }
  [[nodiscard]] resolution resolve_sns_source(const std::string& name) const;
  [[nodiscard]] resolution resolve_unknown(const std::string& name, reference_role role) const;

  std::string account_;
  std::map<std::string, catalog_entry> entries_;
  std::set<name_lookup> finished_;
  bool is_complete_ = false; ///< one lookup has listed the whole account
  std::string failure_;
};

} // namespace burrow
