// node/reading/detailed_form.hpp: gives a message of a record batch the detailed form, in which readers get its key and headers (LG4).
// Threads: no state; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "records/unpacked.hpp"

namespace bellwether::node {

// Appends the message at `position` to the body of a packet. A message that no packet has room for becomes a sentence that says so.
void append_detailed_message(std::string& body, const records::Unpacked& batch, std::uint32_t position);

}  // namespace bellwether::node
