// protocol/program_write.hpp: what a program with a token may send in a `run` packet (docs/internals/store.md, KV15).
#pragma once

#include <cstddef>
#include <string_view>
#include <variant>

#include "protocol/command.hpp"

namespace bellwether::command {

// These limits are those of Consul's calls, so that every front end can read what was written.
constexpr std::size_t program_key_bytes_max = 8 * 1024;
constexpr std::size_t program_value_bytes_max = 512 * 1024;

// Returns true for a transaction that is empty, or that puts or deletes one key of clients, perhaps after a check of who holds a key.
// Such a write costs a member little, tells no record, and binds no key to a session or a lease.
inline bool is_program_write(const Command& command) {
  const auto* transaction = std::get_if<Transaction>(&command);
  if (transaction == nullptr || transaction->with_records || !transaction->compares.empty() ||
      !transaction->otherwise.empty())
    return false;
  const auto& operations = transaction->operations;
  if (operations.empty()) return true;
  const auto is_key = [](std::string_view key) {
    return !key.empty() && !is_own_key(key) && key.size() <= program_key_bytes_max;
  };
  const auto* check = std::get_if<CheckHolder>(&operations.front());
  if (operations.size() != (check == nullptr ? 1 : 2) || (check != nullptr && !is_key(check->key)))
    return false;
  if (const auto* put = std::get_if<Put>(&operations.back()))
    return is_key(put->key) && put->value.size() <= program_value_bytes_max && !put->lease &&
           !put->with_previous && !put->keeps_value;
  const auto* removal = std::get_if<Delete>(&operations.back());
  return removal != nullptr && removal->keys.is_one_key() && is_key(removal->keys.first) &&
         !removal->with_previous;
}

}  // namespace bellwether::command
