// producer/files/file_system.hpp: what the shipping of files asks of a file system. posix_file_system.hpp is the real one;
// the tests have one in memory, in which they rotate, truncate and remove files at any moment.
// Threads: one.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/result.hpp"

namespace bellwether::producer::files {

// A file keeps it when it is renamed. After the file is removed, another one may get the same.
struct FileId {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  friend auto operator<=>(const FileId&, const FileId&) = default;
};

struct FileInfo {
  FileId id;
  std::string not_a_file;  // "a directory", "a FIFO": nothing that can be shipped; empty: a regular file
  std::uint64_t size = 0;
  std::int64_t modified_ns = 0;
  // The birth time tells apart two files with the same inode number. It is 0 if the file system has none.
  std::uint64_t born_ns = 0;
  friend bool operator==(const FileInfo&, const FileInfo&) = default;
};

inline bool is_missing(const Error& error) { return error.code == std::errc::no_such_file_or_directory; }

// Stays readable when the file is renamed or removed.
class OpenFile {
 public:
  virtual ~OpenFile() = default;
  virtual Result<FileInfo> info() const = 0;
  // Returns true if the file has no name left in any folder.
  virtual bool is_deleted() const = 0;
  // Returns how many bytes it has read; fewer than asked for only at the end of the file.
  virtual Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) const = 0;
  // Returns true if the file system knows that the range is a hole, which reads as zeros.
  virtual bool is_hole(std::uint64_t from, std::uint64_t to) const = 0;
  // Starts to write the file's cached data to the disk, and does not wait.
  virtual void start_sync() const = 0;
  // Makes the file durable, whoever has written it. Succeeds if the file system does not support syncs.
  virtual Result<void> sync() const = 0;
};

class FileSystem {
 public:
  virtual ~FileSystem() = default;
  // The paths that match, in order. A pattern without wildcards matches whether the file is there or not.
  virtual std::vector<std::string> matches(const std::string& pattern) = 0;
  virtual std::string resolved(
      const std::string& path) = 0;  // without symbolic links; the path itself if it is not there
  virtual std::vector<std::string> names_in(const std::string& folder) = 0;
  // Returns the names of the folders in a folder, and of the links to folders.
  virtual std::vector<std::string> folders_in(const std::string& folder) = 0;
  // Errors: it is not there (no_such_file_or_directory), or may not be looked at.
  virtual Result<FileInfo> info(const std::string& path) = 0;
  virtual Result<std::unique_ptr<OpenFile>> open(const std::string& path) = 0;
  // Returns the modification time that a file would get now.
  virtual std::int64_t now_ns() = 0;
  // Makes the names in the folder durable. Succeeds if the folder is gone, may not be read, or does not support syncs.
  virtual Result<void> sync_folder(const std::string& folder) = 0;
};

}  // namespace bellwether::producer::files
