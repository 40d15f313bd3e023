// node/reading/message_forms.hpp: writes a message of a record batch into the body of a packet, either as its
// value alone or in the detailed form, which has its key and headers, too (LG4, KA5).
// Threads: no state; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "records/unpacked.hpp"

namespace bellwether::node {

// The forms that a client understands within one packet.
enum class MessageForms {
  // Messages of record batches are detailed and the others are plain, in any order.
  mixed,
  // The forms are the same, but a packet ends where the form changes.
  uniform,
  // All messages are plain, so a record batch gives only its values.
  values,
};

// These functions append the message at `position` to `body`. A message that would not fit into a packet is
// replaced by a sentence that says so.
void append_detailed_message(std::string& body, const records::Unpacked& batch, std::uint32_t position);
void append_message_value(std::string& body, const records::Unpacked& batch, std::uint32_t position);

}  // namespace bellwether::node
