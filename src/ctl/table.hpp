// ctl/table.hpp: rows as lines in which the columns stand below each other.
// Threads: no state.
#pragma once

#include <string>
#include <vector>

namespace bellwether::ctl {

using TableRow = std::vector<std::string>;

// Returns a line for each row, with its line break. All rows have as many cells as the first one.
std::vector<std::string> lines_of(const std::vector<TableRow>& rows);
std::string as_table(const std::vector<TableRow>& rows);

}  // namespace bellwether::ctl
