#include "node/reading/reading.hpp"

#include <deque>
#include <utility>
#include <variant>

#include "protocol/limits.hpp"

namespace bellwether::node {

// One piece that waits is enough.
class TailReading::Queue : public TailReader {
 public:
  explicit Queue(std::function<void()> on_more) : on_more_(std::move(on_more)) {}

  bool is_full() const override { return !packets_.empty(); }
  bool writes_text() const override { return true; }
  std::size_t share() const override { return share_; }
  void hold(std::size_t bytes) override { held_ = bytes; }
  void add(Packet&& packet) override {
    packets_.push_back(std::move(packet));
    if (on_more_) on_more_();
  }
  void end(const Packet& packet) override { add(Packet(packet)); }

  std::optional<Packet> take() {
    if (packets_.empty()) return std::nullopt;
    std::optional<Packet> packet = std::move(packets_.front());
    packets_.pop_front();
    return packet;
  }
  void abandon() { on_more_ = nullptr; }
  void set_share(std::size_t bytes) { share_ = bytes; }
  std::size_t held_bytes() const {
    std::size_t bytes = held_;
    for (const Packet& packet : packets_) {
      const std::vector<Bytes>* body = nullptr;
      if (const auto* messages = std::get_if<Messages>(&packet)) body = &messages->body;
      if (const auto* messages = std::get_if<LogMessages>(&packet)) body = &messages->body;
      if (body == nullptr) continue;
      for (const Bytes& piece : *body) bytes += piece.size();
    }
    return bytes;
  }

 private:
  std::function<void()> on_more_;
  std::deque<Packet> packets_;
  std::size_t share_ = limits::messages_answer_bytes_max;
  std::size_t held_ = 0;
};

TailReading::TailReading(Tails& tails, const service::StreamRequest& request, service::GrantPtr grant,
                         std::function<void()> on_more)
    : tails_(tails),
      queue_(std::make_shared<Queue>(std::move(on_more))),
      session_(tails.open(queue_, request, std::move(grant))) {}

TailReading::TailReading(Tails& tails, const BackupRequest& request, std::function<void()> on_more)
    : tails_(tails),
      queue_(std::make_shared<Queue>(std::move(on_more))),
      session_(tails.open(queue_, request)) {}

TailReading::~TailReading() {
  queue_->abandon();
  const auto session = session_.lock();
  if (!session) return;
  session->abandon();
  tails_.forget_done();
}

void TailReading::limit_pieces(std::size_t bytes) { queue_->set_share(bytes); }
std::size_t TailReading::held_bytes() const { return queue_->held_bytes(); }

std::optional<Packet> TailReading::take() {
  auto packet = queue_->take();
  const auto session = session_.lock();
  if (packet && session) tails_.queue_turn(session);
  return packet;
}

}  // namespace bellwether::node
