#include "node/syslog_drain.hpp"

#include "node/report/log.hpp"

namespace bellwether::node {

asio::awaitable<void> drain_syslog(SyslogDrain drain) {
  co_await drain.listener->greet_waiting();
  if (drain.is_leaving && !drain.receiver->has_input()) co_return;
  // Senders reconnect as soon as they are asked to. A closed port makes them keep their records for the next member.
  drain.listener->stop_after_waiting();
  co_await drain.listener->greet_waiting();
  if (!drain.receiver->has_input()) co_return;
  log::info("storing the syslog that has arrived");
  // To all other clients this member has stopped now, so that none of them waits for syslog's senders.
  drain.announce_stop();
  drain.listener->dismiss_clients();
  co_await drain.receiver->drain();
}

}  // namespace bellwether::node
