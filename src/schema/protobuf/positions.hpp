// schema/protobuf/positions.hpp: finds the message that a value names by its position (SR10). Most clients count the entry
// types of maps where their compiler has put them, but Java counts only those that the text spells out.
// Threads: no state.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "schema/protobuf/library.hpp"
#include "schema/protobuf/wire.hpp"

namespace bellwether::schema::protobuf {

// For the full name of a nested message, this has the number of entry types that follow it in the built file, and that
// a client may count before it. Go's client prints all fields before the nested messages, so it may count any of them.
using UncertainEntries = std::map<std::string, int, std::less<>>;

// Moves the entry types after the other nested messages. Returns those that each message has overtaken, which is empty if
// nothing has moved. In a file that came as text, this does not see an `option map_entry` before detach_options() has run.
UncertainEntries move_map_entries(pb::FileDescriptorProto& file);

// Returns the result for a file whose entry types may have been moved from anywhere. It is empty if one of them precedes a message.
UncertainEntries trailing_entries(const pb::FileDescriptorProto& file);

bool has_entry_before_message(const pb::FileDescriptorProto& file);

// Reads the count and the positions. Returns each message that some client names in this way, which is never an entry type.
Result<std::vector<const pb::Descriptor*>> read_message_types(const pb::FileDescriptor& file,
                                                              const UncertainEntries& uncertain,
                                                              WireReader& reader);

}  // namespace bellwether::schema::protobuf
