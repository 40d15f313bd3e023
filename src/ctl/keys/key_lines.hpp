// ctl/keys/key_lines.hpp: reads the keys that `export`, `consul kv export` or `etcdctl get -w json` has printed, also after
// a person or jq has edited them.
// Errors:  name the line or entry and what is wrong in it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace bellwether::ctl {

// Only etcd's API stores a larger value, and it knows no flags.
constexpr std::size_t consul_value_bytes_max = std::size_t{512} * 1024;
constexpr std::size_t etcd_request_bytes_max = std::size_t{1536} * 1024;

struct KeyLine {
  std::string key;
  std::string value;
  std::uint64_t flags = 0;
  // This is "line 3", or "entry 3" within a JSON list.
  std::string place = {};
};

struct KeyFile {
  std::vector<KeyLine> keys;
  std::vector<std::string> warnings;
  // This is the highest revision of etcd's that the text names, or 0.
  std::uint64_t revision = 0;
};

// `format` is bellwether, consul or etcd. If it is empty, the format is recognized, and an ambiguous text is refused.
Result<KeyFile> read_key_file(std::string_view text, std::string_view format);

}  // namespace bellwether::ctl
