#include "agent/cluster.hpp"

#include <algorithm>
#include <random>
#include <utility>

#include "base/random_name.hpp"

namespace bellwether::agent {

Cluster::Cluster(const asio::any_io_executor& executor, std::vector<std::string> seeds,
                 const std::vector<std::string>& remembered)
    : members_(std::move(seeds)),
      executor_(executor),
      client_(client::HttpClient::for_forwarding(executor, members_, random_number())) {
  // The seeds come first, because after a restore they lead to the right cluster.
  for (const std::string& address : remembered) members_.learn(address);
}

client::HttpTerms Cluster::terms(std::chrono::milliseconds within) {
  return {.until = std::chrono::steady_clock::now() + within, .spares_progress = true};
}

asio::awaitable<client::HttpClient::Outcome> Cluster::call(client::HttpCall call, client::HttpTerms terms) {
  return client_->call(std::move(call), std::move(terms));
}

void Cluster::forget_connections() {
  client_ = client::HttpClient::for_forwarding(executor_, members_, random_number());
}

void Cluster::prefer(std::vector<std::string> voters) {
  std::ranges::shuffle(voters, std::mt19937_64(random_number()));
  for (const std::string& voter : voters) members_.learn_leader(voter);
}

}  // namespace bellwether::agent
