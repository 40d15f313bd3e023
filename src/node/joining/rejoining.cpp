#include "node/joining/rejoining.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "settings/shell_word.hpp"
#include "storage/files/posix_folder.hpp"
#include "storage/recovery/inspection.hpp"

namespace bellwether::node {
namespace {

storage::PosixFolder log_to_read(const storage::DataDirectory& directory) {
  return storage::PosixFolder(directory.log_path(), storage::PosixFolder::Access::read_only);
}

}  // namespace

bool is_damage(const Error& error) {
  return error.code == std::errc::bad_message || error.code == std::errc::no_such_file_or_directory ||
         error.code == std::errc::io_error;
}

std::string recover_command(const std::filesystem::path& directory) {
  return "bellwetherctl recover --data-dir " + settings::shell_word(directory.string()) +
         " shows what can be kept";
}

std::string with_way_out(const Error& damage, const std::filesystem::path& directory) {
  return damage.what +
         ". This node must not vote under its old identity, and does not start. If a majority of its cluster "
         "runs without it, start it with --rejoin: it keeps what is in its directory in a folder there and "
         "joins as a new member in place of the old one, which gets everything from the others. If it was "
         "the only member, its directory is the only copy: " +
         recover_command(directory);
}

Result<void> check_log_of_nobody(const storage::DataDirectory& directory) {
  std::error_code error;
  if (!std::filesystem::is_directory(directory.log_path(), error)) return {};
  auto folder = log_to_read(directory);
  const auto found = storage::inspect_log(folder);
  if (found.segments.empty() && found.checkpoints.empty()) {
    // inspect_log() does not report a segment that it cannot read.
    const auto names = folder.list();
    if (names &&
        !std::ranges::any_of(*names, [](const std::string& name) { return name.ends_with(".segment"); }))
      return {};
  }
  // A start that was cut short leaves an empty log, or one with the entry that founds a cluster.
  const bool is_unfinished = found.problem.empty() && found.reading && found.reading->state.last() <= 1 &&
                             found.reading->state.promised().round <= 1;
  if (is_unfinished) return {};
  return failure(std::errc::bad_message, "this node's identity is unknown: " + directory.path().string() +
                                             " holds a log that was in use, and identity.json is missing");
}

Result<void> check_whole_log(const storage::DataDirectory& directory,
                             const std::function<void(double)>& progress) {
  auto folder = log_to_read(directory);
  return storage::check_log(folder, progress);
}

Result<storage::Rejoin> begin_rejoin(storage::DataDirectory& directory,
                                     const std::optional<storage::Identity>& old, const std::string& token) {
  storage::Rejoin rejoin;
  rejoin.token = token;
  if (old) {
    rejoin.old = old->id;
    rejoin.cluster = old->cluster;
    rejoin.contacts = old->contacts;
  }
  rejoin.aside = directory.free_aside_name(rejoin.old);
  if (auto begun = directory.begin_rejoin(rejoin); !begun) return std::unexpected(std::move(begun.error()));
  return rejoin;
}

Result<storage::Rejoin> begin_rejoin_into(storage::DataDirectory& directory, const storage::Identity& old,
                                          const Successor& successor, const std::string& token) {
  storage::Rejoin rejoin;
  rejoin.token = token;
  rejoin.cluster = successor.cluster;
  rejoin.contacts = {{successor.member.id, successor.member.address}};
  rejoin.aside = directory.free_aside_name(old.id);
  if (auto begun = directory.begin_rejoin(rejoin); !begun) return std::unexpected(std::move(begun.error()));
  return rejoin;
}

}  // namespace bellwether::node
