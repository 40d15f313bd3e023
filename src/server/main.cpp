// bellwether-node: a node of a cluster, or with --agent the agent of a host. Exit status: see node/report/exit_status.hpp.
#include <malloc.h>

#include <csignal>
#include <cstdlib>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "agent/options.hpp"
#include "agent/program.hpp"
#include "node/descriptors.hpp"
#include "node/dev_mode.hpp"
#include "node/options/options.hpp"
#include "node/program.hpp"
#include "node/report/log.hpp"
#include "node/start_files.hpp"
#include "server/front_ends.hpp"

namespace {

const char* environment(const char* name) { return std::getenv(name); }

// glibc keeps small freed blocks in "fastbins", and merges all of them at the next large request (mallopt(3), M_MXFAST). That would
// gather in one step the work that the freeing of a store has spread over many turns (docs/internals/calm.md, CA5).
void merge_freed_memory_at_once() {
#ifdef M_MXFAST
  mallopt(M_MXFAST, 0);
#endif
}

int refuse_to_start(const bellwether::Error& error) {
  return bellwether::settings::print_exit(
      {bellwether::node::exit_status::failed, "bellwether-node: " + error.what + "\n"});
}

int run(const bellwether::node::Options& options) {
  namespace log = bellwether::node::log;
  // This check comes first, because the wrong user must not create the log file either.
  if (const auto owned = bellwether::node::check_user(options); !owned) return refuse_to_start(owned.error());
  if (const auto unused = bellwether::agent::refuse_directory_of_agent(options.data_directory); !unused)
    return refuse_to_start(unused.error());
  if (const auto started = log::start({options.log_level, options.log_json, options.log_file}); !started)
    return refuse_to_start(started.error());
  for (const std::string& warning : options.warnings) log::warn(warning);
  int status = 0;
  bool is_over = false;
  while (!is_over) {
    bellwether::node::Program program(
        options, std::bind_front(bellwether::server::make_languages, std::cref(options)), &environment);
    status = program.run();
    is_over = !program.is_to_join_anew();
  }
  log::stop();
  return status;
}

int run_agent(const std::vector<std::string>& given, const bellwether::settings::Environment& variables) {
  const auto options = bellwether::agent::parse_options(given, variables);
  if (const auto* early = std::get_if<bellwether::settings::Exit>(&options))
    return bellwether::settings::print_exit(*early);
  return bellwether::agent::run(std::get<bellwether::agent::Options>(options));
}

}  // namespace

int main(int count, char** arguments) {
  merge_freed_memory_at_once();
  bellwether::node::raise_descriptor_limit();
  std::signal(SIGPIPE, SIG_IGN);  // a closed stdout or socket is an error where it is written, not the end
  // A shell's background job inherits it ignored; one that comes before this node listens would be lost.
  std::signal(SIGINT, SIG_DFL);
  const std::vector<std::string> given(arguments + 1, arguments + count);
  const bellwether::settings::Environment variables = bellwether::settings::environment_of_process();
  if (bellwether::agent::is_asked_for(given, variables)) return run_agent(given, variables);
  auto options = bellwether::node::parse_options(given, variables);
  if (const auto* early = std::get_if<bellwether::node::EarlyExit>(&options))
    return bellwether::settings::print_exit(bellwether::agent::with_advice_on_agent_flags(*early));
  auto& parsed = std::get<bellwether::node::Options>(options);
  bellwether::storage::ScratchDirectory temporary;
  if (const auto made = bellwether::node::use_temporary_data(parsed, temporary); !made)
    return refuse_to_start(made.error());
  return run(parsed);
}
