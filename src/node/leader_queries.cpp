#include "node/leader_queries.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <utility>
#include <variant>

#include "client/http_connection.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::node {
namespace {

constexpr std::size_t leader_queries_max = 16;
// The caller can show its own figures instead, so it does not wait for an election.
constexpr std::chrono::seconds leader_query_timeout{2};

class KeptLeaderQueries final : public service::LeaderQueries,
                                public std::enable_shared_from_this<KeptLeaderQueries> {
 public:
  KeptLeaderQueries(service::Service& service, asio::any_io_executor executor)
      : service_(service), executor_(std::move(executor)) {}

  void get(std::string target, OnResponse done) override {
    const Packet known = service_.leader();
    const auto* answer = std::get_if<LeaderAnswer>(&known);
    if (answer == nullptr || !answer->leader || in_flight_ >= leader_queries_max) return done(std::nullopt);
    ++in_flight_;
    client::HttpCall call{.target = std::move(target)};
    transport::start_coroutine(
        executor_, carry(shared_from_this(), answer->leader->address, std::move(call), std::move(done)));
  }

 private:
  static asio::awaitable<void> carry(std::shared_ptr<KeptLeaderQueries> self, std::string address,
                                     client::HttpCall call, OnResponse done) {
    std::unique_ptr<client::HttpConnection> connection = std::move(self->idle_);
    Result<void> opened;
    if (!connection || connection->address() != address || !connection->takes_request()) {
      connection = std::make_unique<client::HttpConnection>(self->executor_, address);
      opened = co_await connection->open(leader_query_timeout);
    }
    std::optional<transport::HttpResponse> response;
    if (opened) {
      auto asked = co_await connection->ask(call, leader_query_timeout);
      if (asked) response = *std::move(asked);
    }
    if (response) self->idle_ = std::move(connection);
    --self->in_flight_;
    done(std::move(response));
  }

  service::Service& service_;
  const asio::any_io_executor executor_;
  // An open page asks every second, so one connection is kept to save the handshakes.
  std::unique_ptr<client::HttpConnection> idle_;
  std::size_t in_flight_ = 0;
};

}  // namespace

std::shared_ptr<service::LeaderQueries> make_leader_queries(service::Service& service,
                                                            const asio::any_io_executor& executor) {
  return std::make_shared<KeptLeaderQueries>(service, executor);
}

}  // namespace bellwether::node
