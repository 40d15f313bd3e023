#include "ctl/table.hpp"

#include <algorithm>
#include <cstddef>

namespace bellwether::ctl {

std::vector<std::string> lines_of(const std::vector<TableRow>& rows) {
  std::vector<std::size_t> widths(rows.front().size());
  for (const TableRow& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::vector<std::string> lines;
  for (const TableRow& row : rows) {
    std::string line = "  ";
    for (std::size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      if (i + 1 < row.size()) line.append(widths[i] - row[i].size() + 2, ' ');
    }
    lines.push_back(line + "\n");
  }
  return lines;
}

std::string as_table(const std::vector<TableRow>& rows) {
  std::string table;
  for (const std::string& line : lines_of(rows)) table += line;
  return table;
}

}  // namespace bellwether::ctl
