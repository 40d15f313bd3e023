// simulate/checks/model_steps.hpp: names what the cores of one cluster do as steps of tests/model/consensus.pml. Whether
// the steps are allowed is for the model to say (docs/internals/model.md).
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "replication/output.hpp"
#include "replication/stable_state.hpp"

namespace bellwether::simulation {

class ModelSteps {
 public:
  void on_initial_log(const std::vector<EntryPtr>& log);
  void on_start(NodeId id, const replication::StableState& stable);
  void on_received(NodeId id, NodeId from, const Message& message);
  void on_durable(NodeId id, RecordNumber upto);
  void on_output(NodeId id, const replication::Output& output);

  // Returns a line for each step: its name, node and two arguments, and the node's promise and log afterwards.
  std::string text() const;

 private:
  using LogEnd = replication::LogEnd;
  using Argument = std::variant<std::uint64_t, Ballot, LogEnd>;
  struct State {
    Ballot promised;
    LogEnd log;
    Index decided = 0;
  };
  struct Step {
    // The name is empty if the step has turned out to have no effect.
    std::string_view name;
    NodeId node = nobody;
    Argument first, second;
    State after;
    RecordNumber record = 0;
  };
  // The model has one read at a time, so a leader's reads are sampled from those of its followers.
  using ReadId = std::pair<NodeId, std::uint64_t>;
  struct Read {
    ReadId id;
    bool has_begun = false;
  };
  struct Doubt {
    Step* restore = nullptr;
    // The process is asking the question with this number.
    std::optional<std::uint64_t> question = {};
    // A reply counts once it has arrived, and only until the process ends.
    std::vector<Step*> steps = {};
    std::vector<std::pair<HeartbeatReply, Step*>> replies = {};
  };
  struct Node {
    NodeId id = nobody;
    State state;
    replication::Role role = replication::Role::follower;
    NodeId last_sender = nobody;
    std::set<NodeId> promisers;
    // These are the last step that is known to be durable, and all later ones. A restart shows which reached the disk.
    std::list<Step*> recent;
    // A promise waits for its sync, and a decoded snapshot may replace the log meanwhile. The promise then belongs here.
    Step* before_install = nullptr;
    std::set<ReadId> known_reads;
    std::optional<Read> read;
    std::optional<Doubt> doubt;
  };
  struct KnownEntry {
    LogEnd previous;
    state::Members members;
  };

  LogEnd entry_at(LogEnd log, Index index) const;
  // Returns the bits of the members whose vote the entry changes.
  std::uint64_t remember(LogEnd previous, const Entry& entry);
  Step* add(const Node& node, std::string_view name, Argument first = {}, Argument second = {});
  void write(Node& node, RecordNumber record, std::string_view name, Argument argument = {});
  void copy_from_peer(Node& node, RecordNumber record);
  void on_entry(Node& node, RecordNumber record, const Entry& entry);
  void on_record(Node& node, RecordNumber record, const replication::Record& content);
  void on_restart(Node& node, const State& found, const LogEnd& lost);
  void follow_election(Node& sender, Node& receiver, const Message& message);
  void follow_read(Node& sender, Node& receiver, const Message& message);
  void follow_doubt(Node& sender, Node& receiver, const Message& message);
  void begin_doubt(Node& node, const State& found);
  void on_record_in_doubt(Node& node, const replication::Record& content);

  std::list<Step> steps_;
  std::map<NodeId, Node> nodes_;
  std::map<LogEnd, KnownEntry> entries_;
};

}  // namespace bellwether::simulation
