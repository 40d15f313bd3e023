// producer/files/stored_rotations.hpp: lists and reads the files in which a rotation may have put a log out of the
// Lister's sight: the gzip files beside the log, and the files in the folders one level below.
// Cost:    each folder is listed once, however many logs it has. A file is read only as far as its user asks.
// Errors:  no_such_file_or_directory also if a file was replaced after it was listed.
// Threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "producer/files/content.hpp"
#include "producer/files/file_system.hpp"
#include "producer/files/gzip_file.hpp"

namespace bellwether::producer::files {

class StoredNames {
 public:
  explicit StoredNames(FileSystem& files) : files_(files) {}

  // Returns the paths whose names begin like the log's name without its extension.
  std::vector<std::string> of_log(const std::string& log);
  void forget() { folders_.clear(); }

 private:
  // Each name leads to a folder that has it.
  using Names = std::multimap<std::string, std::string>;
  const Names& names_near(const std::string& folder);

  FileSystem& files_;
  std::map<std::string, Names> folders_;
};

class StoredFile {
 public:
  StoredFile(FileSystem& files, GzipFiles& gzip_files, std::string path, FileInfo info)
      : files_(&files),
        gzip_files_(&gzip_files),
        path_(std::move(path)),
        info_(std::move(info)),
        modified_ns_(info_.modified_ns) {}

  const std::string& path() const { return path_; }
  // Returns the path without ".gz".
  std::string plain_path() const;
  const FileInfo& info() const { return info_; }
  // Returns the time of the last line, as far as it is known. read_beginning() may find an earlier one.
  std::int64_t modified_ns() const { return modified_ns_; }

  Result<void> read_beginning();
  const std::string& beginning() const { return *beginning_; }
  // Finds the end of the data, for which a gzip file has to be decompressed.
  Result<void> read_end();
  bool has_end() const { return whole_.has_value(); }
  const Content& whole() const { return *whole_; }
  // Returns null unless the file is compressed.
  const std::shared_ptr<const GzipContent>& gzip() const { return gzip_; }

  // These two need read_end() first.
  Result<std::unique_ptr<OpenFile>> open() const;
  Result<bool> begins_with(const Content& content) const;

 private:
  Result<std::unique_ptr<OpenFile>> open_raw() const;

  FileSystem* files_;
  GzipFiles* gzip_files_;
  std::string path_;
  FileInfo info_;
  std::int64_t modified_ns_;
  std::optional<std::string> beginning_;
  std::optional<Content> whole_;
  std::shared_ptr<const GzipContent> gzip_;
};

}  // namespace bellwether::producer::files
