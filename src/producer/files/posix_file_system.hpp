// producer/files/posix_file_system.hpp: the file system of the machine.
// Threads: one.
#pragma once

#include "producer/files/file_system.hpp"

namespace bellwether::producer::files {

class PosixFileSystem : public FileSystem {
 public:
  std::vector<std::string> matches(const std::string& pattern) override;
  std::string resolved(const std::string& path) override;
  std::vector<std::string> names_in(const std::string& folder) override;
  std::vector<std::string> folders_in(const std::string& folder) override;
  std::int64_t now_ns() override;
  Result<FileInfo> info(const std::string& path) override;
  Result<std::unique_ptr<OpenFile>> open(const std::string& path) override;
  Result<void> sync_folder(const std::string& folder) override;
};

}  // namespace bellwether::producer::files
