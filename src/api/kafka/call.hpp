// api/kafka/call.hpp: one request that is under way, as the code that answers it sees it: who asks, in which version, and where the
// answer goes. Whoever answers later keeps the CallPtr, which also keeps the bytes alive that the request's views point into.
// Errors:  a call that is let go of without an answer closes its connection, so that no client waits for ever.
// Threads: the I/O thread, but for encode().
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "api/kafka/fetch_turns.hpp"
#include "api/kafka/refused_batches.hpp"
#include "api/kafka/wire.hpp"
#include "base/bytes.hpp"
#include "base/cost.hpp"
#include "service/service.hpp"
#include "transport/standing.hpp"

namespace bellwether::kafka {

class Call;
using CallPtr = std::shared_ptr<Call>;

// The calls of a connection share this record of their client. It lives as long as the connection or one of its calls.
struct Client {
  // The client's address, without the port.
  std::string host;
  // The client is told each member's --advertise, even where the member has an address for clients outside.
  bool is_inside = false;
  // The client has had a response to Metadata on this connection, and so knows other members to turn to.
  bool knows_brokers = false;
  transport::Standing standing;
  // Null allows everything, so no call that needs a login is begun before `standing` is known.
  service::GrantPtr grant;
  // Whether SaslHandshake was answered, so that SaslAuthenticate may follow.
  bool has_shaken_hands = false;
  // If this is set, it is called once with the next frame, which has no header. The answer of that call has none either.
  std::function<void(const CallPtr&, Bytes)> on_bare_frame;
  RefusedBatches refused_batches;
  // So many batches of the connection wait for their outcome. They were appended in the leadership with this epoch.
  std::size_t batches_in_flight = 0;
  std::int32_t epoch_in_flight = -1;
  FetchTurns fetch_turns;
};

// A call reaches its connection through this interface.
class Line {
 public:
  virtual ~Line() = default;
  virtual bool is_open() const = 0;
  virtual std::size_t output_share() const = 0;
  // Fills the slot of a call with a whole frame. No pieces stand for no answer.
  virtual void fill(const Call& call, Pieces frame, Code outcome) = 0;
  // Begins no further call, and closes when the answers that were given so far are out.
  virtual void hang_up() = 0;
  virtual void close_after_answers() = 0;
  virtual void log_in(transport::Standing standing) = 0;
  virtual std::shared_ptr<void> hold_back_calls() = 0;
  virtual void complain(std::string_view client_id, const std::string& what) = 0;
};

struct Encoded {
  Pieces body;
  // The metrics count a call under this code.
  Code first_error = Code::none;
};

// Returns the fields of an answer as bytes, on any thread.
template <typename Answer>
Encoded encode(Answer& answer, Version version) {
  Wire io = Wire::writing(version);
  io.field(answer);
  return {io.take_output(), io.first_error()};
}

class Call : public std::enable_shared_from_this<Call> {
 public:
  enum class AnswerHeader { none, plain, flexible };
  struct Header {
    std::string_view name;
    Version version;
    std::int32_t correlation = 0;
    std::string_view client_id;
    AnswerHeader answer = AnswerHeader::plain;
  };

  Call(service::Service& service, std::weak_ptr<Line> line, std::shared_ptr<Client> client,
       std::uint64_t slot, Bytes frame, const Header& header);
  ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  service::Service& service() const { return service_; }
  Client& client() const { return *client_; }
  const service::GrantPtr& grant() const { return client_->grant; }
  std::string_view client_id() const { return header_.client_id; }
  std::string_view name() const { return header_.name; }
  std::uint64_t slot() const { return slot_; }
  const Bytes& frame() const { return frame_; }
  std::size_t request_bytes() const { return frame_.size(); }
  Version version() const { return header_.version; }
  // Whether the connection is closed, so that nobody would get an answer.
  bool is_gone() const;
  // Returns how many bytes of responses a connection should hold at present, given what all clients hold.
  std::size_t output_share() const;
  bool is_answered() const { return is_answered_; }
  // For WorkService and StoreService: the connection takes its turns, and its jobs are dropped when it is gone.
  service::Requester requester() const;

  // The first of these four counts, and later ones do nothing.
  template <typename Answer>
  void answer(Answer fields) {
    send(encode(fields, version()));
  }
  // An answer that may be large is encoded by a worker (CA1). Its views must point into the request or into what never changes.
  template <typename Answer>
  void answer(Answer fields, const Cost& cost) {
    service_.workers().run(
        cost, [fields = std::move(fields), in = version()]() mutable { return encode(fields, in); },
        [self = shared_from_this()](Encoded encoded) { self->send(std::move(encoded)); }, requester());
  }
  // Sends what encode() has made, behind the length and the header.
  void send(Encoded answer);
  void answer_nothing(Code outcome = Code::none);

  // Closes the connection behind the answers that were given so far, this call's included.
  void hang_up();
  // The connection begins no further call, and is closed once all calls that have begun are answered.
  void close_after_answers();
  // The connection begins no further call until what is returned is let go of.
  [[nodiscard]] std::shared_ptr<void> hold_back_next();
  // Writes into the node's log what the client cannot be told, or would not show. `what` goes on behind the client's name.
  void complain(const std::string& what);
  // From now on the connection has the grant of `standing`. It is closed when that ends or is revoked.
  void log_in(transport::Standing standing);

  // A call that waits of its own will sets this. It is called once: when a request of another kind waits behind the call (KA9), when
  // the client is gone, or when the node stops. The answer clears it.
  void on_hurry(std::function<void()> hurry) { hurry_ = std::move(hurry); }
  // Whether one of those things has happened already.
  bool is_hurried() const { return is_hurried_; }
  void hurry();

 private:
  void fill(Pieces frame, Code outcome);

  service::Service& service_;
  const std::weak_ptr<Line> line_;
  const std::shared_ptr<Client> client_;
  const std::uint64_t slot_;
  const Bytes frame_;
  const Header header_;
  std::function<void()> hurry_;
  bool is_hurried_ = false;
  bool is_answered_ = false;
};

}  // namespace bellwether::kafka
