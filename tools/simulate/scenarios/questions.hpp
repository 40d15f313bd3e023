// simulate/scenarios/questions.hpp: what a fixed scenario asks of one certain node, and what it hears.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/stage.hpp"

namespace bellwether::simulation {

using Heard = std::optional<replication::Answer>;  // none: no answer yet

bool is_stored(const Heard& heard);
bool is_read(const Heard& heard);
std::optional<ErrorCode> refusal(const Heard& heard);

// Each arrives after a delay, and `heard` has to outlive the run.
void append(Stage& stage, NodeId at, ProducerId producer, Sequence sequence, Tag tag, Heard& heard);
// The same by a program with a name.
void append_as(Stage& stage, const std::string& client, NodeId at, ProducerId producer, Sequence sequence,
               Tag tag, Heard& heard);
void append_keyed(Stage& stage, NodeId at, Tag tag, Heard& heard);  // the tag is its key
// Appends the messages of `tag` with their digest, under the key of `named_as`.
void append_with_digest(Stage& stage, NodeId at, Tag tag, Tag named_as, Heard& heard);
void read(Stage& stage, NodeId at, Heard& heard);  // whatever was acknowledged before has to be in it
void ask_to_remove(
    Stage& stage, NodeId at, NodeId member,
    std::function<void(const replication::Answer&)> hear = [](const replication::Answer&) {});
ProducerId register_at(Stage& stage, NodeId leader, const std::string& owner = {});
// The producer's groups from `first` to `last`, each once the one before it is stored; their tags.
std::vector<Tag> append_all(Stage& stage, NodeId leader, ProducerId producer, Sequence first, Sequence last);

// At this very moment: an entry with the first group of each of these producers.
std::vector<Tag> place_entry(Stage& stage, NodeId leader, const std::vector<ProducerId>& producers);
Tag place_plain_entry(Stage& stage, NodeId leader);

}  // namespace bellwether::simulation
