// node/rivals_file.hpp: keeps the rivals of joining/recovered_elsewhere.hpp across restarts (consensus.md F7).
// Threads: the I/O thread, which does not wait for the write.
#pragma once

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "node/links/member_file.hpp"
#include "storage/directory/verdict_files.hpp"

namespace bellwether::node {

class RivalsFile {
 public:
  RivalsFile(const std::filesystem::path& directory, std::string cluster)
      : file_(directory / storage::verdict_files::rivals, std::move(cluster),
              "this node cannot record that a restored or recovered cluster runs beside its own, and may "
              "stop for it after a restart") {
    for (const auto& [position, rival] : file_.words()) rivals_.push_back(rival);
  }

  const std::vector<std::string>& all() const { return rivals_; }

  // A rival is no member, so the numbers in the file only keep the order.
  void write(const std::vector<std::string>& rivals) {
    if (rivals == rivals_) return;
    rivals_ = rivals;
    MemberFile::Words lines;
    for (const std::string& rival : rivals) lines.emplace(NodeId{lines.size() + 1}, rival);
    file_.write(std::move(lines));
  }

 private:
  MemberFile file_;
  std::vector<std::string> rivals_;
};

}  // namespace bellwether::node
