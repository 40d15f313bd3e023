#include "ctl/cluster/member_status.hpp"

#include <asio/io_context.hpp>
#include <random>
#include <system_error>
#include <variant>

#include "client/request.hpp"
#include "ctl/complete.hpp"

namespace bellwether::ctl {

Result<Packet> ask_one(const std::string& address, Packet request, std::chrono::milliseconds within) {
  asio::io_context io(1);
  return complete(io, client::ask_member(address, std::move(request), within));
}

Result<StatusAnswer> status_of(const std::string& address, std::chrono::milliseconds within) {
  const auto answer = ask_one(address, StatusRequest(), within);
  if (!answer) return std::unexpected(answer.error());
  const auto* status = std::get_if<StatusAnswer>(&*answer);
  if (status == nullptr) return failure(std::errc::protocol_error, address + " is not a member yet");
  return *status;
}

Result<StatusAnswer> status_of_any(const Options& options) {
  Result<StatusAnswer> status = failure(std::errc::invalid_argument, "no member is named");
  for (const std::string& address : options.members) {
    status = status_of(address, options.timeout);
    if (status) break;
  }
  return status;
}

Result<Packet> ask_the_leader(const Options& options, Packet request) {
  asio::io_context io(1);
  client::Members members(options.members);
  client::LeaderFinder finder(members, std::random_device{}(), nullptr);
  client::Patience patience;
  patience.finish_by = std::chrono::steady_clock::now() + options.timeout;
  patience.ends_when_refused = true;
  return complete(io, client::ask_leader(finder, std::move(request), patience));
}

}  // namespace bellwether::ctl
