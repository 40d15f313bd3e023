// api/grpc/call.hpp: calls by gRPC, as those who answer them see them. A unary call and a stream are the same here: messages come,
// messages go, and a status ends the call.
//
//     class Echo : public grpc::Handler {
//      public:
//       explicit Echo(grpc::Call& call) : call_(call) {}
//       void on_message(std::string_view message) override { call_.send(std::string(message)); }
//       void on_end() override { call_.finish(); }
//      private:
//       grpc::Call& call_;
//     };
//
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/trace_parent.hpp"
#include "transport/recent_logins.hpp"
#include "transport/standing.hpp"

namespace bellwether::grpc {

// The codes of gRPC, with its numbers.
enum class Code : std::uint8_t {
  ok = 0,
  cancelled = 1,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  already_exists = 6,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  aborted = 10,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  data_loss = 15,
  unauthenticated = 16,
};

struct Status {
  Code code = Code::ok;
  std::string text = {};  // UTF-8, for a person; clients of etcd compare it
  // A refusal whose text is fixed has its details here. They go out as the trailer `bellwether-reason`.
  std::string reason = {};
  // This text names the missing permission for the audit line. It is not sent.
  std::string denial = {};
};

// The other end of a connection, the same for all of its calls.
struct Client {
  std::string address;  // its IP address
  bool is_by_tls = false;
  // What is known without a token of the call: on a closed node mostly a stranger.
  transport::Standing standing;
  // The standing is that of a client certificate, and gives way to the token of a call.
  bool is_by_certificate = false;
};

// The headers of a request, but for those that begin with a colon.
class Metadata {
 public:
  // `name` is in lower case. Returns the first of several values. nullopt: there is none.
  std::optional<std::string_view> find(std::string_view name) const;
  void add(std::string_view name, std::string_view value);
  std::size_t bytes() const { return text_.size() + ends_.size() * sizeof(Ends); }

 private:
  struct Ends {
    std::uint32_t name;
    std::uint32_t value;
  };
  std::string text_;  // each name with its value behind it
  std::vector<Ends> ends_;
};

struct Request {
  using Clock = std::chrono::steady_clock;

  std::string path;                           // "/etcdserverpb.KV/Put"
  Metadata metadata;                          // see Call::pause()
  std::optional<Clock::time_point> deadline;  // by grpc-timeout; the call ends then by itself
  const Client& client;
  // The span of this call at this node, if the client traces it. See Call::begin_span().
  TraceParent trace = {};
};

// Lives longer than its Handler. After finish() it ignores everything.
class Call {
 public:
  Call() = default;
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  virtual const Request& request() const = 0;

  // Sends one message: the bytes of a protobuf. Messages that the client does not take wait in memory, and cost a client that
  // takes none its connection. So whoever sends many of them asks has_room() first.
  virtual void send(std::string message) = 0;
  // Returns whether little enough waits for the client. If not, Handler::on_room() is called once there is room again.
  virtual bool has_room() = 0;

  // Ends the call behind the messages that were sent. The handler is destroyed soon after, but never within this function.
  virtual void finish(Status status = {}) = 0;
  // Unless the call is over by then, it ends so. An earlier end, such as the client's deadline, stays.
  virtual void finish_at(Request::Clock::time_point time, Status status) = 0;

  // Messages that come meanwhile wait, and after 1 MiB of them the client does. This also happens by itself while there is no
  // room for answers. The request's metadata is freed after Service::open(), unless that function has paused the call.
  // The call then keeps its metadata until resume().
  virtual void pause() = 0;
  virtual void resume() = 0;

  // The call has shown a valid token. From now on its connection counts as authenticated, and is closed if the
  // token's secret is dropped.
  virtual void introduce(transport::RecentLogins::Principal principal) = 0;
  // Lists the client among those that `status` shows as refused.
  virtual void note_refused(const access::MissingCredential&) {}
  // Gives the call a span if its metadata has a `traceparent`. A service says this while the metadata is there, once it
  // knows that the method exists and that the client is authenticated.
  virtual void begin_span() {}

 protected:
  ~Call() = default;
};

// One call. It is destroyed when the call is over: finished, cancelled by the client, too late, or without its connection. A
// destructor therefore gives up what is still under way. The session destroys a handler only while none of its functions runs.
class Handler {
 public:
  Handler() = default;
  Handler(const Handler&) = delete;
  Handler& operator=(const Handler&) = delete;
  virtual ~Handler() = default;

  virtual void on_message(std::string_view message) = 0;  // whole; valid until this returns
  virtual void on_end() {}                                // the client sends no more messages
  virtual void on_room() {}                               // see Call::has_room()
};

class Service {
 public:
  virtual ~Service() = default;

  // Begins a call. Returns null if there is no method of this path (UNIMPLEMENTED), or if the call was finished within this
  // function.
  virtual std::unique_ptr<Handler> open(Call& call) = 0;
  // How calls end that are under way when the node stops.
  virtual Status farewell() { return {Code::unavailable, "this node stops"}; }
  // Takes back a message of more than limits::freed_at_once_bytes when it has been sent. To free 64 MiB takes some 20 ms, which
  // a service may leave to another thread.
  virtual void take_back(std::string) {}
};

}  // namespace bellwether::grpc
