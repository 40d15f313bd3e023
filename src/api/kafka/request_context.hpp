// api/kafka/request_context.hpp: one request in flight, as its handler sees it: the client, the API version
// and the way to respond. A handler that responds later keeps the ContextPtr, which also keeps alive the
// bytes that the request's views point into.
// Errors:  destroying a context without a response closes the connection, so no client waits forever.
// Threads: the I/O thread, except for encode().
#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "access/missing_credential.hpp"
#include "api/kafka/client_software.hpp"
#include "api/kafka/connection_note.hpp"
#include "api/kafka/fenced_groups.hpp"
#include "api/kafka/last_static_join.hpp"
#include "api/kafka/refused_batches.hpp"
#include "api/kafka/wire.hpp"
#include "base/bytes.hpp"
#include "base/cost.hpp"
#include "service/service.hpp"
#include "service/token_audit.hpp"
#include "transport/standing.hpp"

namespace bellwether::kafka {

class CommitQueue;
struct Consumer;
class Produce;
class RequestContext;
struct ShareWorker;
using ContextPtr = std::shared_ptr<RequestContext>;

//   unused ──SaslHandshake──▶ awaits_credentials ──SaslAuthenticate──▶ authenticated
//                                      ▲──────────SaslHandshake (KIP-368)──────┘
enum class SaslState { unused, awaits_credentials, authenticated };

// The state shared by the requests of a connection. It lives as long as the connection or any request.
struct Client {
  std::string host;
  // If set, the client gets each node's --advertise address, even if the node has one for outside clients.
  bool is_inside = false;
  // The client has received Metadata on this connection, so it knows other brokers to turn to.
  bool knows_brokers = false;
  // The client is on this machine, or comes through a tunnel that ends here.
  bool is_local = false;
  ClientSoftware software;
  // The client believes that it has connected to this broker. Only some clients say so.
  std::optional<NodeId> intended_broker;
  transport::Standing standing;
  // Null allows everything, so requests that need authentication are refused until `standing` is known.
  service::GrantPtr grant;
  SaslState sasl_state = SaslState::unused;
  // The first SaslHandshake sets this to one of the constants in sasl_mechanisms.hpp.
  std::string_view sasl_mechanism;
  // If set, this is called once with the next frame. Neither that frame nor its response has a header.
  std::function<void(const ContextPtr&, Bytes)> on_raw_frame;
  // If set, this is called once when the socket has next taken all output.
  std::function<void()> on_output_sent;
  RefusedBatches refused_batches;
  // The number of batches that await their result, and the leader epoch in which they were appended.
  std::size_t batches_in_flight = 0;
  std::int32_t epoch_in_flight = -1;
  // This is the latest Produce request, as long as it has not appended all its batches.
  std::weak_ptr<Produce> last_produce;
  ConnectionNote note;
  // The first Fetch request creates this state.
  std::shared_ptr<Consumer> consumer;
  // This queue exists while OffsetCommit requests are in flight.
  std::weak_ptr<CommitQueue> commits;
  // At these times the client has last committed offsets for groups of which it is no member.
  std::map<std::string, std::chrono::steady_clock::time_point> commits_from_outside;
  FencedGroups fenced_groups;
  LastStaticJoin last_static_join;

  // The first ShareFetch or ShareAcknowledge creates this state, and `on_closed` ends its sessions (QU9).
  std::shared_ptr<ShareWorker> worker;
  std::function<void(const std::shared_ptr<Client>&)> on_closed;
  // A worker may be silent for as long as it has locks, so its connection is not idle before this time.
  std::chrono::steady_clock::time_point holds_locks_until;
};

// A request reaches its connection through this interface. RequestContext documents the functions.
class Connection {
 public:
  virtual ~Connection() = default;
  virtual bool is_open() const = 0;
  virtual std::size_t output_share() const = 0;
  // Puts a complete frame into the request's response slot. An empty frame means no response.
  virtual void complete(const RequestContext& context, Chunks frame, Code outcome) = 0;
  virtual void disconnect() = 0;
  virtual void close_after_responses() = 0;
  virtual void authenticate(transport::Standing standing) = 0;
  virtual PauseHandle pause_requests() = 0;
  virtual void note_missing_token(std::string_view /*client_id*/, const access::MissingCredential&) {}
  virtual void warn(std::string_view client_id, const std::string& what) = 0;
};

struct Encoded {
  Chunks body;
  // The metrics count the request under this error code (Wire::first_error).
  Code first_error = Code::none;
};

// Encodes the body of a response. Any thread may call this.
template <typename Response>
Encoded encode(Response& response, Version version) {
  Wire io = Wire::writing(version);
  io.field(response);
  return {io.take_output(), io.first_error()};
}

class RequestContext : public std::enable_shared_from_this<RequestContext> {
 public:
  enum class ResponseHeader { none, plain, flexible };
  struct Header {
    std::string_view name;
    Version version;
    std::int32_t correlation_id = 0;
    std::string_view client_id;
    ResponseHeader response_header = ResponseHeader::plain;
  };

  RequestContext(service::Service& service, asio::any_io_executor executor,
                 std::weak_ptr<Connection> connection, std::shared_ptr<Client> client, std::uint64_t slot,
                 Bytes frame, const Header& header);
  ~RequestContext();
  RequestContext(const RequestContext&) = delete;
  RequestContext& operator=(const RequestContext&) = delete;

  service::Service& service() const { return service_; }
  const asio::any_io_executor& executor() const { return executor_; }
  const std::weak_ptr<Connection>& connection() const { return connection_; }
  Client& client() const { return *client_; }
  const service::GrantPtr& grant() const { return client_->grant; }
  std::string_view client_id() const { return header_.client_id; }
  std::string_view name() const { return header_.name; }
  std::uint64_t slot() const { return slot_; }
  const Bytes& frame() const { return frame_; }
  std::size_t request_bytes() const { return frame_.size(); }
  Version version() const { return header_.version; }
  // Returns true if the connection is closed, so that no response can be delivered.
  bool is_gone() const;
  // Returns how many response bytes this connection may buffer now, given the memory that all clients use.
  std::size_t output_share() const;
  // Identifies the connection to WorkService and StoreService, for fair scheduling and for cancellation.
  service::Requester requester() const;

  // Only the first response counts, whichever of the following functions gives it.
  template <typename Response>
  void respond(Response response) {
    send(encode(response, version()));
  }
  // A worker encodes a large response (CA1), so its views must point into the request or into constants.
  template <typename Response>
  void respond(Response response, const Cost& cost) {
    respond_from_worker(
        cost, [response = std::move(response), in = version()]() mutable { return encode(response, in); });
  }
  // Sends the result of `encode_response()`, which runs on a worker if the cost is high.
  template <typename Encode>
  void respond_from_worker(const Cost& cost, Encode encode_response) {
    auto done = [self = shared_from_this()](Encoded encoded) { self->send(std::move(encoded)); };
    service_.workers().run(cost, std::move(encode_response), std::move(done), requester());
  }
  // Sends the result of encode(), preceded by the length and the response header.
  void send(Encoded response);
  void skip_response(Code outcome = Code::none);

  // Starts no further request, and closes the connection after the responses given so far.
  void disconnect();
  // Starts no further request, and closes the connection once all started requests have their responses.
  void close_after_responses();
  // Starts no further request of the connection until the returned handle is released.
  [[nodiscard]] PauseHandle pause_requests();
  // Logs what the client cannot be told or would not display. `what` follows the client's name in the line.
  void warn(const std::string& what);
  // Logs that this client has done `what` (service/audit.hpp), unless the text is empty.
  void audit(const std::string& what) const;
  service::Actor actor() const { return {grant(), client_->host, "Kafka"}; }
  // Returns true if the grant lacks what is needed. Most responses have no space for the reason, so it is kept for the
  // audit line of the refusal.
  bool refuses(const service::Need& need) const;
  void note_denial(const std::string& why) const;
  // Lists the client among those that `status` shows as refused.
  void note_missing_token(const access::MissingCredential& lacks = {});
  // Gives the connection the grant of `standing`, in place of any earlier one. The connection closes when the grant
  // is revoked or a token expires, and at its first request after a JWT has expired.
  void authenticate(transport::Standing standing);

  // A handler that long-polls sets this callback, and responding clears it. It is called at most once: when a
  // request of another API is queued (KA9), when the client disconnects or its JWT expires, or when the node stops.
  void on_interrupt(std::function<void()> callback) { on_interrupt_ = std::move(callback); }
  bool is_interrupted() const { return is_interrupted_; }
  void interrupt();

 private:
  void complete(Chunks frame, Code outcome);

  service::Service& service_;
  const asio::any_io_executor executor_;
  const std::weak_ptr<Connection> connection_;
  const std::shared_ptr<Client> client_;
  const std::uint64_t slot_;
  const Bytes frame_;
  const Header header_;
  std::function<void()> on_interrupt_;
  mutable std::string denial_;
  bool is_interrupted_ = false;
  bool has_responded_ = false;
};

}  // namespace bellwether::kafka
