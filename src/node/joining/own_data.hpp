// node/joining/own_data.hpp: what this node has on its disk: its directory, its identity and its log. The class opens them at
// a start, and changes them when the node becomes a member, joins anew or starts a cluster.
// Errors:  each error says what the user can do, and with which exit status the process ends.
// Threads: the one that calls run(); the log's events come on the log's own threads.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/joining/recovered_elsewhere.hpp"
#include "node/joining/start_table.hpp"
#include "node/options/options.hpp"
#include "node/report/exit_status.hpp"
#include "protocol/packets.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/log_store.hpp"

namespace bellwether::node {

// The reason for which the process ends, in words and as its exit status.
struct Obstacle {
  std::string why;
  int status = exit_status::failed;
};

class OwnData {
 public:
  // Called now and then while a long log is read, with the share that is done.
  using OnProgress = std::function<void(double share)>;
  using Done = std::expected<void, Obstacle>;

  OwnData(const Options& options, storage::LogStore::Events events, OnProgress on_progress);

  // Opens what the directory has at a start: nothing yet, a member's log, or a rejoin that has begun.
  Done open();
  // Returns what open() has found.
  start_table::Directory condition() const;
  const std::optional<Error>& damage() const { return damage_; }
  // Returns the addresses that the log has, or nullopt if this node is no member.
  std::optional<std::vector<std::string>> other_members() const;
  // Makes the first changes of a start that was not refused. After damage, it begins the rejoin.
  Done prepare();
  // Closes the files of the log.
  void close();

  // Sets aside what an earlier member has left in the directory.
  Done make_way_for_join();
  // Writes that this node is a new member of that cluster.
  Done become(const Joined& joined);
  // Writes that this node is the only member of a new cluster.
  Done found_cluster();
  // Has the next start join that other cluster as a new member.
  Done begin_joining(const Successor& successor);
  // The same into this node's own cluster, whose majority goes on without what this node has.
  Done begin_joining_anew();

  bool is_member() const {
    return identity_ && (identity_->membership == storage::Membership::member ||
                         identity_->membership == storage::Membership::leaving);
  }
  // Returns the identity in the directory, which is also there after the node has left its cluster.
  const std::optional<storage::Identity>& identity() const { return identity_; }
  // Returns the rejoin that this start or an earlier one has begun. A node in a rejoin has no identity.
  const std::optional<storage::Rejoin>& rejoin() const { return rejoin_; }
  // Returns the token by which the members recognise a repeated join of this node.
  const std::string& token() const { return rejoin_ ? rejoin_->token : token_; }
  storage::DataDirectory& directory() { return *directory_; }
  std::optional<storage::LogStore::Opened>& log() { return log_; }

 private:
  Done open_directory();
  Done resume_rejoin(const storage::Rejoin& begun, std::optional<storage::Identity> identity);
  Done open_log_of_member();
  Done note_damage(const Error& error);
  Done check_secret(const storage::Identity& identity) const;
  void note_whether_closed();
  Result<void> open_log();
  void note_removal(const replication::StableState& log);
  void say_what_was_found(const storage::LogStore::Opened& opened) const;

  const Options& options_;
  const storage::LogStore::Events events_;
  const OnProgress on_progress_;
  const std::string token_;
  std::optional<storage::DataDirectory> directory_;
  std::optional<storage::Identity> identity_;
  std::optional<storage::Rejoin> rejoin_;
  std::optional<Error> damage_;
  std::optional<storage::LogStore::Opened> log_;
};

}  // namespace bellwether::node
