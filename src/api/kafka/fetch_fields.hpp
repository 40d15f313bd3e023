// api/kafka/fetch_fields.hpp: the request and the answer of Fetch. The answer has the shape of the request, so parts and logs hold both.
#pragma once

#include <cstdint>
#include <limits>
#include <string_view>
#include <utility>
#include <vector>

#include "api/kafka/merged_topics.hpp"
#include "api/kafka/wire.hpp"

namespace bellwether::kafka {

struct FetchedPart {
  std::int32_t number = 0;
  std::int64_t offset = 0;
  std::int32_t bytes_max = 0;

  Code error = Code::none;
  std::int64_t first_offset = -1;
  std::int64_t next_offset = -1;
  Pieces batches = {};

  void fields(Wire& io) {
    io.field(number);
    if (io.reads()) {
      if (io.from(9)) io.constant(std::int32_t{0});  // leader's epoch
      io.field(offset);
      if (io.from(12)) io.constant(std::int32_t{0});  // the epoch of the last message read
      if (io.from(5)) io.constant(std::int64_t{0});   // a replica's first offset
      return io.field(bytes_max);
    }
    io.field(error);
    io.field(next_offset);
    if (io.from(4)) io.field(next_offset);  // the end of what is stable
    if (io.from(5)) io.field(first_offset);
    if (io.from(4)) io.empty_array();                // aborted transactions
    if (io.from(11)) io.constant(std::int32_t{-1});  // a better member to read from
    io.field(batches);
  }
};

template <typename Part>
struct LogOfFetch {
  std::string_view name;
  Uuid id{};
  std::vector<Part> parts;

  void fields(Wire& io) {
    if (io.upto(12)) io.field(name);
    if (io.from(13)) io.field(id);
    io.field(parts);
  }
};
using FetchedLog = LogOfFetch<FetchedPart>;

struct FetchRequest {
  std::int32_t wait_ms = 0;
  std::int32_t bytes_min = 0;
  std::int32_t bytes_max = std::numeric_limits<std::int32_t>::max();
  std::int32_t session = 0;
  std::int32_t session_epoch = -1;
  std::vector<FetchedLog> logs;

  // With the epochs -1 and 0 a request names all of its partitions, whatever its session id is (KIP-227).
  bool continues_session() const { return session != 0 && session_epoch != -1 && session_epoch != 0; }

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // the replica that asks
    io.field(wait_ms);
    io.field(bytes_min);
    if (io.from(3)) io.field(bytes_max);
    if (io.from(4)) io.constant(std::int8_t{0});  // isolation level
    if (io.from(7)) io.field(session);
    if (io.from(7)) io.field(session_epoch);
    io.field(logs);
    merge_topics(logs, [](const FetchedLog& log) { return std::pair(log.name, log.id); });
    io.limit_logs(logs.size());
    if (io.from(7)) io.constant(std::vector<LogOfFetch<std::int32_t>>());  // what leaves the session
    if (io.from(11)) io.constant(std::string_view());                      // the client's rack
  }
};

struct FetchAnswer {
  Code error = Code::none;
  std::vector<FetchedLog> logs = {};

  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle time
    if (io.from(7)) io.field(error);
    // Session 0 tells the client that none was made, so each of its requests names all parts (KIP-227).
    if (io.from(7)) io.constant(std::int32_t{0});
    io.field(logs);
  }
};

}  // namespace bellwether::kafka
