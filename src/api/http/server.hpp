// api/http/server.hpp: makes the sessions of the connections that speak HTTP.
// Threads: the I/O thread.
#pragma once

#include <memory>
#include <utility>

#include "access/keyring.hpp"
#include "api/http/exposure_log.hpp"
#include "api/http/front_end.hpp"
#include "api/http/routes.hpp"
#include "api/http/schema_decoding.hpp"
#include "service/leader_queries.hpp"
#include "service/service.hpp"
#include "transport/limits.hpp"
#include "transport/session.hpp"

namespace bellwether::http {

class Server : public transport::SessionMaker {
 public:
  // `front_end` and `leader_queries` may be null. So is `keyring` on a node that is open to everybody.
  Server(const Routes& routes, service::Service& service, const transport::ConnectionLimits& limits = {},
         std::shared_ptr<FrontEnd> front_end = nullptr,
         std::shared_ptr<const access::Keyring> keyring = nullptr,
         std::shared_ptr<SchemaDecoding> decoding = std::make_shared<SchemaDecoding>(),
         std::shared_ptr<service::LeaderQueries> leader_queries = nullptr)
      : routes_(routes),
        service_(service),
        limits_(limits),
        front_end_(std::move(front_end)),
        keyring_(std::move(keyring)),
        decoding_(std::move(decoding)),
        leader_queries_(std::move(leader_queries)) {}

  std::shared_ptr<transport::Session> make(transport::Stream stream, transport::Standing standing,
                                           std::shared_ptr<transport::MemoryBudget> memory) override;

 private:
  const Routes& routes_;
  service::Service& service_;
  transport::ConnectionLimits limits_;
  std::shared_ptr<FrontEnd> front_end_;
  std::shared_ptr<const access::Keyring> keyring_;
  std::shared_ptr<SchemaDecoding> decoding_;
  std::shared_ptr<service::LeaderQueries> leader_queries_;
  std::shared_ptr<ExposureLog> exposures_ = std::make_shared<ExposureLog>();
};

}  // namespace bellwether::http
