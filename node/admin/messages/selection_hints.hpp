// Explains why `kind`, `meta` and `where` have selected nothing, from the messages that a page has examined. A hint
// quotes the request, kinds and names, but no value of a job, because it can reach the log of a script.
#pragma once

#include "node/admin/messages/message_match.hpp"

#include <nlohmann/json.hpp>

#include <set>

namespace burrow {

class job_document;

class selection_hints {
 public:
  explicit selection_hints(const message_criteria& criteria);

  void examine(const queue::message& message, std::string_view stored_body);
  /// The schema Hints. A criterion has none if no message could be compared with it.
  [[nodiscard]] nlohmann::ordered_json to_json() const;

 private:
  /// What the messages have shown about one criterion.
  struct evidence {
    std::string name, value; ///< a kind has only a name
    bool is_compared = false, has_name = false, is_met = false;
    std::string correction{}; ///< another spelling, which a job meets
  };

  void examine_kind(const queue::message& message);
  void examine_meta(const queue::message& message);
  void examine_arguments(const job_document& document);
  [[nodiscard]] static nlohmann::ordered_json hint_for(std::string_view parameter, const evidence& seen,
                                                       const std::set<std::string>& names);

  std::vector<evidence> kinds_, meta_, arguments_;
  std::set<std::string> kind_names_, meta_names_, paths_; ///< the first ones, among which the nearest is sought
  std::size_t examined_ = 0;
};

} // namespace burrow
