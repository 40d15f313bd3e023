// api/consul/key_line.hpp: a key as a line of JSON that a person can read, compare and edit (docs/store.md). The
// line has every byte of the key and its value, and its flags.
// Threads: no state.
#pragma once

#include <string>

#include "protocol/key_record.hpp"
#include "state/sessions.hpp"

namespace bellwether::consul {

// Adds {"key":"app/limit","value":"5"} and a line break. What is not UTF-8 is written as base64, under another name.
// A key that will be deleted with its lease or its session is marked, because an imported copy would never expire.
void add_key_line(std::string& text, const KeyRecord& record, const state::Sessions& sessions);

}  // namespace bellwether::consul
