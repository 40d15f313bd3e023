#include "agent/validation.hpp"

#include <memory>
#include <string>
#include <vector>

#include "access/token.hpp"
#include "agent/local_store.hpp"
#include "agent/service_files.hpp"
#include "agent/tokens.hpp"
#include "base/wall_clock.hpp"
#include "node/report/exit_status.hpp"
#include "settings/credentials.hpp"

namespace bellwether::agent {
namespace {

struct Findings {
  std::vector<std::string> warnings;
  std::vector<std::string> mistakes = {};
};

// The form of both tokens has been checked with the flags. Only a member can judge a JWT, or knows of a
// revocation.
void check_token(const std::string& path, const std::string& host_name, Findings& findings) {
  if (!settings::can_be_read_again(path)) return;
  const auto grant = read_token_file(path).and_then(access::grant_in).and_then(access::Grant::read);
  if (!grant) return;
  if (grant->has_ended(wall_clock_ms()))
    findings.mistakes.push_back(path + " holds a token that has expired");
  if (!host_name.empty() &&
      service::refuse(std::make_shared<const access::Grant>(*grant), service::OfHost{host_name}))
    findings.mistakes.push_back(path + " holds a token without the permission host=" + host_name);
}

void check_service_files(const std::string& directory, Findings& findings) {
  const Result<ServiceFiles> files = read_service_files(directory);
  if (!files) return findings.mistakes.push_back(files.error().what);
  findings.warnings.insert(findings.warnings.end(), files->warnings.begin(), files->warnings.end());
  findings.mistakes.insert(findings.mistakes.end(), files->flaws.begin(), files->flaws.end());
  if (const auto refusal = refuse_as_member(files->instances()))
    findings.mistakes.push_back("the services of " + directory +
                                " cannot be registered: " + refusal->message);
}

}  // namespace

settings::Exit validate(const Options& options) {
  Findings findings{options.warnings};
  check_token(options.token_file, options.node_name, findings);
  check_token(options.default_token_file, {}, findings);
  if (!options.config_directory.empty()) check_service_files(options.config_directory, findings);
  std::string text;
  for (const std::string& warning : findings.warnings) text += "warning: " + warning + "\n";
  for (const std::string& mistake : findings.mistakes) text += "bellwether-node --agent: " + mistake + "\n";
  if (!findings.mistakes.empty()) return {node::exit_status::usage, text};
  return {node::exit_status::done,
          text + "the configuration of the agent " + options.node_name + " is valid\n"};
}

}  // namespace bellwether::agent
