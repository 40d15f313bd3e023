#include <filesystem>
#include <string>

#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/disk/ownership.hpp"
#include "ctl/progress_line.hpp"
#include "storage/files/posix_folder.hpp"
#include "storage/recovery/inspection.hpp"
#include "storage/recovery/vouching.hpp"

namespace bellwether::ctl {
namespace {

constexpr const char* what_is_vouched =
    "\nYou vouch that this is the node's latest state:\n"
    "  - the node was stopped before the copy began, and the copy is complete;\n"
    "  - the node has not run on the original or on another copy since, and never will.\n"
    "Otherwise the cluster can lose acknowledged writes. A snapshot or a backup of the files never "
    "qualifies.\n";

int cannot_vouch(const std::string& why) {
  return not_done(
      why +
      ". Nothing was changed. Use the original directory, or start the node with --rejoin beside a "
      "working majority. Without either, see bellwetherctl recover");
}

Result<void> check_copy(storage::Folder& folder) {
  ProgressLine line("checking " + folder.name());
  return storage::check_log(folder, [&line](double share) { line.show(share); });
}

int vouch(const Options& options, const storage::DataDirectory& directory) {
  const std::string path = directory.path().string();
  const auto identity = directory.read_identity();
  if (!identity) return cannot_vouch(identity.error().what);
  if (!*identity) return cannot_vouch(directory.identity_path().string() + " is missing");
  if (const auto rejoin = directory.read_rejoin(); !rejoin || *rejoin)
    return cannot_vouch("the node of " + path + " has begun to join as a new member");
  storage::PosixFolder folder(directory.log_path(), storage::PosixFolder::Access::read_only);
  if (const auto checked = check_copy(folder); !checked) return cannot_vouch(checked.error().what);
  const auto lost = storage::lost_before_copy(folder);
  if (!lost) return cannot_vouch(lost.error().what);
  if (!*lost) return print(path + " does not count as a copy, so its node starts as usual\n");
  if (print(path + " is a copy of the directory of " + name_of((*identity)->id) + " of cluster " +
            (*identity)->cluster + "\n" + what_is_vouched) != 0)
    return 1;
  if (!options.yes && !asks_first(options))
    return not_done("nothing was changed: add --yes to vouch for that");
  if (!is_meant(options, "Do you vouch for that?")) return 1;
  if (const auto done = storage::vouch_for(directory.log_path(), (*identity)->id, **lost); !done)
    return not_done(done.error().what + "; run the same command again");
  return print("\nthe node no longer waits for the other voters. Start it on " + path +
               ", and delete the original once it has caught up. Never start the original again\n" +
               line_about_user(path));
}

}  // namespace

int run_vouch(const Options& options) {
  const std::filesystem::path path = options.directory;
  std::error_code error;
  if (!std::filesystem::is_directory(path / "log", error) && error != std::errc::permission_denied)
    return not_done(path.string() + " is not a data directory of a node: it has no directory named log");
  return change_directory(path, [&](storage::DataDirectory& directory) { return vouch(options, directory); });
}

}  // namespace bellwether::ctl
