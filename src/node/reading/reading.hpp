// node/reading/reading.hpp: a tail that is taken piece by piece by whoever is not a connection that speaks packets.
// Threads: the I/O thread.
#pragma once

#include <memory>
#include <optional>

#include "node/reading/tails.hpp"
#include "service/topic_service.hpp"

namespace bellwether::node {

class TailReading : public service::MessageStream {
 public:
  TailReading(Tails& tails, const service::StreamRequest& request, service::GrantPtr grant,
              std::function<void()> on_more);
  TailReading(Tails& tails, const BackupRequest& request, std::function<void()> on_more);
  ~TailReading() override;
  TailReading(const TailReading&) = delete;
  TailReading& operator=(const TailReading&) = delete;

  std::optional<Packet> take() override;
  void limit_pieces(std::size_t bytes) override;
  std::size_t held_bytes() const override;

 private:
  class Queue;

  Tails& tails_;
  std::shared_ptr<Queue> queue_;
  std::weak_ptr<LogSession> session_;  // gone when it is over, or the node is
};

}  // namespace bellwether::node
