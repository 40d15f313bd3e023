// api/kafka/offset_messages.hpp: the requests that store, read and remove the places of a group, and the answers.
// Source:  the definitions of OffsetCommit, OffsetFetch and OffsetDelete in Apache Kafka.
// Threads: values. The views of a request point into its call.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "api/kafka/group_messages.hpp"
#include "api/kafka/wire.hpp"

namespace bellwether::kafka {

// A log as all these calls name it, with what they say about each of its parts.
template <typename Part>
struct PartsOfLog {
  std::string_view name;
  std::vector<Part> parts = {};

  void fields(Wire& io) {
    io.field(name);
    io.field(parts);
  }
};

struct OffsetCommitRequest {
  struct Part {
    std::int32_t index = 0;
    std::int64_t offset = 0;
    std::string_view text;

    void fields(Wire& io) {
      io.field(index);
      io.field(offset);
      if (io.from(6)) io.constant(std::int32_t{-1});  // leader's epoch
      if (io.upto(1)) io.constant(std::int64_t{-1});  // time
      io.field(text);
    }
  };
  std::string_view group;
  std::int32_t generation = -1;
  MemberName member;
  std::vector<PartsOfLog<Part>> logs;

  void fields(Wire& io) {
    io.field(group);
    io.field(generation);
    io.field(member.id);
    if (io.from(7)) io.field(member.instance);
    // No clock forgets a place (LG11), whatever retention the client asks for.
    if (io.between(2, 4)) io.constant(std::int64_t{-1});
    io.field(logs);
  }
};

struct OffsetDeleteRequest {
  struct Part {
    std::int32_t index = 0;
    void fields(Wire& io) { io.field(index); }
  };
  std::string_view group;
  std::vector<PartsOfLog<Part>> logs;

  void fields(Wire& io) {
    io.field(group);
    io.field(logs);
  }
};

struct CodeOfPart {
  std::int32_t index = 0;
  Code code = Code::none;

  void fields(Wire& io) {
    io.field(index);
    io.field(code);
  }
};
using CodesOfParts = std::vector<PartsOfLog<CodeOfPart>>;

struct OffsetCommitAnswer {
  CodesOfParts logs;

  void fields(Wire& io) {
    if (io.from(3)) io.constant(std::int32_t{0});  // throttle time
    io.field(logs);
  }
};

struct OffsetDeleteAnswer {
  Code code = Code::none;
  CodesOfParts logs = {};

  void fields(Wire& io) {
    io.field(code);
    io.constant(std::int32_t{0});  // throttle time
    io.field(logs);
  }
};

// Up to version 7 a request and its answer have the fields of exactly one group.
struct OffsetFetchRequest {
  struct Group {
    std::string_view name;
    // Null asks for all places of the group.
    std::optional<std::vector<PartsOfLog<std::int32_t>>> logs;

    void fields(Wire& io) {
      io.field(name);
      io.field(logs);
    }
  };
  std::vector<Group> groups;

  void fields(Wire& io) {
    io.upto(7) ? groups.emplace_back().fields(io) : io.field(groups);
    if (io.from(7)) io.constant(false);  // whether to wait for transactions
  }
};

struct OffsetFetchAnswer {
  struct Part {
    std::int32_t index = 0;
    std::int64_t offset = -1;
    std::string_view text = {};
    Code code = Code::none;

    void fields(Wire& io) {
      io.field(index);
      io.field(offset);
      if (io.from(5)) io.constant(std::int32_t{-1});  // leader's epoch
      io.field(text);
      io.field(code);
    }
  };
  struct Group {
    std::string_view name;
    std::vector<PartsOfLog<Part>> logs = {};
    Code code = Code::none;

    void fields(Wire& io) {
      if (io.from(8)) io.field(name);
      io.field(logs);
      if (io.from(2)) io.field(code);
    }
  };
  std::vector<Group> groups;

  void fields(Wire& io) {
    if (io.from(3)) io.constant(std::int32_t{0});  // throttle time
    io.upto(7) ? groups.front().fields(io) : io.field(groups);
  }
};

}  // namespace bellwether::kafka
