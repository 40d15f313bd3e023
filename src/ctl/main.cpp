// ctl/main.cpp: the program bellwetherctl: looks at a cluster and operates it.
#include <csignal>
#include <cstdio>
#include <exception>
#include <string>

#include "ctl/access/login_renewal.hpp"
#include "ctl/cluster/local_listeners.hpp"
#include "ctl/commands.hpp"
#include "ctl/defaults.hpp"
#include "ctl/options.hpp"

int main(int argc, char** argv) try {
  using namespace bellwether::ctl;
  if (const auto taken = take_defaults(); !taken) {
    std::fprintf(stderr, "bellwetherctl: %s\n", taken.error().what.c_str());
    return 2;
  }
  const ParsedOptions parsed = parse_options(argc, argv);
  if (parsed.exit_status) return *parsed.exit_status;
  std::signal(SIGPIPE, SIG_IGN);
  const bool may_log_in = parsed.options.talks_to_cluster && parsed.options.command != Command::wait;
  const auto login =
      may_log_in ? use_saved_login(parsed.options.members, parsed.options.timeout, warn) : nullptr;
  if (!login) return not_done(login.error().what);
  const int status = run(parsed.options);
  if (status == 1 && parsed.options.asks_usual_member) {
    const std::string hint = hint_at_other_address();
    if (!hint.empty()) std::fprintf(stderr, "bellwetherctl: %s\n", hint.c_str());
  }
  return status;
} catch (const std::exception& error) {
  std::fprintf(stderr, "bellwetherctl: %s\n", error.what());
  return 1;
}
