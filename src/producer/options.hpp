// producer/options.hpp: everything that a user can tell the producer, from flags and from the environment.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace bellwether::producer {

struct Options {
  std::vector<std::string> members;  // HOST:PORT
  std::string log;                   // empty: `messages`
  std::optional<std::uint32_t> partition;
  std::optional<std::string> key;
  bool from_stdin = false;
  std::vector<std::string> files;  // paths and patterns
  std::string state;               // where their places are kept; empty: in the default folder
  bool from_end = false;
  bool until_end = false;
  bool with_origin = false;
  std::string machine;  // empty: the host name
  std::chrono::nanoseconds interval = std::chrono::seconds(5);
  std::optional<std::uint64_t> count;
  std::size_t message_bytes = 0;  // numbered messages are filled up to that
  std::string prefix = "message";
  std::chrono::milliseconds reach_within = std::chrono::seconds(10);
  std::chrono::milliseconds stop_timeout = std::chrono::seconds(5);
  bool at_least_once = false;
  bool quiet = false;
  bool debug = false;
  bool json = false;
};

struct ParsedOptions {
  // Set: nothing is left to do (help, or a usage error; the words are printed).
  std::optional<int> exit_status;
  Options options;
};
ParsedOptions parse_options(int argc, char** argv);

}  // namespace bellwether::producer
