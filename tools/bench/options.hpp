// bench/options.hpp: what is measured, on which cluster, and how it is told.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace bellwether::bench {

struct LoadOptions {
  std::string log;                   // empty: `messages`
  std::string protocol = "packets";  // or "kafka"
  std::uint32_t batch = 1;           // messages in one append
  std::uint32_t window = 1;          // appends that a connection has under way
  std::uint32_t connections = 1;
  std::size_t message_bytes = 100;
  std::uint32_t tails = 0;  // beside it, each reading everything
  double rate = 0;          // messages a second of all connections together; 0: closed loop
  std::chrono::nanoseconds warm_up{};
  std::chrono::nanoseconds duration = std::chrono::seconds(5);
};

struct OwnCluster {
  std::uint32_t nodes = 0;
  std::string program;                  // bellwether-node
  std::string parent_directory;         // their data is in a directory of its own below it
  std::vector<std::string> node_flags;  // beside those that they need
};

struct Versus {
  std::vector<std::string> peers;  // their names (peers/peer.hpp)
  // The messages of the log; or the store's puts, gets or locks.
  std::string what = "messages";
  std::uint32_t rounds = 3;
  std::string load_program;  // bellwether-peer-load

  bool is_of_store() const { return what != "messages"; }
};

struct Options {
  LoadOptions load;
  std::vector<std::string> members;  // HOST:PORT
  std::optional<OwnCluster> own;     // instead of these members
  std::optional<Versus> versus;      // compare the own cluster with these, under loads of their own
  std::vector<pid_t> servers;        // whose CPU time is counted
  bool floor = false;                // measure what the machine takes for one message at the least, too
  bool json = false;
  bool allows_quick = false;
};

struct ParsedOptions {
  std::optional<int>
      exit_status;  // set: nothing is left to do (help, or a usage error; the words are printed)
  Options options;
};
ParsedOptions parse_options(int argc, char** argv);

}  // namespace bellwether::bench
