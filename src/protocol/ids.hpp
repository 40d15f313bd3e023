// protocol/ids.hpp: the numbers that name things. Ids that must not be mixed up are types of their own.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

namespace bellwether {

enum class NodeId : std::uint64_t {};      // 1, 2, 3, ... given out by the log, never reused; 0 = nobody
enum class ProducerId : std::uint64_t {};  // see Tables::id_at(); 0 = no producer
enum class CallerId : std::uint64_t {};    // drawn at random by whoever sends commands; 0 = the leader itself
// Neither a log's id nor a part's is ever used again. A log's id is made like a producer's, of the entry that makes the log.
enum class LogId : std::uint64_t {};
enum class PartId : std::uint32_t {};

using Index = std::uint64_t;         // position of an entry in the log, from 1; 0 = before the first
using Offset = std::uint64_t;        // number of a message, from 0
using Sequence = std::uint64_t;      // number of a group within its producer, from 1
using RecordNumber = std::uint64_t;  // position of a record in one node's write-ahead order, from 1
using Revision = std::uint64_t;      // number of a change to the store, from 2; 1 = nothing was changed yet

constexpr NodeId nobody{0};
constexpr ProducerId no_producer{0};
constexpr CallerId no_caller{0};
constexpr LogId no_log_id{0};
constexpr LogId messages_log{1};
constexpr PartId messages_part{0};

constexpr std::uint64_t number(NodeId id) { return static_cast<std::uint64_t>(id); }
constexpr std::uint64_t number(ProducerId id) { return static_cast<std::uint64_t>(id); }
constexpr std::uint64_t number(CallerId id) { return static_cast<std::uint64_t>(id); }
constexpr std::uint64_t number(LogId id) { return static_cast<std::uint64_t>(id); }
constexpr std::uint32_t number(PartId id) { return static_cast<std::uint32_t>(id); }

inline std::string name_of(NodeId id) { return "node " + std::to_string(number(id)); }  // as people read it

// The program that asks, by its token (docs/security.md). Without a name nothing is checked: the node is open to everybody.
using ClientName = std::optional<std::string>;

}  // namespace bellwether
