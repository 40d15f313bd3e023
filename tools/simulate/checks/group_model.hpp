// simulate/checks/group_model.hpp: models consumer groups and their committed offsets (docs/internals/logs.md, LG9 to LG11) in the
// simplest way, independently of the product. No life has so many groups that one would be evicted.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "protocol/command.hpp"
#include "protocol/kafka_transaction.hpp"
#include "protocol/outcome.hpp"
#include "state/consumer_groups.hpp"

namespace bellwether::simulation {

class GroupModel {
 public:
  // The command must be one for consumer groups. Returns why it failed, or nullopt.
  std::optional<FailedOperation> run(const command::Command& command);
  // Stages or settles the offsets of a transaction (TX7), and ignores the other operations.
  void run(const txn::Operation& operation);
  // Returns how the product's consumer groups differ from the model, or an empty text.
  std::string difference(const state::ConsumerGroups& groups) const;

 private:
  struct CommittedOffset {
    Offset offset = 0;
    std::string metadata;
    std::uint64_t sent = 0;
  };
  struct ConsumerGroup {
    std::map<PartitionId, CommittedOffset> offsets;
    std::map<std::pair<std::uint64_t, PartitionId>, CommittedOffset> staged;
    bool is_group = false;
    std::uint32_t generation = 0;
    std::uint32_t members = 0;
    std::uint32_t epoch = 0;
    // The offsets that are sent are numbered from the first ordered staging on (TX21).
    std::uint64_t sent = 0;

    CommittedOffset send(Offset next, std::string_view text) {
      return {next, std::string(text), sent == 0 ? 0 : ++sent};
    }
  };
  using All = std::map<std::string, ConsumerGroup>;

  static std::optional<FailedOperation> admit(ConsumerGroup& group, const command::GroupFence& fence);
  static std::optional<FailedOperation> change(All& all, const command::Command& command);

  All groups_;
};

}  // namespace bellwether::simulation
