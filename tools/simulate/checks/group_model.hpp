// simulate/checks/group_model.hpp: readers and their places as docs/internals/logs.md describes them (LG9 to LG11), written the
// simplest way and apart from the product's. No life has so many readers that one would be forgotten.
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
  // The command has to be one for readers. Returns why it has failed, or nullopt.
  std::optional<FailedOperation> run(const command::Command& command);
  // Stages or settles the offsets of a transaction (TX7), and ignores the other operations.
  void run(const txn::Operation& operation);
  // Returns in which way the product's readers differ, or an empty text.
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
