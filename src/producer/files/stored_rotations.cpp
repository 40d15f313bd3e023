#include "producer/files/stored_rotations.hpp"

#include <algorithm>
#include <cctype>
#include <utility>

#include "producer/files/data_end.hpp"
#include "producer/files/rotated_names.hpp"

namespace bellwether::producer::files {
namespace {

constexpr std::string_view gzip_ending = ".gz";

bool is_gzip(std::string_view name) { return name.ends_with(gzip_ending); }

}  // namespace

std::vector<std::string> StoredNames::of_log(const std::string& log) {
  const std::string name = name_of(log);
  const std::string stem = name.substr(0, std::max<std::size_t>(name.rfind('.'), 1));
  const Names& names = names_near(folder_of(log));
  std::vector<std::string> paths;
  for (const char* separator : {"-", ".", "_"}) {
    const std::string front = stem + separator;
    for (auto each = names.lower_bound(front); each != names.end() && each->first.starts_with(front); ++each)
      paths.push_back(in_folder(each->second, each->first));
  }
  for (auto [each, end] = names.equal_range(stem); each != end; ++each)
    paths.push_back(in_folder(each->second, stem));
  std::ranges::sort(paths);
  return paths;
}

const StoredNames::Names& StoredNames::names_near(const std::string& folder) {
  const auto [entry, is_new] = folders_.try_emplace(folder);
  Names& names = entry->second;
  if (!is_new) return names;
  for (std::string& name : files_.names_in(folder)) {
    if (is_gzip(name)) names.emplace(std::move(name), folder);
  }
  for (const std::string& child : files_.folders_in(folder)) {
    const std::string below = in_folder(folder, child);
    for (std::string& name : files_.names_in(below)) {
      if (is_gzip(name) || !is_compressed(name)) names.emplace(std::move(name), below);
    }
  }
  return names;
}

std::string StoredFile::plain_path() const {
  return is_gzip(path_) ? path_.substr(0, path_.size() - gzip_ending.size()) : path_;
}

Result<std::unique_ptr<OpenFile>> StoredFile::open_raw() const {
  Result<std::unique_ptr<OpenFile>> file = files_->open(path_);
  if (!file) return file;
  const Result<FileInfo> found = (*file)->info();
  if (!found) return std::unexpected(found.error());
  if (found->id != info_.id || found->born_ns != info_.born_ns)
    return failure(std::errc::no_such_file_or_directory, "it was renamed");
  return file;
}

Result<void> StoredFile::read_beginning() {
  if (beginning_) return {};
  const auto file = open_raw();
  if (!file) return std::unexpected(file.error());
  if (!is_gzip(path_))
    return beginning_of(**file, info_.size).transform([&](std::string text) {
      beginning_ = std::move(text);
    });
  return beginning_of_gzip(**file).transform([&](GzipBeginning found) {
    beginning_ = std::move(found.text);
    // A copy of an archive has a new time in its inode, but not in its header.
    constexpr std::int64_t ns_per_s = 1'000'000'000;
    if (found.modified_s != 0)
      modified_ns_ = std::min(modified_ns_, (found.modified_s + std::int64_t{1}) * ns_per_s - 1);
  });
}

Result<void> StoredFile::read_end() {
  if (whole_) return {};
  const auto file = open_raw();
  if (!file) return std::unexpected(file.error());
  if (is_gzip(path_)) {
    return scan_gzip(**file, info_).transform([&](std::shared_ptr<const GzipContent> content) {
      whole_ = {content->size, fingerprint_of(content->beginning), fingerprint_of(content->end)};
      gzip_ = std::move(content);
    });
  }
  return end_of_data(**file, 0, info_.size)
      .and_then([&](std::uint64_t end) { return content_up_to(**file, end); })
      .transform([&](const Content& content) { whole_ = content; });
}

Result<std::unique_ptr<OpenFile>> StoredFile::open() const {
  return open_raw().transform([&](std::unique_ptr<OpenFile> file) {
    return gzip_ ? gzip_files_->open(std::move(file), gzip_) : std::move(file);
  });
}

Result<bool> StoredFile::begins_with(const Content& content) const {
  if (content.place > whole_->place || !has_head(*beginning_, content.head)) return false;
  if (content.tail.bytes == 0 || (content.place == whole_->place && content.tail == whole_->tail))
    return true;
  return open().and_then([&](std::unique_ptr<OpenFile> file) { return has_tail(*file, content); });
}

}  // namespace bellwether::producer::files
