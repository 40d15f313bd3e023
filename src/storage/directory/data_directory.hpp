// storage/directory/data_directory.hpp: the directory of one node: its exclusive lock and who the node is.
// Errors: in use by another process; an identity file that cannot be read. `what` says what to do.
// Threads: one.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "protocol/ids.hpp"
#include "storage/directory/contacts.hpp"
#include "storage/directory/rejoin_file.hpp"
#include "storage/files/file_handle.hpp"

namespace bellwether::storage {

enum class Membership {
  member,
  leaving,  // it was to leave, and the cluster may have removed it since
  left,
  removed
};

// Who this directory's node is; written once it has joined or started a cluster, and when it leaves.
struct Identity {
  std::string cluster;
  std::string key;  // the cluster's secret
  std::string token;
  NodeId id = nobody;
  std::uint64_t epoch = 0;
  Membership membership = Membership::member;
  // Members known at the last write, with their addresses.
  Contacts contacts;
  // The node was last started with the cluster's secret and without --allow-open. A directory of a release that did not write
  // this counts as open.
  bool is_closed = false;
};

// A directory that no node uses while this lives, to be looked at and not changed.
// Errors: there is none, or a node uses it.
Result<FileHandle> lock_to_inspect(const std::filesystem::path& directory);

// Whether the files beside the log can be read, changing nothing: what is wrong, a line each.
std::vector<std::string> verify_names(const std::filesystem::path& directory);

class DataDirectory {
 public:
  // Creates the directory if need be, makes its name durable and locks it for this process.
  static Result<DataDirectory> open(const std::filesystem::path& path);

  const std::filesystem::path& path() const { return path_; }
  std::filesystem::path log_path() const { return path_ / "log"; }
  std::filesystem::path identity_path() const;

  Result<std::optional<Identity>> read_identity() const;  // none: a new directory
  Result<void> write_identity(const Identity& identity);  // atomically, durable when it returns

  // A rejoin that has begun. No file tells of one before it is written; it is over when end_rejoin() returns.
  Result<std::optional<Rejoin>> read_rejoin() const;
  Result<void> begin_rejoin(const Rejoin& rejoin);
  // Does nothing if no rejoin has begun.
  Result<void> end_rejoin() const;
  // Returns the folder to which an unfinished rejoin has moved the old log. The log in the directory is unused then.
  std::optional<std::filesystem::path> log_moved_by_rejoin() const;
  std::string free_aside_name(NodeId old) const;  // for the subfolder of a new rejoin

  // Moves the log and the identity of the old node into the subfolder of this rejoin and returns its path. It
  // may have been done before, in part or as a whole; a log that was made since then, and that nobody could use
  // yet, is removed.
  Result<std::filesystem::path> set_contents_aside(const Rejoin& rejoin);

  // Makes room for the log of a new member. What an earlier node had goes to PATH.SUFFIX (a free name), or stays in a subfolder
  // where nothing can be moved out of the directory: it may be the mount point of a volume. Returns the folder. With
  // `former`, identity.json stays, too, and says this: a start that is cut short before it has joined must not take the
  // directory for a new one.
  Result<std::filesystem::path> set_aside(const std::string& suffix,
                                          const std::optional<Identity>& former = std::nullopt);

 private:
  Result<void> move_log_to(const std::filesystem::path& folder) const;

  DataDirectory(std::filesystem::path path, FileHandle lock)
      : path_(std::move(path)), lock_(std::move(lock)) {}

  std::filesystem::path path_;
  FileHandle lock_;  // held as long as this lives
};

}  // namespace bellwether::storage
