#include "process_group.hpp"

#include <sys/wait.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

#include "child_process.hpp"

namespace bellwether::bench {
namespace {

constexpr std::size_t last_words_bytes = 2000;

}  // namespace

Result<std::unique_ptr<ProcessGroup>> ProcessGroup::make(const std::string& parent_directory) {
  std::string directory = parent_directory + "/bellwether-bench-XXXXXX";
  if (mkdtemp(directory.data()) == nullptr)
    return failure(std::error_code(errno, std::generic_category()),
                   "cannot make a directory in " + parent_directory);
  return std::make_unique<ProcessGroup>(directory);
}

ProcessGroup::~ProcessGroup() {
  for (const Process& each : processes_) {
    if (!each.exited) kill(each.id, SIGKILL);  // nobody needs their data any more
  }
  for (const Process& each : processes_) {
    if (!each.exited) waitpid(each.id, nullptr, 0);
  }
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

Result<void> ProcessGroup::start(const std::string& name, const std::vector<std::string>& words) {
  Process started;
  started.name = name;
  started.log = directory_ + "/" + name + ".log";
  Result<pid_t> id = start_process(words, started.log);
  if (!id) return std::unexpected(std::move(id.error()));
  started.id = *id;
  processes_.push_back(std::move(started));
  return {};
}

std::vector<pid_t> ProcessGroup::processes() const {
  std::vector<pid_t> ids;
  for (const Process& each : processes_) ids.push_back(each.id);
  return ids;
}

Result<void> ProcessGroup::check() {
  for (Process& each : processes_) {
    if (each.exited || waitpid(each.id, nullptr, WNOHANG) == 0) continue;
    each.exited = true;
    return failure(std::errc::no_child_process, each.name + " has exited:\n" + last_words_in(each.log));
  }
  return {};
}

std::string ProcessGroup::last_words() const {
  return processes_.empty() ? std::string() : last_words_in(processes_.back().log);
}

std::string last_words_in(const std::string& path) {
  std::ifstream file(path);
  std::string text{std::istreambuf_iterator<char>(file), {}};
  return text.size() <= last_words_bytes ? text : text.substr(text.size() - last_words_bytes);
}

}  // namespace bellwether::bench
