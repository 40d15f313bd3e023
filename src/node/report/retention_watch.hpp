// node/report/retention_watch.hpp: finds the topics of which the nodes' flags have deleted messages that their own
// retention would keep (docs/internals/retention.md, RT11), and warns once about each.
// Cost:    one look a second at each partition that has a retention.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <memory>
#include <set>
#include <string>

#include "service/log_service.hpp"

namespace bellwether::node {

class RetentionWatch {
 public:
  RetentionWatch(asio::io_context& io, const service::LogService& logs) : logs_(logs), timer_(io) {
    look_later();
  }

  bool is_cut_short(LogId topic) const { return cut_.contains(topic); }
  void add_to(StatusAnswer& status) const;

 private:
  void look_later();
  void look();

  const service::LogService& logs_;
  asio::steady_timer timer_;
  std::set<LogId> cut_;
  std::set<LogId> warned_;
  // This text lists the first few topics of cut_.
  std::string names_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace bellwether::node
