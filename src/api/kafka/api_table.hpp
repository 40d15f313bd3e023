// api/kafka/api_table.hpp: the APIs that a node serves (KA1), which ApiVersions lists. Each family of APIs
// has its own file, with a function that server.cpp calls to add them:
//
//   apis.add<HeartbeatRequest>({.api_key = 12, .name = "Heartbeat", .max_version = 4},
//                              [](const ContextPtr& context, HeartbeatRequest request) { ... });
//
// As in Kafka, a request starts when the earlier ones of its connection have their responses. Only Produce and
// OffsetCommit are pipelined. When a handler runs, its step is already named, as in `Kafka/Heartbeat` (CA20). Unless
// `allows_unauthenticated` is set, the client has passed any required authentication, and the node is a
// cluster member, so Service::store() and logs() are not null.
// Threads: the I/O thread, but a worker decodes a large request (CA1).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include "api/kafka/request_context.hpp"
#include "api/kafka/wire.hpp"
#include "base/step_name.hpp"

namespace bellwether::kafka {

struct Api {
  static constexpr std::int16_t never = 0x7fff;

  std::int16_t api_key = 0;
  std::string_view name;
  std::int16_t min_version = 0;
  std::int16_t max_version = 0;
  std::int16_t flexible_from = never;
  // The API is served before authentication (KA8), and by a node that has not joined a cluster yet.
  bool allows_unauthenticated = false;
  // A request may start while earlier requests of the same API are in flight.
  bool is_pipelined = false;
  // Each response, even a refusal, updates Client::note (TX6).
  bool updates_seen = false;
};

class ApiTable {
 public:
  // Holds a decoded request, and passes it to its handler when called.
  using Dispatch = std::function<void(const ContextPtr&)>;
  struct Entry {
    Api api;
    StepName step;
    std::function<Dispatch(Wire&)> decode;
  };

  // If the request has a function `prepare(version)`, it runs after decoding, on the same thread.
  template <typename Request>
  void add(const Api& api, std::function<void(const ContextPtr&, Request)> handler) {
    add_entry(api, [handler = std::move(handler)](Wire& io) -> Dispatch {
      Request request;
      io.field(request);
      if constexpr (requires { request.prepare(io.version()); }) {
        if (io.error().empty()) request.prepare(io.version());
      }
      return [&handler, request = std::move(request)](const ContextPtr& context) mutable {
        handler(context, std::move(request));
      };
    });
  }

  // Returns null for an unknown API key.
  const Entry* find(std::int16_t api_key) const;
  const std::map<std::int16_t, Entry>& all() const { return entries_; }

 private:
  void add_entry(const Api& api, std::function<Dispatch(Wire&)> decode);

  std::map<std::int16_t, Entry> entries_;
};

constexpr std::int16_t produce_key = 0;
constexpr std::int16_t metadata_key = 3;
constexpr std::int16_t find_coordinator_key = 10;
constexpr std::int16_t api_versions_key = 18;

// Adds ApiVersions, which lists the APIs that are in the table at the time of the request.
void add_api_versions(ApiTable& apis);

}  // namespace bellwether::kafka
