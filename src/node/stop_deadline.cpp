#include "node/stop_deadline.hpp"

#include <asio/post.hpp>
#include <csignal>
#include <string>

#include "node/report/exit_status.hpp"
#include "node/report/forced_exit.hpp"

namespace bellwether::node {
namespace {

void exit_at_stop_deadline() {
  std::this_thread::sleep_for(StopDeadline::stops_within);  // a deadline
  force_exit(exit_status::failed,
             "this node has not finished stopping within " +
                 std::to_string(StopDeadline::stops_within.count()) +
                 " s, and exits at once. No acknowledged write is lost. Check whether its disk hangs");
}

}  // namespace

StopDeadline::StopDeadline() : signals_(io_, SIGINT, SIGTERM) {
  signals_.async_wait([](const std::error_code& error, int) {
    if (!error) std::thread(exit_at_stop_deadline).detach();
  });
  thread_ = std::thread([this] { io_.run(); });
}

StopDeadline::~StopDeadline() {
  asio::post(io_, [this] { signals_.cancel(); });
  thread_.join();
}

}  // namespace bellwether::node
