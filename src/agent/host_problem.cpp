#include "agent/host_problem.hpp"

namespace bellwether::agent {
namespace {

HostProblem::Reason reason_for(int status) {
  using enum HostProblem::Reason;
  if (status == 409) return name_taken;
  return status == 500 || status == 504 ? no_leader : refused;
}

}  // namespace

std::string name_of(HostProblem::Reason reason) {
  using enum HostProblem::Reason;
  switch (reason) {
    case starting:
      return "starting";
    case no_member:
      return "no-member";
    case no_leader:
      return "no-leader";
    case name_taken:
      return "name-taken";
    case refused:
      break;
  }
  return "refused";
}

bool is_refusal(HostProblem::Reason reason) {
  using enum HostProblem::Reason;
  return reason == name_taken || reason == refused;
}

HostProblem problem_in(const client::HttpClient::Outcome& outcome) {
  using enum HostProblem::Reason;
  if (!outcome && !outcome.error().last) return {no_member, outcome.error().error.what};
  const client::MemberResponse& response = outcome ? *outcome : *outcome.error().last;
  if (response.status == 200) return {refused, client::words_of_foreign_answer(response)};
  HostProblem problem{reason_for(response.status), client::words_of_refusal(response.member, response)};
  if (response.body == "Permission denied")
    problem.what += "; the token of --token is not valid: it may be revoked or expired";
  return problem;
}

}  // namespace bellwether::agent
