// node/syslog_drain.hpp: the step of a stop in which a member stores the syslog that has arrived
// (docs/internals/front-ends.md, "Syslog").
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <functional>

#include "transport/listener.hpp"
#include "transport/syslog_receiver.hpp"

namespace bellwether::node {

// The listener and the receiver outlive the event loop's run.
struct SyslogDrain {
  transport::Listener* listener = nullptr;
  transport::SyslogReceiver* receiver = nullptr;
  // A member that leaves still has work to do with the others, so it closes its port only for the sake of syslog.
  bool is_leaving = false;
  // Responds to the requests that wait, and tells the other members to stop naming this one to clients.
  std::function<void()> announce_stop;
};

// Returns at once if there is no syslog to store.
asio::awaitable<void> drain_syslog(SyslogDrain drain);

}  // namespace bellwether::node
