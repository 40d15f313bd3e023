// api/http/exchange.hpp: what a handler that takes its time may ask of the session whose request it answers.
// Threads: the I/O thread. The exchange outlives the handler, and the pieces of the handler's response.
#pragma once

#include <asio/awaitable.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <variant>

#include "access/keyring.hpp"
#include "api/http/request.hpp"
#include "service/leader_queries.hpp"
#include "service/service.hpp"

namespace bellwether::http {

class SchemaDecoding;

using ReadAppend = std::variant<AppendRequest, Refusal>;

class Exchange {
 public:
  using Question = std::function<void(service::Service::OnAnswered)>;

  virtual ~Exchange() = default;

  virtual service::Service& service() = 0;
  // Returns null if this server cannot ask the leader.
  virtual service::LeaderQueries* leader_queries() = 0;
  virtual SchemaDecoding& decoding() = 0;
  // Returns what the request's token allows, or null if the request may do everything.
  virtual const std::shared_ptr<const access::Grant>& grant() const = 0;
  // Returns null at a node without a secret.
  virtual const std::shared_ptr<const access::Keyring>& keyring() const = 0;
  // Returns what the node answers in its own time, or an error that nobody hears if the connection has ended before.
  virtual asio::awaitable<Packet> ask(Question question) = 0;
  // Does the same, and also ends the connection if the client closes its half meanwhile.
  virtual asio::awaitable<Packet> ask_while_connected(Question question) = 0;
  // Returns what `work` makes of a body of that size on a worker, or a refusal (429) if the body has to give way meanwhile.
  virtual asio::awaitable<ReadAppend> read_on_worker(std::function<ReadAppend()> work, std::size_t bytes) = 0;
  virtual bool is_open() const = 0;
  // Sleeps until wake() is called or the connection ends, or for less.
  virtual asio::awaitable<void> sleep() = 0;
  virtual void wake() = 0;
  // Returns how many bytes of answers may wait for this connection now.
  virtual std::size_t output_share() const = 0;
};

}  // namespace bellwether::http
