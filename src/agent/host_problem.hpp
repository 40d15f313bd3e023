// agent/host_problem.hpp: why the cluster does not have a host as its agent knows it
// (docs/internals/agent.md, AG9).
// Threads: no state.
#pragma once

#include <cstdint>
#include <string>

#include "client/http_client.hpp"

namespace bellwether::agent {

struct HostProblem {
  enum class Reason : std::uint8_t { starting, no_member, no_leader, name_taken, refused };

  Reason reason = Reason::starting;
  std::string what = "the cluster has not responded yet";
};

// Returns the word that /readyz shows.
std::string name_of(HostProblem::Reason reason);
// Returns true if the cluster has responded and said no, so that a quick retry would not help.
bool is_refusal(HostProblem::Reason reason);
// Explains a call about the host that has not succeeded.
HostProblem problem_in(const client::HttpClient::Outcome& outcome);

}  // namespace bellwether::agent
