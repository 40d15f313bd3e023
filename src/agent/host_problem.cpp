#include "agent/host_problem.hpp"

namespace bellwether::agent {
namespace {

HostProblem::Reason reason_for(int status) {
  using enum HostProblem::Reason;
  if (status == 409) return name_taken;
  if (status == 501) return older_members;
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
    case older_members:
      return "older-members";
    case name_taken:
      return "name-taken";
    case refused:
      break;
  }
  return "refused";
}

bool is_refusal(HostProblem::Reason reason) {
  using enum HostProblem::Reason;
  return reason == older_members || reason == name_taken || reason == refused;
}

bool is_of_older_release(const client::MemberResponse& response) {
  return response.status == 404 && response.body.starts_with('{');
}

HostProblem problem_in(const client::HttpClient::Outcome& outcome) {
  using enum HostProblem::Reason;
  if (!outcome && !outcome.error().last) return {no_member, outcome.error().error.what};
  const client::MemberResponse& response = outcome ? *outcome : *outcome.error().last;
  if (is_of_older_release(response))
    return {older_members, response.member + " runs a release without agents: upgrade all members first"};
  if (response.status == 200) return {refused, client::words_of_foreign_answer(response)};
  HostProblem problem{reason_for(response.status), client::words_of_refusal(response.member, response)};
  if (response.body == "Permission denied") {
    problem.what +=
        "; the token of --token is not valid: it may be revoked or expired, or a member may be too old";
  }
  return problem;
}

}  // namespace bellwether::agent
