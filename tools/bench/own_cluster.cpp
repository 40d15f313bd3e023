#include "own_cluster.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <optional>
#include <utility>

#include "child_process.hpp"
#include "client/request.hpp"

namespace bellwether::bench {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::chrono::seconds together_within{30};
constexpr milliseconds answer_within{2000};
constexpr milliseconds asked_every{20};

void wait_a_moment() {
  asio::io_context io(1);
  asio::steady_timer timer(io, asked_every);
  timer.wait();
}

}  // namespace

std::optional<StatusAnswer> ask_for_status(const std::string& address) {
  asio::io_context io(1);
  std::optional<StatusAnswer> status;
  asio::co_spawn(io, client::ask_member(address, StatusRequest(), answer_within),
                 [&](std::exception_ptr, Result<Packet> answer) {
                   if (auto* found = answer ? std::get_if<StatusAnswer>(&*answer) : nullptr)
                     status = std::move(*found);
                 });
  io.run();
  return status;
}

Result<std::unique_ptr<Cluster>> Cluster::start(const OwnCluster& options) {
  auto group = ProcessGroup::make(options.parent_directory);
  if (!group) return std::unexpected(std::move(group.error()));
  auto cluster = std::make_unique<Cluster>(std::move(*group));
  for (std::uint32_t i = 0; i < options.nodes; ++i) {
    Result<void> added = cluster->add_node(options);
    if (added) added = cluster->wait_for_voters();
    if (!added) return std::unexpected(std::move(added.error()));
  }
  return cluster;
}

Result<void> Cluster::add_node(const OwnCluster& options) {
  const std::string port = std::to_string(free_port());
  const std::string name = "node" + std::to_string(addresses_.size() + 1);
  addresses_.push_back("127.0.0.1:" + port);
  std::vector<std::string> words = {
      options.program, "--myport",        port, "--data-dir", nodes_->directory() + "/" + name,
      "--clusterip",   addresses_.front()};
  if (addresses_.size() == 1) words.insert(words.end(), {"--makeMasterOnError", "--join-timeout", "1"});
  words.insert(words.end(), options.node_flags.begin(), options.node_flags.end());
  return nodes_->start(name, words);
}

Result<void> Cluster::wait_for_voters() {
  const auto deadline = steady_clock::now() + together_within;
  while (steady_clock::now() < deadline) {
    if (Result<void> alive = check(); !alive) return alive;
    if (std::ranges::all_of(addresses_, [this](const std::string& each) { return are_all_voters(each); }))
      return {};
    wait_a_moment();
  }
  return failure(std::errc::timed_out, "the nodes did not come together within " +
                                           std::to_string(together_within.count()) +
                                           " s; the last one said:\n" + nodes_->last_words());
}

bool Cluster::are_all_voters(const std::string& address) const {
  const std::optional<StatusAnswer> status = ask_for_status(address);
  if (!status || !status->leader || status->members.size() != addresses_.size()) return false;
  return std::ranges::all_of(status->members,
                             [](const MemberStatus& member) { return member.vote && member.reachable; });
}

}  // namespace bellwether::bench
