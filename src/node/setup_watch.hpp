// node/setup_watch.hpp: collects how the members are set up, for the list of problems: the flags that have to be
// equal, the clocks, failing logins, unusable files, and whether a restored cluster has a backup again.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/options/options.hpp"
#include "node/start_files.hpp"
#include "protocol/packets.hpp"
#include "service/problems.hpp"

namespace bellwether::node {

// Returns "NAME=VALUE" for each flag that has to be the same on all members. Releases compare these texts, so the
// form of a value must never change. Any token may see them.
std::vector<std::string> shared_flags(const Options& options);

class SetupWatch {
 public:
  SetupWatch(NodeId self, const Options& options);

  void on_hello(const Hello& hello) { members_[hello.from] = {.flags = hello.shared_flags}; }
  void on_heartbeat(NodeId from, const MemberReport& report);
  void add_to(MemberReport& report) const;
  void add_to(service::Vitals& vitals);

 private:
  struct Member {
    std::vector<std::string> flags = {};
    // These three may change while a member runs, so they come with its heartbeats.
    std::optional<std::int64_t> clock_ahead_ms = {};
    std::uint64_t secrets = 0;
    std::uint64_t logins = 0;
  };

  std::uint64_t checksum_of_secrets() const;
  std::uint64_t checksum_of_logins() const;

  const NodeId self_;
  const std::shared_ptr<const access::Keyring> keyring_;
  // `bellwetherctl restore` leaves this file, with the bucket's URL.
  const std::filesystem::path restore_note_;
  std::string unused_bucket_;
  StartFiles start_files_;
  std::map<NodeId, Member> members_;
};

}  // namespace bellwether::node
