// producer/files/file_syncer.hpp: makes the shipped files durable before the state describes them. Loggers and
// rotations rarely sync. After a power cut, a file that is shorter than the state says, or that is back under a
// forgotten name, would count as new and be shipped again.
// Cost:    one sync for each file that was read past its synced size, and one for each folder with changed names.
// Errors:  a failed sync does not stop the shipping. Each cause is reported once.
// Threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "producer/files/catalogue.hpp"

namespace bellwether::producer::files {

class FileSyncer {
 public:
  // The files that the catalogue has now come from a saved state, and count as synced.
  FileSyncer(FileSystem& files, Catalogue& catalogue, Catalogue::Say say);

  // Syncs what has changed in these logs since the previous call.
  void sync(const std::set<std::string>& logs);

 private:
  struct Synced {
    FileId id;
    std::string path;
    std::string target;
    std::uint64_t bytes = 0;
  };

  void find_unsynced(const std::string& log, std::vector<const Followed*>& unsynced,
                     std::set<std::string>& folders);
  void sync_file(const Followed& each);
  void report(const std::string& path, const Result<void>& synced);

  FileSystem& files_;
  Catalogue& catalogue_;
  Catalogue::Say say_;
  // The keys are the paths of the logs, and then the keys of their records.
  std::map<std::string, std::map<std::uint32_t, Synced>> synced_;
  std::set<std::string> reported_;
};

}  // namespace bellwether::producer::files
