#include "ctl/jobs/process_tree.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <system_error>
#include <utility>

#include "base/ascii.hpp"
#include "base/parse_integer.hpp"

namespace bellwether::ctl {
namespace {

struct Row {
  Process process;
  pid_t parent = 0;
  char state = '?';
};

// A line such as `4711 (a name) S 4710 …`. The name may hold blanks and parentheses, and what follows it does not.
std::optional<Row> row_of(const std::filesystem::path& folder) {
  std::ifstream file(folder / "stat");
  const std::string line((std::istreambuf_iterator<char>(file)), {});
  const std::size_t open = line.find('(');
  const std::size_t close = line.rfind(')');
  constexpr std::size_t to_state = 2;
  constexpr std::size_t to_parent = 4;
  if (open == std::string::npos || close == std::string::npos || close + to_parent >= line.size())
    return std::nullopt;
  Row row;
  row.process.name = line.substr(open + 1, close - open - 1);
  row.state = line[close + to_state];
  row.process.id = leading_integer<pid_t>(line);
  row.parent = leading_integer<pid_t>(line.substr(close + to_parent));
  return row;
}

std::vector<Row> all_rows() {
  std::vector<Row> rows;
  std::error_code error;
  if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(::getpid())) return rows;
  for (std::filesystem::directory_iterator entry("/proc", error), end; entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename();
    const bool is_process = std::ranges::all_of(name, ascii::is_digit);
    if (!is_process) continue;
    if (auto row = row_of(entry->path())) rows.push_back(*std::move(row));
  }
  return rows;
}

}  // namespace

std::vector<Process> processes_below(pid_t ancestor) {
  const std::vector<Row> rows = all_rows();
  std::vector<pid_t> parents = {ancestor};
  std::vector<Process> found;
  while (!parents.empty()) {
    const pid_t parent = parents.back();
    parents.pop_back();
    for (const Row& row : rows) {
      if (row.parent != parent) continue;
      parents.push_back(row.process.id);
      if (row.state != 'Z') found.push_back(row.process);
    }
  }
  return found;
}

bool signal_all_below(pid_t ancestor, int signal) {
  const std::vector<Process> processes = processes_below(ancestor);
  for (const Process& process : processes) ::kill(process.id, signal);
  return !processes.empty();
}

}  // namespace bellwether::ctl
