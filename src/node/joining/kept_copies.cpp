#include "node/joining/kept_copies.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <system_error>

#include "base/join.hpp"
#include "base/printable.hpp"
#include "settings/shell_word.hpp"
#include "state/live_table.hpp"
#include "storage/archive/archive.hpp"
#include "storage/archive/chunk.hpp"
#include "storage/directory/identity_file.hpp"
#include "storage/files/file_handle.hpp"
#include "storage/files/posix_folder.hpp"
#include "storage/segment_list.hpp"

namespace bellwether::node {
namespace {

namespace fs = std::filesystem;

// Returns the identity in the folder if that member has left or was removed. Any other copy comes from a rejoin, and may have
// messages that the cluster lacks, so it is neither deleted nor offered for deletion.
std::optional<storage::Identity> leaver_in(const fs::path& folder) {
  const auto text = storage::read_whole_file(folder / "identity.json");
  const auto identity = text ? storage::decode_identity(*text) : std::unexpected(text.error());
  using enum storage::Membership;
  if (!identity || (identity->membership != left && identity->membership != removed)) return std::nullopt;
  return *identity;
}

// The node appends an id to the prefix, and perhaps a small number after a dot or a dash. An operator may have made a copy of
// such a folder, such as DIR.left-3.bak or DIR.left-3.20270105, or have replaced it with a link.
bool is_made_by_the_node(const fs::directory_entry& entry, const std::string& prefix) {
  constexpr std::string_view digits = "0123456789";
  constexpr std::size_t suffix_bytes_max = 4;
  const std::string name = entry.path().filename().string();
  if (!name.starts_with(prefix)) return false;
  const std::size_t suffix = std::min(name.find_first_not_of(digits, prefix.size()), name.size());
  std::error_code error;
  return name.size() - suffix <= suffix_bytes_max &&
         name.find_first_not_of(digits, suffix + 1) == std::string::npos && !entry.is_symlink(error);
}

void add_folders(const fs::path& parent, const std::string& prefix, KeptCopies& copies) {
  std::error_code error;
  for (fs::directory_iterator entry(parent, error), end; !error && entry != end; entry.increment(error)) {
    if (!is_made_by_the_node(*entry, prefix) || !leaver_in(entry->path())) continue;
    copies.folders.push_back(entry->path());
    copies.bytes += bytes_on_disk(entry->path());
  }
}

// Returns the copy's cut. A copy without a readable archive counts as having dropped nothing.
state::NextOffsets dropped_in(const fs::path& folder) {
  storage::PosixFolder files(folder / "log", storage::PosixFolder::Access::read_only);
  const auto segments = storage::list_segments(files);
  if (!segments || segments->empty()) return {};
  const auto archive = storage::Archive::open(files, segments->front().header.log);
  const storage::ManifestPtr manifest = archive ? (*archive)->manifest() : nullptr;
  return manifest ? manifest->cut.dropped : state::NextOffsets();
}

Result<void> delete_if_redundant(const fs::path& folder, const std::vector<Lacking>& lacking) {
  const state::NextOffsets dropped = lacking.empty() ? state::NextOffsets() : dropped_in(folder);
  for (const auto& [id, end, topic] : lacking) {
    if (storage::offset_in(dropped, id) >= end) continue;
    return failure(
        std::errc::file_exists,
        "this node's former data may have the only copy of messages of the topic " + printable(topic) +
            " that --retain-age or --retain-bytes has dropped elsewhere. If you do not need them: rm -r " +
            settings::shell_word(folder.string()));
  }
  std::error_code error;
  if (const fs::path target = fs::read_symlink(folder / "log", error); !error) {
    return failure(std::errc::file_exists, "the log in this node's former data is a link to " +
                                               target.string() + ". Delete what is there, and then: rm -r " +
                                               settings::shell_word(folder.string()));
  }
  // The identity goes last, so that the next start finishes an interrupted deletion.
  fs::remove_all(folder / "log", error);
  if (!error) fs::remove_all(folder, error);
  if (error) return failure(std::errc::io_error, "cannot delete " + folder.string() + ": " + error.message());
  return {};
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
  for (const char* kind : {".left-", ".removed-"})
    add_folders(directory.parent_path(), directory.filename().string() + kind, copies);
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
                     " MiB. It may have what this cluster lacks, or has purged. To delete it: rm -r";
  for (const fs::path& folder : copies.folders) text += " " + settings::shell_word(folder.string());
  return text;
}

std::vector<Lacking> lacking_messages(const state::Tables& decided, const state::NextOffsets& dropped) {
  const state::Topics& topics = decided.logs();
  std::vector<Lacking> lacking;
  for (const state::LiveRange& live : state::live_table_of(decided).ranges) {
    const state::Partition& partition = *topics.find(live.partition);
    const Offset end = storage::offset_in(dropped, live.id);
    if (end > live.first && partition.gaps.count(live.first, end) > 0)
      lacking.push_back({live.id, end, topics.find(partition.topic_id)->name});
  }
  return lacking;
}

Disposed delete_redundant_copies(const fs::path& directory, const storage::Identity& member,
                                 const std::vector<Lacking>& lacking) {
  Disposed disposed;
  KeptCopies foreign;
  for (const fs::path& folder : copies_of(directory).folders) {
    const auto leaver = leaver_in(folder);
    if (!leaver || leaver->cluster != member.cluster || leaver->epoch != member.epoch ||
        leaver->id >= member.id) {
      foreign.folders.push_back(folder);
      foreign.bytes += bytes_on_disk(folder);
    } else if (const auto deleted = delete_if_redundant(folder, lacking)) {
      disposed.deleted.push_back(folder);
    } else {
      add_to_list(disposed.problem, deleted.error().what, "; ");
    }
  }
  disposed.foreign = in_words(foreign);
  return disposed;
}

}  // namespace bellwether::node
