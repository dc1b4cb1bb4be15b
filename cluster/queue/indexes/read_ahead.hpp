// What an entry is going to read, asked for at once when something was not here. One thing leads to the next: a message
// to its group, that to who follows. Each miss by itself would have the whole entry loaded for and applied once more.
#pragma once

#include "cluster/queue/records/work.hpp"

#include <span>

namespace burrow::queue {

/// For takes of `count` messages from the front of the line, at most `most` by each, if groups stand in it.
void ask_for_line(work& w, const queue_state& q, std::size_t count, std::size_t most);
/// For messages that are about to change or to go, with their deadlines and groups.
void ask_for_messages(work& w, const queue_state& q, std::span<const place> places);
/// For messages of these groups that are about to come in.
void ask_for_groups(work& w, const queue_state& q, const insert& what);

} // namespace burrow::queue
