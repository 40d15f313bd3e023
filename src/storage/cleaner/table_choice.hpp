// storage/cleaner/table_choice.hpp: chooses the table of live data by which a member cleans, from its own and from
// one that it has borrowed while it is behind (docs/internals/retention.md, RT9 and RT12).
// Threads: any; no state.
#pragma once

#include "state/live_table.hpp"

namespace bellwether::storage {

// Returns the newer table. Unless space is short, it also lists what the member's own state needs of compacted
// partitions: their newer copies lie beyond its log, so a forced recovery of this member would lose their keys.
state::LiveTable table_to_clean_by(const state::LiveTable& own, const state::LiveTable& borrowed,
                                   bool is_space_short);

}  // namespace bellwether::storage
