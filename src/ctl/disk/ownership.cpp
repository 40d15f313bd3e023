#include "ctl/disk/ownership.hpp"

#include <fts.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <memory>

namespace bellwether::ctl {

// fts(3) goes through no link, and through no folder that is exchanged for one meanwhile.
bool give_all_to_owner(std::string directory) {
  struct stat owner {};
  if (::stat(directory.c_str(), &owner) != 0) return false;
  char* roots[] = {directory.data(), nullptr};
  const std::unique_ptr<FTS, int (*)(FTS*)> tree(::fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW, nullptr),
                                                 ::fts_close);
  if (!tree) return false;
  while (const FTSENT* entry = ::fts_read(tree.get())) {
    if (::lchown(entry->fts_accpath, owner.st_uid, owner.st_gid) != 0) return false;
  }
  return errno == 0;  // else it was not gone through to its end
}

bool give_to_owner_of_parent(const std::string& directory) {
  struct stat owner {};
  return ::stat((directory + "/..").c_str(), &owner) == 0 &&
         ::lchown(directory.c_str(), owner.st_uid, owner.st_gid) == 0;
}

}  // namespace bellwether::ctl
