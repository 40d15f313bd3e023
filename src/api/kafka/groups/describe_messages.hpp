// api/kafka/groups/describe_messages.hpp: what ConsumerGroupDescribe and ShareGroupDescribe have in common.
// Threads: values.
#pragma once

#include "api/kafka/authorized_operations.hpp"
#include "api/kafka/groups/group_apis.hpp"

namespace bellwether::kafka {

struct GroupDescribeRequest {
  std::vector<std::string_view> group_ids;
  bool include_authorized_operations = false;

  void fields(Wire& io) {
    io.field(group_ids);
    io.field(include_authorized_operations);
  }
  void prepare(std::int16_t /*version*/) { remove_duplicates(group_ids); }
};

struct DescribedAssignment {
  struct Topic : TopicTable::Indexes {
    void fields(Wire& io) {
      io.constant(topic->id);                      // topic_id
      io.constant(std::string_view(topic->name));  // topic_name
      io.field(partitions);
    }
  };
  std::vector<Topic> topic_partitions;

  DescribedAssignment() = default;
  explicit DescribedAssignment(std::vector<TopicTable::Indexes> topics) {
    for (TopicTable::Indexes& indexes : topics) topic_partitions.push_back({std::move(indexes)});
  }
  void fields(Wire& io) { io.field(topic_partitions); }
};

template <typename Member>
struct DescribedGroup {
  std::string_view group_id;
  Code error_code = Code::none;
  std::optional<std::string_view> error_message = {};
  std::string_view group_state = {};
  std::int32_t group_epoch = 0;
  std::string_view assignor_name = {};
  std::vector<Member> members = {};
  std::int32_t authorized_operations = operations::omitted;

  void fields(Wire& io) {
    io.field(error_code);
    io.field(error_message);
    io.field(group_id);
    io.field(group_state);
    io.field(group_epoch);
    io.field(group_epoch);  // assignment_epoch
    io.field(assignor_name);
    io.field(members);
    io.field(authorized_operations);
  }
};

}  // namespace bellwether::kafka
