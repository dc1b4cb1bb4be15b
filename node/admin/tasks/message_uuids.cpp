#include "node/admin/tasks/message_uuids.hpp"

#include "actors/text/uuid.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"

#include <map>
#include <set>

namespace burrow {
namespace {

std::optional<std::set<std::string>> absent_ids(const task_source& source, const std::vector<std::string>& ids) {
  if (ids.empty()) return std::set<std::string>{};
  const auto survey = source.survey(ids, [](const queue::messages_answer&) { return std::uint64_t{0}; });
  if (!survey) return std::nullopt;
  return std::set<std::string>(survey->missing_ids.begin(), survey->missing_ids.end());
}

/// The stamped ids of the messages with these generated ids. A queue indexes a named message only by its name.
std::optional<std::map<std::string, std::string>> find_named_messages(const task_source& source,
                                                                      const std::set<std::string>& generated) {
  std::map<std::string, std::string> found;
  const auto visit = [&](const queue::messages_answer& page) {
    for (const auto& message : page.items)
      if (const auto id = message.id.text26(); generated.contains(id)) found[id] = queue::stamped_id(message);
    return std::uint64_t{0};
  };
  if (!generated.empty() && !source.survey({}, visit)) return std::nullopt;
  return found;
}

} // namespace

std::optional<std::vector<std::string>> resolve_message_uuids(const task_source& source, std::vector<std::string> ids) {
  auto uuids = ids;
  std::erase_if(uuids, [](const std::string& id) { return !parse_message_uuid(id); });
  const auto missed = absent_ids(source, uuids);
  if (!missed) return std::nullopt;
  std::vector<std::string> generated;
  for (auto& id : ids) {
    const auto parsed = parse_message_uuid(id);
    if (!parsed || !missed->contains(id)) continue;
    id = parsed->text26();
    generated.push_back(id);
  }
  const auto unindexed = absent_ids(source, generated);
  const auto named = unindexed ? find_named_messages(source, *unindexed) : std::nullopt;
  if (!named) return std::nullopt;
  for (auto& id : ids)
    if (named->contains(id)) id = named->at(id);
  std::set<std::string> seen;
  std::erase_if(ids, [&](const std::string& id) { return !seen.insert(id).second; });
  return ids;
}

} // namespace burrow
