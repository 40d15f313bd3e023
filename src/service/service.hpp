// service/service.hpp: what the node does for http, syslog, consul and etcd. They see this interface alone, and the node knows none of
// them. A function that takes the grant of a client is judged by service/rights.hpp.
// Errors:  an ErrorAnswer, where a Packet is the answer.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/error_code.hpp"
#include "protocol/packets.hpp"
#include "service/rights.hpp"
#include "service/work_service.hpp"

namespace bellwether::node {
class ServiceReception;
}

namespace bellwether::service {

class LogService;
class PartService;
class StoreService;

class Service {
 public:
  struct Check {  // one part of whether this node is ready
    std::string name;
    bool passed = false;
    std::string reason;  // one word, where it did not pass: no-leader
    std::string what;    // for a person
  };

  // Who led as this node saw it, from then on: a change of the leader or of the ballot.
  struct Sighting {
    std::uint64_t time_ms = 0;         // since 1970, by this node's clock
    std::optional<LeaderInfo> leader;  // none: it knew of none
    Ballot ballot;                     // the greatest leader's ballot that it knew
  };

  // A token with which somebody has logged in here within the last hour.
  struct TokenInUse {
    std::string name;
    std::string secret;    // the mark of the secret that it was made with
    std::string last_day;  // UTC, as 2027-06-30; empty: it has no end
    std::string rights;    // as Grant::rights()
  };

  // Messages being read, taken piece by piece, as fast as their reader wants them; destroyed: given up.
  class Reading {
   public:
    virtual ~Reading() = default;
    // The next piece: Messages (empty: there is nothing new, and it goes on), at the end one End or ErrorAnswer. None:
    // not there yet.
    virtual std::optional<Packet> take() = 0;
    virtual void limit_pieces(std::size_t bytes) { static_cast<void>(bytes); }  // unless a message is larger
    virtual std::size_t held_bytes() const { return 0; }  // in memory for its reader alone
  };
  using OnMore = std::function<void()>;                   // take() has something
  using OnAnswered = std::function<void(const Packet&)>;  // what was asked for, or an ErrorAnswer

  virtual ~Service() = default;

  virtual Packet status() = 0;   // StatusAnswer
  virtual Packet members() = 0;  // MembersAnswer
  virtual Packet leader() = 0;   // LeaderAnswer
  virtual std::vector<Sighting>
  elections() = 0;  // since it became a member in this process, oldest first; bounded
  virtual std::vector<TokenInUse> tokens() { return {}; }  // none at an open node
  virtual std::vector<Check> readiness() = 0;
  // Whether that is the host of a member, or another name of this node; whatever the case of its letters.
  virtual bool is_known_as(std::string_view host) = 0;
  virtual std::string metrics() = 0;  // Prometheus' text format, version 0.0.4
  // The metrics by log and by reader, which follow those of metrics(). There may be thousands, so `text` has copies of all that
  // it needs, and may run on a worker (CA1). It names only the logs that the grant may use (LG8), and is empty at a
  // node that is no member yet.
  struct LogMetrics {
    Cost cost;
    std::function<std::string()> text;
  };
  virtual LogMetrics log_metrics(const GrantPtr&) { return {}; }
  enum class Speaker { http, syslog };
  virtual void on_refused(Speaker speaker,
                          ErrorCode reason) = 0;  // what came in could not be done: to count it
  // To count a call by gRPC that has ended: "etcdserverpb.KV/Put", "OK".
  virtual void on_grpc_call(std::string_view method, std::string_view code) {
    static_cast<void>(method), static_cast<void>(code);
  }
  // Counts a call of Kafka's that has ended: "Produce", "NONE". Both names come from fixed lists, and never from a client. An
  // answer with several errors counts under its first one.
  virtual void on_kafka_call(std::string_view call, std::string_view error) {
    static_cast<void>(call), static_cast<void>(error);
  }
  // Counts a connection in Kafka's protocol, once when it begins and once when it ends.
  virtual void on_kafka_connection(bool has_begun) { static_cast<void>(has_begun); }
  // Writes a line for the operator into the node's log.
  virtual void warn(const std::string& text) { static_cast<void>(text); }
  // One group, stored whole or not at all, once, whoever leads; under the producer and sequence or the key that it names,
  // so that a repetition is stored once as well. `done` is called once, maybe at once.
  // Producers and keys belong to the name in the grant.
  void append(AppendRequest request, const GrantPtr& grant, OnAnswered done);  // Appended
  void new_producer(const GrantPtr& grant, OnAnswered done);                   // Registered
  // `on_more` may be called at once, before this returns. The node may be gone when a Reading is destroyed, not when it
  // is asked.
  std::unique_ptr<Reading> read(const TailRequest& request, const GrantPtr& grant, OnMore on_more);
  // Does the same for a log with a name. The pieces are a ReadPlace, then LogMessages and more places, and at last a place with an
  // `end`, or an ErrorAnswer.
  std::unique_ptr<Reading> read_log(const ReadRequest& request, const GrantPtr& grant, OnMore on_more);
  // Calls `done` with Done once this node knows whose tokens were revoked while it was away, or with an ErrorAnswer.
  virtual void learn_revoked(OnAnswered done) { done(Done{}); }
  // Hands the leadership from this member to another one.
  void move_leader(NodeId member, const GrantPtr& grant, OnAnswered done);  // Done
  // A node that is no member yet has no heartbeats to answer, and does all work at once.
  virtual WorkService& workers() { return at_once_; }
  virtual StoreService* store() { return nullptr; }  // null: this node is no member yet
  // These two are null as well while this node is no member.
  virtual LogService* logs() { return nullptr; }
  virtual PartService* parts() { return nullptr; }
  // Calls `joined` when this node is a member, at once if it is one. Letting go of what is returned takes it back.
  [[nodiscard]] virtual std::shared_ptr<void> when_member(std::function<void()> joined) {
    joined();
    return nullptr;
  }

 protected:
  struct RefusedReading : Reading {
    explicit RefusedReading(Packet error) : why(std::move(error)) {}
    std::optional<Packet> take() override { return why; }
    const Packet why;
  };

  // These functions do what was allowed. Front ends cannot call them, so none forgets a right.
  virtual void append(AppendRequest request, OnAnswered done) = 0;
  virtual void register_producer(ClientName client, OnAnswered done) = 0;
  virtual std::unique_ptr<Reading> read(const TailRequest& request, OnMore on_more) = 0;
  // The grant decides which other log an error may suggest.
  virtual std::unique_ptr<Reading> begin_reading(const ReadRequest&, const GrantPtr&, OnMore) {
    return std::make_unique<RefusedReading>(ErrorAnswer{});
  }
  virtual void move_leader(NodeId, OnAnswered done) { done(ErrorAnswer{}); }

 private:
  friend class node::ServiceReception;  // passes on what it has judged

  WorkService at_once_;
};

}  // namespace bellwether::service
