// redrive/cluster.hpp: what a redrive needs of the cluster. bellwetherctl implements it as a client, and a member as calls to
// its own routes, so that both follow the same rules (QU22).
// Threads: one. Each function blocks until the cluster has responded.
#pragma once

#include <cstdint>
#include <string>
#include <system_error>

#include "base/result.hpp"
#include "protocol/packets.hpp"
#include "records/message.hpp"

namespace bellwether::redrive {

// A call of the HTTP API. A redrive makes only calls that are safe to retry.
struct Call {
  std::string method = "GET";
  std::string target;
  std::string body = {};
};

// Cluster::call() fails with these codes for the statuses 404 and 409.
constexpr std::errc not_found = std::errc::no_such_file_or_directory;
constexpr std::errc conflict = std::errc::device_or_resource_busy;

struct Target {
  std::string topic;
  std::uint32_t partitions = 0;
};

class Cluster {
 public:
  virtual ~Cluster() = default;
  // Returns the JSON of a successful response.
  virtual Result<std::string> call(const Call& call) = 0;
  // Returns the messages that one packet brings from this offset on, which are none at the partition's end. The read is
  // uncommitted, because a group that reads uncommitted records may have failed such a job.
  virtual Result<LogMessages> read(const std::string& topic, std::uint32_t partition, Offset offset,
                                   std::uint64_t limit) = 0;
  // The message may wait in a batch until flush().
  virtual Result<void> append(const Target& target, std::uint32_t partition,
                              const records::Message& message) = 0;
  // Returns when all appended messages are acknowledged. After an append has failed, this function always fails.
  virtual Result<void> flush() = 0;
};

}  // namespace bellwether::redrive
