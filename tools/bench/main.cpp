// bench/main.cpp: the program bellwether-bench: puts load on a cluster and measures it.
#include <csignal>
#include <cstdio>
#include <exception>

#include "ctl/access/login_renewal.hpp"
#include "options.hpp"
#include "peers/versus.hpp"
#include "run.hpp"

namespace {

void warn(const std::string& text) { std::fprintf(stderr, "bellwether-bench: %s\n", text.c_str()); }

// A login that cannot be renewed is no reason to stop, because the cluster may also serve clients without one.
std::shared_ptr<void> log_in(const bellwether::bench::Options& options) {
  if (options.own || options.load.protocol == "kafka") return nullptr;
  auto login = bellwether::ctl::use_saved_login(options.members, std::chrono::seconds(10), warn);
  if (!login) warn(login.error().what);
  return login.value_or(nullptr);
}

}  // namespace

int main(int argc, char** argv) try {
  using namespace bellwether::bench;
  const ParsedOptions parsed = parse_options(argc, argv);
  if (parsed.exit_status) return *parsed.exit_status;
  std::signal(SIGPIPE, SIG_IGN);
  const auto login = log_in(parsed.options);
  return parsed.options.versus ? run_versus(parsed.options) : run(parsed.options);
} catch (const std::exception& error) {
  warn(error.what());
  return 1;
}
