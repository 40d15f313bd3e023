#include "ctl/disk/ownership.hpp"

#include <fts.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <memory>

#include "ctl/commands.hpp"

namespace bellwether::ctl {

// fts(3) goes through no link, and through no folder that is exchanged for one meanwhile.
bool give_contents_to(const settings::FileOwner& owner, std::string directory) {
  char* roots[] = {directory.data(), nullptr};
  const std::unique_ptr<FTS, int (*)(FTS*)> tree(::fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW, nullptr),
                                                 ::fts_close);
  if (!tree) return false;
  while (const FTSENT* entry = ::fts_read(tree.get())) {
    if (entry->fts_level == FTS_ROOTLEVEL) continue;
    if (::lchown(entry->fts_accpath, owner.user, owner.group) != 0) return false;
  }
  return errno == 0;  // else it was not gone through to its end
}

bool give_to_owner_of_parent(const std::string& directory) {
  struct stat owner {};
  return ::stat((directory + "/..").c_str(), &owner) == 0 &&
         ::lchown(directory.c_str(), owner.st_uid, owner.st_gid) == 0;
}

std::string line_about_user(const std::string& directory) {
  const auto owner = settings::owner_of_data(directory);
  if (!owner || owner->user == ::geteuid()) return {};
  return "the data belongs to the user " + settings::user_name(owner->user) +
         ": run the node as that user, by its service or with sudo -u\n";
}

int change_directory(const std::filesystem::path& path,
                     const std::function<int(storage::DataDirectory&)>& change) {
  // Only root can give the new files to the node's user afterwards.
  const bool is_root = ::geteuid() == 0;
  if (const auto owned = is_root ? Result<void>() : settings::check_data_owner(path); !owned)
    return not_done(owned.error().what);
  const auto owner = settings::owner_of_data(path);
  auto directory = storage::DataDirectory::open(path);
  if (!directory) return not_done(settings::with_permission_advice(directory.error().what, path));
  const int status = change(*directory);
  // The node's user could not open the files that root has written, now or in an interrupted attempt.
  if (is_root && owner && !give_contents_to(*owner, directory->path().string()))
    return not_done("what was written in " + path.string() +
                    " belongs to root: give it to the node's user with chown -R");
  return status;
}

}  // namespace bellwether::ctl
