// node/bucket_member.hpp: lets the threads of the continuous backup read this member's log. Each call is posted to the
// I/O thread, which never waits for them.
// Threads: the I/O thread constructs, stops and destroys the object. The backup's threads make the other calls.
#pragma once

#include <condition_variable>

#include "bucket/member.hpp"
#include "node/reading/reading.hpp"

namespace bellwether::node {

class BucketMember final : public bucket::Member {
 public:
  BucketMember(asio::io_context& io, Engine& engine, Tails& tails, service::TopicService& topics,
               bool is_secured)
      : io_(io), engine_(engine), tails_(tails), topics_(topics), is_secured_(is_secured) {}

  bucket::LogState state() override;
  std::optional<std::uint64_t> sum_of(Index index) override;
  Stream open(Index after, Ballot ballot) override;
  bucket::ObjectId new_id() override;
  void warn(const std::string& text) override;

  // Runs `work` on the I/O thread, unless this object is gone by then.
  void post(std::function<void()> work);
  // Returns false once stop() has been called.
  bool pause(std::chrono::milliseconds duration);
  // Makes all calls return at once, as those of a member that does not lead.
  void stop();

 private:
  // A storage thread may reply after this object is gone.
  struct Signal {
    std::mutex mutex;
    std::condition_variable changed;
    bool is_stopped = false;
  };
  struct Session {
    std::unique_ptr<TailReading> reading;
    std::function<void(Packet)> waiting;
  };

  // Runs `work` on the I/O thread, and waits until the function that it gets is called.
  template <typename Value>
  Value ask(Value if_stopped, const std::function<void(const std::function<void(Value)>&)>& work);
  void deliver(std::uint64_t session);

  asio::io_context& io_;
  Engine& engine_;
  Tails& tails_;
  service::TopicService& topics_;
  const bool is_secured_;
  const std::shared_ptr<Signal> signal_ = std::make_shared<Signal>();
  // Only the uploader's thread counts the sessions, and only the I/O thread uses them.
  std::uint64_t opened_sessions_ = 0;
  std::map<std::uint64_t, Session> sessions_;
  Lifetime lifetime_;
};

}  // namespace bellwether::node
