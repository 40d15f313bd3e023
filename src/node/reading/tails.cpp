#include "node/reading/tails.hpp"

#include <asio/post.hpp>
#include <utility>

#include "node/reading/backup_session.hpp"
#include "node/reading/read_session.hpp"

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
  void add(const Packet& packet) override { connection_->answer_part(slot_, packet); }
  std::string request_id() const override { return connection_->id_of(slot_); }
  void add_line(Bytes line) override { connection_->answer_line(slot_, std::move(line)); }
  void end(const Packet& packet) override { connection_->answer(slot_, packet); }

 private:
  std::shared_ptr<transport::Connection> connection_;
  std::uint64_t slot_;
};

}  // namespace

Tails::Tails(asio::io_context& io, Engine& engine) : io_(io), engine_(engine), keep_alive_timer_(io) {
  keep_alive_later();
}

void Tails::add(const Asker& reader, const TailRequest& request) {
  add_session<TailSession>(reader, io_, engine_, std::make_shared<ConnectionReader>(reader), request);
}

void Tails::add(const Asker& reader, const BackupRequest& request) {
  add_session<BackupSession>(reader, io_, engine_, std::make_shared<ConnectionReader>(reader), request);
}

void Tails::add(const Asker& reader, const ReadRequest& request, service::Service& service) {
  const auto& grant = reader.connection->standing().grant;
  add_session<ReadSession>(reader, service, std::make_shared<ConnectionReader>(reader), request,
                           grant ? std::make_shared<const access::Grant>(*grant) : service::GrantPtr());
}

template <typename Session, typename... Arguments>
void Tails::add_session(const Asker& reader, Arguments&&... arguments) {
  auto* connection = reader.connection.get();
  auto& queue = queues_[connection];
  auto on_done = [this, connection] { asio::post(io_, [this, connection] { start_next(connection); }); };
  queue.push_back(make<Session>(std::move(on_done), std::forward<Arguments>(arguments)...));
  if (queue.size() > 1) return;
  connection->on_output_drained = [this, connection] {
    const auto found = queues_.find(connection);
    if (found != queues_.end()) queue_turn(found->second.front());
  };
  queue.front()->start();
}

template <typename Session, typename... Arguments>
std::shared_ptr<LogSession> Tails::make(std::function<void()> on_done, Arguments&&... arguments) {
  const auto own = std::make_shared<std::weak_ptr<Session>>();
  LogSession::Events events;
  events.on_ready = [this, own] {
    if (const auto session = own->lock()) queue_turn(session);
  };
  events.on_done = std::move(on_done);
  auto session = std::make_shared<Session>(std::forward<Arguments>(arguments)..., std::move(events));
  *own = session;
  return session;
}

std::weak_ptr<LogSession> Tails::open(std::shared_ptr<TailReader> reader, const TailRequest& request) {
  return open_session<TailSession>(io_, engine_, std::move(reader), request);
}

std::weak_ptr<LogSession> Tails::open(std::shared_ptr<TailReader> reader, const ReadRequest& request,
                                      service::Service& service, service::GrantPtr grant) {
  return open_session<ReadSession>(service, std::move(reader), request, std::move(grant));
}

template <typename Session, typename... Arguments>
std::weak_ptr<LogSession> Tails::open_session(Arguments&&... arguments) {
  auto on_done = [this] { asio::post(io_, [this] { forget_done(); }); };
  const auto session = make<Session>(std::move(on_done), std::forward<Arguments>(arguments)...);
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

void Tails::advance() {
  const auto wake = [this](const std::shared_ptr<LogSession>& session) {
    if (!session->is_woken_by_own_parts()) queue_turn(session);
  };
  for (const auto& session : others_) wake(session);
  for (const auto& [connection, queue] : queues_) wake(queue.front());
}

void Tails::queue_turn(const std::shared_ptr<LogSession>& session) {
  if (!session->begins_to_wait()) return;
  turns_.push_back(session);
  take_turns_soon();
}

void Tails::take_turns_soon() {
  if (turns_.empty() || std::exchange(is_taking_turns_, true)) return;
  asio::post(io_, [this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) take_turns();
  });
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
