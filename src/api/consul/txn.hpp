// api/consul/txn.hpp: Consul's transactions on keys: a list of operations as JSON, of which all are carried out or none.
// Source:  https://developer.hashicorp.com/consul/api-docs/txn
// Errors:  400 for what is no transaction, 413 for one that is too large.
// Threads: values.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "api/consul/answer.hpp"
#include "api/http/response.hpp"
#include "base/cost.hpp"
#include "protocol/command.hpp"
#include "protocol/outcome.hpp"
#include "state/store.hpp"

namespace bellwether::consul {

class Txn {
 public:
  static constexpr std::size_t operations_max = 128;
  static constexpr std::size_t value_bytes_max = 512 * 1024;  // of all values together
  // A transaction that writes may read so much, counted as the limit of the store counts it.
  static constexpr std::size_t read_bytes_max = 64 * 1024 * 1024;

  static std::variant<Txn, http::Response> read(std::string_view body);

  // It shows text that this Txn keeps.
  const command::Transaction& command() const { return command_; }
  // A transaction that only reads needs no entry in the log: answer_from() tells it from a member's own store.
  bool only_reads() const;
  Cost size_in(const state::Store& store) const;
  Answer answer_from(const state::Store& store) const;
  // Returns a refusal if the transaction would read too much of these keys. Once it is in the log, it cannot be taken back.
  std::optional<http::Response> check_cost(const state::KeyTree& keys) const;
  // With 409 if an operation has failed.
  Answer answer(Outcome outcome) const;
  Cost size_of_answer(const Outcome& outcome) const;

 private:
  // Returns the records with an empty one for each `get-or-empty` that has found no key.
  std::vector<ToldRecord> with_empty(std::vector<ToldRecord> records) const;
  std::string why(const FailedOperation& failure) const;

  // The command refers to these texts. They stand in a deque because its elements never move.
  std::deque<std::string> texts_;
  std::vector<std::string> verbs_;
  std::vector<std::string> keys_;
  std::vector<std::string> sessions_;
  command::Transaction command_;
  // An answer with errors repeats the keys.
  std::size_t key_bytes_ = 0;
};

}  // namespace bellwether::consul
