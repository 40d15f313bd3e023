// api/catalog/edit.hpp: the transaction that makes one state of the catalogue out of another one, on condition that the services are
// still as they were read (docs/internals/services.md, SV2).
// Threads: any.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "protocol/command.hpp"

namespace bellwether::catalog {

// The instances that a change is about, as they stand in the catalogue and as they should.
struct Change {
  std::vector<Instance> before;
  std::vector<Instance> after;
  // Checks of `after` name these sessions, which have to be opened before the change is written.
  std::vector<Session> new_sessions = {};
};

class Edit {
 public:
  Edit(const Change& change, const state::Store& store);
  Edit(const Edit&) = delete;
  Edit& operator=(const Edit&) = delete;

  bool changes_something() const { return changes_something_; }
  // The operations show texts that this edit keeps.
  const command::Transaction& transaction() const { return transaction_; }
  const std::vector<Session>& new_sessions() const { return new_sessions_; }  // see Change
  // Returns the sessions of the checks that are gone afterwards.
  const std::vector<SessionId>& spare_sessions() const { return spare_sessions_; }

 private:
  void note_leaving(const Instance& instance, const state::Store& store);
  void add(command::Operation operation) { transaction_.operations.push_back(std::move(operation)); }

  std::map<std::string, Record> was_;
  std::map<std::string, Record> is_;
  command::Transaction transaction_;
  std::vector<Session> new_sessions_;
  std::vector<SessionId> spare_sessions_;
  bool changes_something_ = false;
};

}  // namespace bellwether::catalog
