#include "api/etcd/errors.hpp"

#include <string>

namespace bellwether::etcd {
namespace {

constexpr std::string_view text_front = "etcdserver: ";

KnownError known_error_of(FailedOperation::Why why) {
  using Why = FailedOperation::Why;
  switch (why) {
    case Why::session_gone:
    case Why::lease_gone:
      return errors::lease_not_found;
    case Why::exists:
      return errors::lease_exists;
    case Why::compacted:
      return errors::compacted;
    case Why::future:
      return errors::future_revision;
    case Why::revoked:
      return errors::permission_denied;
    default:
      return errors::key_not_found;
  }
}

}  // namespace

KnownError::operator Status() const { return {code, std::string(text_front).append(text)}; }

Status status_of(const ErrorAnswer& error) {
  switch (error.code) {
    case ErrorCode::no_leader:
    case ErrorCode::no_majority:
      return errors::no_leader;
    case ErrorCode::not_leader:
    case ErrorCode::retry:
      return errors::leader_changed;
    case ErrorCode::leaving:
    case ErrorCode::removed:
    case ErrorCode::not_a_member:
      return errors::stopped;
    case ErrorCode::unknown:
      return errors::timed_out;
    case ErrorCode::store_full:
    case ErrorCode::disk_full:
      return errors::no_space;
    case ErrorCode::busy:
      return errors::too_many_requests;
    case ErrorCode::too_large:
      return errors::too_large;
    case ErrorCode::refused: {
      Status status = errors::permission_denied;
      status.denial = error.message;
      return status;
    }
    case ErrorCode::version:
    case ErrorCode::not_built:
      return {errors::not_capable.code, std::string(text_front) + "not capable: " + error.message};
    default:
      return {Code::unknown, std::string(text_front).append(error.message)};
  }
}

Status status_of(const Outcome& failed) {
  if (failed.verdict == Outcome::Verdict::forgotten) return errors::timed_out;
  return known_error_of(failed.failures.empty() ? FailedOperation::Why::key : failed.failures.front().why);
}

Status status_of_deferral(std::string_view why) {
  return {Code::unavailable, std::string(text_front).append(why)};
}

int http_status_of(Code code) {
  switch (code) {
    case Code::ok:
      return 200;
    case Code::invalid_argument:
    case Code::failed_precondition:
    case Code::out_of_range:
      return 400;
    case Code::unauthenticated:
      return 401;
    case Code::permission_denied:
      return 403;
    case Code::not_found:
      return 404;
    case Code::cancelled:
      return 408;
    case Code::already_exists:
    case Code::aborted:
      return 409;
    case Code::resource_exhausted:
      return 429;
    case Code::unimplemented:
      return 501;
    case Code::unavailable:
      return 503;
    case Code::deadline_exceeded:
      return 504;
    case Code::unknown:
    case Code::internal:
    case Code::data_loss:
      return 500;
  }
  return 500;
}

}  // namespace bellwether::etcd
