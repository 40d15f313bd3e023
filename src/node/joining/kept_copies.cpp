#include "node/joining/kept_copies.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <system_error>

#include "settings/shell_word.hpp"
#include "storage/directory/identity_file.hpp"
#include "storage/files/file_handle.hpp"

namespace bellwether::node {
namespace {

namespace fs = std::filesystem;

// Tells the copy of a leave from that of a rejoin, which may hold messages that the cluster does not have and so is not
// offered for deletion.
bool is_of_a_leave(const fs::path& folder) {
  const auto text = storage::read_whole_file(folder / "identity.json");
  const auto identity = text ? storage::decode_identity(*text) : tl::unexpected(text.error());
  return identity && identity->membership == storage::Membership::left;
}

void add_folders(const fs::path& parent, const std::string& prefix, KeptCopies& copies) {
  std::error_code error;
  for (fs::directory_iterator entry(parent, error), end; !error && entry != end; entry.increment(error)) {
    const bool is_meant =
        entry->path().filename().string().starts_with(prefix) && is_of_a_leave(entry->path());
    if (!is_meant) continue;
    copies.folders.push_back(entry->path());
    copies.bytes += bytes_on_disk(entry->path());
  }
}

}  // namespace

std::uint64_t bytes_on_disk(const fs::path& folder) {
  // stat(2) counts in blocks of this size, whatever size the file system's own blocks have.
  constexpr std::uint64_t block_bytes = 512;
  std::uint64_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    struct stat file {};
    if (::lstat(entry->path().c_str(), &file) == 0)
      bytes += static_cast<std::uint64_t>(file.st_blocks) * block_bytes;
  }
  return bytes;
}

KeptCopies copies_of(const fs::path& directory) {
  KeptCopies copies;
  add_folders(directory.parent_path(), directory.filename().string() + ".left-", copies);
  add_folders(directory, "aside-", copies);
  std::ranges::sort(copies.folders);
  return copies;
}

std::string in_words(const KeptCopies& copies) {
  if (copies.folders.empty()) return {};
  const std::size_t count = copies.folders.size();
  constexpr std::uint64_t mib = 1024 * 1024;
  std::string text = (count == 1 ? std::string("a copy") : std::to_string(count) + " copies") +
                     " of this node's log from before it left " + (count == 1 ? "takes " : "take ") +
                     std::to_string((copies.bytes + mib - 1) / mib) +
                     " MiB. The cluster has the messages; to delete what is kept: rm -r";
  for (const fs::path& folder : copies.folders) text += " " + settings::shell_word(folder.string());
  return text;
}

}  // namespace bellwether::node
