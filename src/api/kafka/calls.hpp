// api/kafka/calls.hpp: the table of the calls that a node answers (KA1). ApiVersions is made from it. Each family of calls adds its rows
// from a file of its own, by a function that server.cpp calls:
//
//   calls.add<HeartbeatRequest>({.key = 12, .name = "Heartbeat", .last = 4, .flexible_from = 4},
//                               [groups](const CallPtr& call, HeartbeatRequest request) { ... });
//
// A connection begins a call when its earlier calls are answered, as Kafka does; only appends overlap. The step is named
// `Kafka/Heartbeat` already (CA20). Unless the row says `is_for_strangers`, the client has logged in if it has to, and the node is a
// member, so that Service::store(), logs() and parts() are not null.
// Threads: the I/O thread, but a long request is read by a worker (CA1).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include "api/kafka/call.hpp"
#include "api/kafka/wire.hpp"
#include "base/step_name.hpp"

namespace bellwether::kafka {

struct Row {
  static constexpr std::int16_t never = 0x7fff;

  std::int16_t key = 0;
  std::string_view name;
  // The versions that are answered.
  std::int16_t first = 0;
  std::int16_t last = 0;
  std::int16_t flexible_from = never;
  // The call is answered before a login (KA8), and by a node that is no member yet.
  bool is_for_strangers = false;
  // The call begins although earlier ones of its kind are not answered yet.
  bool overlaps = false;
};

class Calls {
 public:
  // Holds a request that was read, and hands it to its handler.
  using Begin = std::function<void(const CallPtr&)>;
  struct Entry {
    Row row;
    StepName step;
    std::function<Begin(Wire&)> read;
  };

  // If the request has a function `prepare(version)`, that runs behind the reading, on the same thread.
  template <typename Request>
  void add(const Row& row, std::function<void(const CallPtr&, Request)> handler) {
    add_entry(row, [handler = std::move(handler)](Wire& io) -> Begin {
      Request request;
      io.field(request);
      if constexpr (requires { request.prepare(io.version()); }) {
        if (io.problem().empty()) request.prepare(io.version());
      }
      return [&handler, request = std::move(request)](const CallPtr& call) mutable {
        handler(call, std::move(request));
      };
    });
  }

  // Returns null if no call has this key.
  const Entry* find(std::int16_t key) const;
  const std::map<std::int16_t, Entry>& all() const { return entries_; }

 private:
  void add_entry(const Row& row, std::function<Begin(Wire&)> read);

  std::map<std::int16_t, Entry> entries_;
};

constexpr std::int16_t produce_key = 0;
constexpr std::int16_t api_versions_key = 18;

// Adds ApiVersions, which tells the rows that the table has when it is asked.
void add_api_versions(Calls& calls);

}  // namespace bellwether::kafka
