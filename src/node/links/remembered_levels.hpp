// node/links/remembered_levels.hpp: the file `levels` of the data directory, with the level that each other member supports.
// A majority that restarts relies on it for the members that stay down (docs/internals/levels.md).
// Threads: the I/O thread.
#pragma once

#include <charconv>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "node/links/member_file.hpp"
#include "protocol/packets.hpp"

namespace bellwether::node {

class RememberedLevels {
 public:
  RememberedLevels(const std::filesystem::path& directory, std::string cluster)
      : file_(directory / "levels", std::move(cluster),
              "the members' releases could not be noted, so after a restart the first use of a feature may "
              "need all members") {}

  std::vector<MemberLevel> all() const {
    std::vector<MemberLevel> levels;
    for (const auto& [id, word] : file_.words()) {
      MemberLevel member{id};
      const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), member.level);
      if (error == std::errc() && end == word.data() + word.size()) levels.push_back(member);
    }
    return levels;
  }

  void note(const std::vector<MemberLevel>& levels) {
    MemberFile::Words words;
    for (const auto& [id, level] : levels) words[id] = std::to_string(level);
    file_.write(std::move(words));
  }

 private:
  MemberFile file_;
};

}  // namespace bellwether::node
