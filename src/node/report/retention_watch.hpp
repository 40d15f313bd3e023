// node/report/retention_watch.hpp: finds the topics of which the nodes' flags have deleted messages that their own
// retention would keep (docs/internals/retention.md, RT11), and warns once about each.
// Cost:    one look a second at each partition that has a retention.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <set>
#include <string>

#include "node/report/ticker.hpp"
#include "service/topic_service.hpp"

namespace bellwether::node {

class RetentionWatch {
 public:
  RetentionWatch(asio::io_context& io, const service::TopicService& topics)
      : topics_(topics), ticker_(io, std::chrono::seconds(1), [this] { look(); }) {}

  bool is_cut_short(TopicId topic) const { return cut_.contains(topic); }
  void add_to(StatusAnswer& status) const;

 private:
  void look();

  const service::TopicService& topics_;
  std::set<TopicId> cut_;
  std::set<TopicId> warned_;
  // This text lists the first few topics of cut_.
  std::string names_;
  Ticker ticker_;
};

}  // namespace bellwether::node
