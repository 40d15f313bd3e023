// api/kafka/groups/offset_messages.hpp: the requests and responses that commit, fetch and delete a group's offsets.
// Source:  the definitions of OffsetCommit, TxnOffsetCommit, OffsetFetch and OffsetDelete in Apache Kafka.
// Threads: values. The views of a request point into its frame.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "api/kafka/groups/group_messages.hpp"
#include "api/kafka/shared_messages.hpp"
#include "api/kafka/transaction_apis.hpp"

namespace bellwether::kafka {

// From version 10 on, OffsetCommit identifies a topic by its id, so a commit cannot count for a recreated topic.
template <typename Partition>
struct CommitTopic {
  std::string_view name;
  std::vector<Partition> partitions = {};
  std::optional<Uuid> topic_id = {};

  void fields(Wire& io) {
    io.upto(9) ? io.field(name) : io.field(topic_id ? *topic_id : topic_id.emplace());
    io.field(partitions);
  }
};

struct OffsetCommitRequest {
  using Response = ResultsResponse<CommitTopic<PartitionError>, 3>;
  struct Partition {
    std::int32_t partition_index = 0;
    std::int64_t committed_offset = 0;
    std::string_view committed_metadata;

    // Kafka returns -1 for "no committed offset", so a plain -1 is a deletion.
    bool is_deletion() const { return committed_offset == -1 && committed_metadata.empty(); }
    void fields(Wire& io) {
      io.field(partition_index);
      io.field(committed_offset);
      if (io.from(6)) io.constant(std::int32_t{-1});  // committed_leader_epoch
      if (io.upto(1)) io.constant(std::int64_t{-1});  // commit_timestamp
      io.field(committed_metadata);
    }
  };
  std::string_view group_id;
  std::int32_t generation_id = -1;
  MemberIdentity member;
  std::vector<CommitTopic<Partition>> topics;

  void fields(Wire& io) {
    io.field(group_id);
    io.field(generation_id);  // generation_id_or_member_epoch
    io.field(member.member_id);
    if (io.from(7)) io.field(member.group_instance_id);
    // Committed offsets never expire (LG11), whatever retention the client requests.
    if (io.between(2, 4)) io.constant(std::int64_t{-1});  // retention_time_ms
    io.field(topics);
  }
};

struct TxnOffsetCommitRequest {
  using Response = ResultsResponse<TopicPartitions<PartitionError>>;
  struct Partition {
    std::int32_t partition_index = 0;
    std::int64_t committed_offset = 0;
    std::string_view committed_metadata;

    void fields(Wire& io) {
      io.field(partition_index);
      io.field(committed_offset);
      if (io.from(2)) io.constant(std::int32_t{-1});  // committed_leader_epoch
      io.field(committed_metadata);
    }
  };
  TransactionalProducer producer;
  std::string_view group_id;
  std::int32_t generation_id = -1;
  MemberIdentity member;
  std::vector<TopicPartitions<Partition>> topics;

  void fields(Wire& io) {
    io.field(producer.transactional_id);
    io.field(group_id);
    io.field(producer.producer_id);
    io.field(producer.producer_epoch);
    if (io.from(3)) io.field(generation_id);
    if (io.from(3)) io.field(member.member_id);
    if (io.from(3)) io.field(member.group_instance_id);
    io.field(topics);
  }
};

struct OffsetDeleteRequest {
  struct Partition {
    std::int32_t partition_index = 0;
    void fields(Wire& io) { io.field(partition_index); }
  };
  std::string_view group_id;
  std::vector<TopicPartitions<Partition>> topics;

  void fields(Wire& io) {
    io.field(group_id);
    io.field(topics);
  }
};

struct OffsetDeleteResponse {
  Code error_code = Code::none;
  TopicErrors topics = {};

  void fields(Wire& io) {
    io.field(error_code);
    io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(topics);
  }
};

// Up to version 7, the request and the response have the fields of exactly one group at the top level.
struct OffsetFetchRequest {
  struct Group {
    std::string_view group_id;
    // Null requests all committed offsets of the group. Kafka calls the inner array `partition_indexes`.
    std::optional<std::vector<TopicPartitions<std::int32_t>>> topics;

    void fields(Wire& io) {
      io.field(group_id);
      if (io.from(9)) io.constant(std::string_view());  // member_id
      if (io.from(9)) io.constant(std::int32_t{-1});    // member_epoch
      io.field(topics);
    }
  };
  std::vector<Group> groups;
  bool require_stable = false;

  void fields(Wire& io) {
    io.upto(7) ? groups.emplace_back().fields(io) : io.field(groups);
    if (io.from(7)) io.field(require_stable);
  }
};

struct OffsetFetchResponse {
  struct Partition {
    std::int32_t partition_index = 0;
    std::int64_t committed_offset = -1;
    std::string_view metadata = {};
    Code error_code = Code::none;

    void fields(Wire& io) {
      io.field(partition_index);
      io.field(committed_offset);
      if (io.from(5)) io.constant(std::int32_t{-1});  // committed_leader_epoch
      io.field(metadata);
      io.field(error_code);
    }
  };
  struct Group {
    std::string_view group_id;
    std::vector<TopicPartitions<Partition>> topics = {};
    Code error_code = Code::none;

    void fields(Wire& io) {
      if (io.from(8)) io.field(group_id);
      io.field(topics);
      if (io.from(2)) io.field(error_code);
    }
  };
  std::vector<Group> groups;

  void fields(Wire& io) {
    if (io.from(3)) io.constant(std::int32_t{0});  // throttle_time_ms
    io.upto(7) ? groups.front().fields(io) : io.field(groups);
  }
};

}  // namespace bellwether::kafka
