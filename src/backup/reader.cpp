#include "backup/reader.hpp"

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "backup/entry_file.hpp"
#include "storage/checkpoint_file.hpp"
#include "storage/file_handle.hpp"

namespace bellwether::backup {
Result<Reader> Reader::open(const std::filesystem::path& path) {
  Reader reader(path);
  const auto text = storage::read_whole_file(path / contents_name);
  if (!text && text.error().code == std::errc::no_such_file_or_directory) {
    return failure(text.error().code, path.string() +
                                          " is no backup, or its first run has not come far enough: " +
                                          "it has no " + contents_name);
  }
  if (!text) return tl::unexpected(text.error());
  auto contents = decode_contents(*text);
  if (!contents)
    return failure(contents.error().code, (path / contents_name).string() + ": " + contents.error().what);
  reader.contents_ = *std::move(contents);
  return reader;
}

Result<replication::SnapshotPtr> Reader::base() {
  if (contents_.base == 0) return replication::SnapshotPtr();
  return storage::read_snapshot(*folder_, no_log, contents_.base);
}

Result<void> Reader::for_each_entry(const Visit& visit) {
  const auto files = list_entry_files(*folder_);
  if (!files) return tl::unexpected(files.error());
  Index index = contents_.base;
  std::uint64_t chain = 0;
  Ballot ballot;
  while (index < contents_.last) {
    const Index first = index + 1;
    if (!std::ranges::binary_search(*files, first)) {
      return failure(std::errc::bad_message,
                     folder_->name() + " is not whole: " + entry_file_name(first) + " is missing");
    }
    const bool is_newest = first == contents_.newest_file;
    auto file = is_newest ? EntryFileReader::open(*folder_, first, contents_.newest_end)
                          : EntryFileReader::open(*folder_, first);
    if (!file) return tl::unexpected(std::move(file.error()));
    while (!file->is_at_end()) {
      const auto entry = file->next();
      if (!entry) return tl::unexpected(entry.error());
      index += 1;
      chain = add_to_chain(chain, (*entry)->sum);
      ballot = (*entry)->ballot;
      const auto wants_more = visit(index, *entry);
      if (!wants_more) return tl::unexpected(wants_more.error());
      if (!*wants_more) return {};
    }
  }
  const bool is_as_written = index == contents_.last &&
                             (contents_.last == contents_.base || ballot == contents_.last_ballot) &&
                             chain == contents_.chain;
  if (is_as_written) return {};
  return failure(std::errc::bad_message, folder_->name() +
                                             " is damaged: its files are whole, but they are not " +
                                             "the ones that " + contents_name + " speaks of");
}

std::uint64_t stored_bytes(const std::filesystem::path& path, const Contents& contents) {
  if (contents.base == 0) return contents.bytes;
  std::error_code error;
  const std::uint64_t base_bytes =
      std::filesystem::file_size(path / storage::checkpoint_name(contents.base), error);
  return contents.bytes + (error ? 0 : base_bytes);
}

Result<state::State> state_of(const replication::SnapshotPtr& base) {
  if (!base) return state::State();
  return replication::decoded_state_of(*base);
}

Result<state::State> check(Reader& reader, const Progress& progress) {
  const auto base = reader.base();
  if (!base) return tl::unexpected(base.error());
  auto state = state_of(*base);
  if (!state) return state;
  std::uint64_t bytes = 0;
  auto read = reader.for_each_entry([&](Index index, const EntryPtr& entry) -> Result<bool> {
    state->apply(index, *entry);
    bytes += entry->encoded_bytes;
    if (progress) progress(static_cast<double>(bytes) / static_cast<double>(reader.contents().bytes));
    return true;
  });
  if (!read) return tl::unexpected(std::move(read.error()));
  const Contents& contents = reader.contents();
  if (state->next_offset() == contents.next_offset && state->cluster() == contents.cluster) return state;
  return failure(std::errc::bad_message, std::string(contents_name) + " does not fit the entries beside it");
}

}  // namespace bellwether::backup
