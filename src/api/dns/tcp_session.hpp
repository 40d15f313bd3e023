// api/dns/tcp_session.hpp: one connection with DNS queries, which are answered in order.
// Source:  RFC 7766.
// Threads: the I/O thread.
#pragma once

#include <memory>
#include <string>

#include "api/dns/responder.hpp"
#include "transport/session.hpp"

namespace bellwether::dns {

class TcpSession : public transport::Session, public std::enable_shared_from_this<TcpSession> {
 public:
  TcpSession(std::shared_ptr<Responder> server, transport::Stream stream,
             std::shared_ptr<transport::MemoryBudget> memory);

  void start() override;
  void close() override;

 private:
  asio::awaitable<void> run();
  // Answers one query. Returns false if the connection has to be closed.
  asio::awaitable<bool> exchange();
  // Returns an empty string unless all the bytes arrive.
  asio::awaitable<std::string> read(std::size_t bytes);

  const std::shared_ptr<Responder> server_;
  transport::Stream stream_;
  transport::MemoryBudget::Part memory_;
  asio::ip::address client_;
  asio::ip::address destination_;
};

}  // namespace bellwether::dns
