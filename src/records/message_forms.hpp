// records/message_forms.hpp: writes a message of a record batch into the body of a packet, either as its
// value alone or in the detailed form, which has its key and headers, too (LG4, KA5).
// Threads: no state; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "records/unpacked.hpp"

namespace bellwether::records {

// Returns false if append_detailed_message() would replace the message.
bool fits_into_packet(const Message& message);

// These functions append the message at `position` to `body`. A message that would not fit into a packet is
// replaced by a sentence that says so.
void append_detailed_message(std::string& body, const Unpacked& batch, std::uint32_t position);
void append_message_value(std::string& body, const Unpacked& batch, std::uint32_t position);

}  // namespace bellwether::records
