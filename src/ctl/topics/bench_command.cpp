#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "ctl/commands.hpp"

namespace bellwether::ctl {

// The load generator is a program of its own: the one beside this one, else the one in the path.
int run_bench(const Options& options) {
  const std::string name = "bellwether-bench";
  std::error_code unknown;
  const auto own = std::filesystem::read_symlink("/proc/self/exe", unknown);
  std::vector<std::string> words = {name};
  words.insert(words.end(), options.bench.begin(), options.bench.end());
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  if (!unknown) ::execv((own.parent_path() / name).c_str(), arguments.data());
  ::execvp(name.c_str(), arguments.data());
  return not_done(name + " cannot be started: " + std::generic_category().message(errno));
}

}  // namespace bellwether::ctl
