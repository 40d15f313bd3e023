#include "node/reading/tails.hpp"

#include <asio/post.hpp>
#include <utility>

#include "node/reading/backup_session.hpp"
#include "node/reading/read_session.hpp"
#include "node/reading/tail_adapter.hpp"

namespace bellwether::node {
namespace {

// Of tails at a time, before anything else gets its turn: about half a millisecond of work with what follows from it.
constexpr std::size_t turns_at_once = 16;
constexpr std::uint64_t turn_bytes = 128 * 1024;

class ConnectionReader : public TailReader {
 public:
  explicit ConnectionReader(const Asker& asker) : connection_(asker.connection), slot_(asker.slot) {}

  bool is_full() const override { return connection_->is_output_full(slot_); }
  std::size_t share() const override { return connection_->output_share(); }
  void hold(std::size_t bytes) override { connection_->hold_beside(bytes); }
  void add(Packet&& packet) override { connection_->answer_part(slot_, packet); }
  std::string request_id() const override { return connection_->id_of(slot_); }
  void add_line(Bytes line) override { connection_->answer_line(slot_, std::move(line)); }
  void end(const Packet& packet) override { connection_->answer(slot_, packet); }

 private:
  std::shared_ptr<transport::Connection> connection_;
  std::uint64_t slot_;
};

}  // namespace

Tails::Tails(asio::io_context& io, Engine& engine, service::Service& service)
    : io_(io), engine_(engine), service_(service), keep_alive_timer_(io) {
  keep_alive_later();
}

void Tails::add(const Asker& reader, const service::StreamRequest& request) {
  const auto& grant = reader.connection->standing().grant;
  add_session(reader.connection.get(),
              make_reading(std::make_shared<ConnectionReader>(reader), request,
                           grant ? std::make_shared<const access::Grant>(*grant) : service::GrantPtr()));
}

void Tails::add(const Asker& reader, const BackupRequest& request) {
  add_session(
      reader.connection.get(),
      std::make_shared<BackupSession>(io_, engine_, std::make_shared<ConnectionReader>(reader), request));
}

std::shared_ptr<LogSession> Tails::make_reading(std::shared_ptr<TailReader> reader,
                                                const service::StreamRequest& request,
                                                service::GrantPtr grant) {
  const auto* tail = std::get_if<TailRequest>(&request);
  if (tail == nullptr)
    return std::make_shared<ReadSession>(service_, std::move(reader), std::get<ReadRequest>(request),
                                         std::move(grant), decompressed_);
  const auto adapter = std::make_shared<TailAdapter>(std::move(reader), *tail, service_.workers());
  const auto session = std::make_shared<ReadSession>(service_, adapter, read_request_of(*tail),
                                                     std::move(grant), decompressed_);
  adapter->on_room = turn_giver(session);
  return session;
}

std::function<void()> Tails::turn_giver(const std::shared_ptr<LogSession>& session) {
  // A session that is destroyed with this object may grant its memory to another one.
  return lifetime_.guard([this, weak = std::weak_ptr(session)] {
    if (const auto waiting = weak.lock()) queue_turn(waiting);
  });
}

void Tails::add_session(transport::Connection* connection, const std::shared_ptr<LogSession>& session) {
  session->events = {turn_giver(session),
                     [this, connection] { asio::post(io_, [this, connection] { start_next(connection); }); }};
  auto& queue = queues_[connection];
  queue.push_back(session);
  if (queue.size() > 1) return;
  connection->on_output_drained = [this, connection] {
    const auto found = queues_.find(connection);
    if (found != queues_.end()) queue_turn(found->second.front());
  };
  session->start();
}

std::weak_ptr<LogSession> Tails::open(std::shared_ptr<TailReader> reader,
                                      const service::StreamRequest& request, service::GrantPtr grant) {
  return start(make_reading(std::move(reader), request, std::move(grant)));
}

std::weak_ptr<LogSession> Tails::open(std::shared_ptr<TailReader> reader, const BackupRequest& request) {
  return start(std::make_shared<BackupSession>(io_, engine_, std::move(reader), request));
}

std::weak_ptr<LogSession> Tails::start(const std::shared_ptr<LogSession>& session) {
  session->events = {turn_giver(session), [this] { asio::post(io_, [this] { forget_done(); }); }};
  others_.push_back(session);
  session->start();
  return session;
}

void Tails::forget_done() {
  std::erase_if(others_, [](const auto& session) { return session->is_done(); });
}

// In a list of their own: a session may end, or another one begin, while they are gone through.
std::vector<std::shared_ptr<LogSession>> Tails::being_read() const {
  auto sessions = others_;
  for (const auto& [connection, queue] : queues_) sessions.push_back(queue.front());
  return sessions;
}

void Tails::queue_turn(const std::shared_ptr<LogSession>& session) {
  if (!session->begins_to_wait()) return;
  turns_.push_back(session);
  take_turns_soon();
}

void Tails::take_turns_soon() {
  if (turns_.empty() || std::exchange(is_taking_turns_, true)) return;
  asio::post(io_, lifetime_.guard([this] { take_turns(); }));
}

// A few of them, then everything else that has come meanwhile: a thousand readers hold up no append and no heartbeat.
void Tails::take_turns() {
  const auto step = engine_.step();
  is_taking_turns_ = false;
  std::uint64_t bytes = 0;
  for (std::size_t taken = 0; taken < turns_at_once && bytes < turn_bytes && !turns_.empty(); ++taken) {
    const auto session = turns_.front().lock();
    turns_.pop_front();
    if (!session) continue;
    const std::uint64_t before = session->sent_bytes();
    if (session->take_turn()) queue_turn(session);
    bytes += session->sent_bytes() - before;
  }
  take_turns_soon();
}

void Tails::start_next(const transport::Connection* connection) {
  const auto found = queues_.find(connection);
  if (found == queues_.end() || !found->second.front()->is_done()) return;
  found->second.pop_front();
  if (found->second.empty()) {
    queues_.erase(found);
  } else {
    found->second.front()->start();
  }
}

void Tails::on_closed(const transport::Connection& connection) {
  const auto found = queues_.find(&connection);
  if (found == queues_.end()) return;
  for (const auto& session : found->second) session->abandon();
  queues_.erase(found);
}

void Tails::on_readable() {
  for (const auto& session : being_read()) session->on_readable();
}

void Tails::end_all(const std::string& reason) {
  for (auto& [connection, queue] : std::exchange(queues_, {})) {
    for (const auto& session : queue) session->end(reason);
  }
  for (const auto& session : std::exchange(others_, {})) session->end(reason);
}

void Tails::keep_alive_later() {
  keep_alive_timer_.expires_after(std::chrono::milliseconds(500));
  keep_alive_timer_.async_wait([this](const std::error_code& error) {
    if (error) return;
    for (const auto& session : being_read()) {
      session->keep_alive();
      queue_turn(session);
    }
    keep_alive_later();
  });
}

}  // namespace bellwether::node
