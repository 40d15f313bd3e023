// node/links/member_file.hpp: a file of the data directory with one word about each of some members. Its first line has the
// cluster's id, and each further line a member's id and the word.
// Errors:  none. A file that is missing, damaged or of another cluster counts as empty, and a failed write is a warning.
// Threads: the I/O thread. The file is written by a thread of its own, which starts with the first change.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <string>

#include "protocol/ids.hpp"

namespace bellwether::node {

class MemberFile {
 public:
  using Words = std::map<NodeId, std::string>;

  // Reads the file. `warning` says what follows from a failed write.
  MemberFile(std::filesystem::path path, std::string cluster, std::string warning);
  // Waits until the last change is written.
  ~MemberFile();

  const Words& words() const { return words_; }
  // Writes the file if the words have changed, or if the last write has failed.
  void write(Words words);

 private:
  class Writer;

  std::filesystem::path path_;
  std::string cluster_;
  std::string warning_;
  Words words_;
  std::unique_ptr<Writer> writer_;
};

}  // namespace bellwether::node
