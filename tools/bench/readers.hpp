// bench/readers.hpp: tails beside the load: each reads the log from its beginning and follows it, through the members in turn.
// Errors:  a tail that cannot go on ends the run.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/tail.hpp"
#include "options.hpp"

namespace bellwether::bench {

struct ReaderCounts {  // within the measured time
  std::uint32_t readers = 0;
  std::uint64_t received = 0;        // messages, of all together
  std::uint64_t received_least = 0;  // by one of them
};

class Readers {
 public:
  Readers(asio::io_context& io, const std::vector<std::string>& members, const LoadOptions& load,
          std::function<void(const std::string& what)> on_failed);
  Readers(const Readers&) = delete;
  Readers& operator=(const Readers&) = delete;

  void start();
  void stop();  // no event after it
  void begin_measured_time();
  void end_measured_time();
  const ReaderCounts& counts() const { return counts_; }

 private:
  struct Reader;  // what runs belongs to its coroutine as well

  asio::io_context& io_;
  std::function<void(const std::string& what)> on_failed_;
  std::vector<std::shared_ptr<Reader>> readers_;
  ReaderCounts counts_;
};

}  // namespace bellwether::bench
