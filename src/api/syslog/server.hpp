// api/syslog/server.hpp: makes the sessions of the connections that speak syslog.
// Threads: the I/O thread.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "api/syslog/limits.hpp"
#include "api/syslog/refusal_log.hpp"
#include "service/service.hpp"
#include "transport/limits.hpp"
#include "transport/semaphore.hpp"
#include "transport/session.hpp"

namespace bellwether::syslog {

class Server : public transport::SessionMaker {
 public:
  // All records go to the log of that name, or to `messages` if the name is empty (LG12).
  Server(service::Service& service, std::string log, const transport::ConnectionLimits& limits = {},
         std::size_t in_hand_max = limits::in_hand_max)
      : service_(service),
        log_(std::move(log)),
        limits_(limits),
        places_(std::make_shared<transport::Semaphore>(in_hand_max)),
        refusals_(std::make_shared<RefusalLog>(service)) {}

  std::shared_ptr<transport::Session> make(transport::Stream stream, transport::Standing standing,
                                           std::shared_ptr<transport::MemoryBudget> memory) override;

 private:
  service::Service& service_;
  std::string log_;
  transport::ConnectionLimits limits_;
  std::shared_ptr<transport::Semaphore> places_;
  std::shared_ptr<RefusalLog> refusals_;
};

}  // namespace bellwether::syslog
