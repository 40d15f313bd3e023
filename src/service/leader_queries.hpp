// service/leader_queries.hpp: lets a follower's front end make a GET at the leader, for figures that only the leader has (QU27).
// Threads: the I/O thread.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "transport/http_response.hpp"

namespace bellwether::service {

class LeaderQueries {
 public:
  using OnResponse = std::function<void(std::optional<transport::HttpResponse>)>;

  virtual ~LeaderQueries() = default;
  // The request has a member's permissions, so the caller must see to those of its client. Calls `done` once, with nullopt
  // if the leader is unknown or does not respond in time, or if too many queries are in flight.
  virtual void get(std::string target, OnResponse done) = 0;
};

}  // namespace bellwether::service
