// producer/files/group_reader.hpp: makes groups out of the lines of a file, and makes the very same group again.
// Units:   a line with its origin has at most client::message_bytes_max bytes. A longer one is left out whole.
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "client/group_builder.hpp"
#include "producer/files/content.hpp"
#include "producer/files/file_system.hpp"
#include "producer/files/state.hpp"

namespace bellwether::producer::files {

// What lies between two places of a file.
struct Piece {
  std::uint64_t from = 0;
  std::uint32_t lines = 0;  // none: nothing to send, but the file goes on at another place
  Bytes messages;
  std::uint64_t sum = 0;
  Content content;                // behind the piece
  bool is_inside_line = false;    // behind the piece the rest of a line follows that is left out
  bool begins_long_line = false;  // which is too long for a message, and begins at `from`
};

class GroupReader {
 public:
  struct Limits {
    std::size_t group_bytes;  // read at once, unless a line is longer
    std::size_t line_bytes;   // at most client::message_bytes_max
  };
  explicit GroupReader(Limits limits) : limits_(limits) {}

  struct Request {
    Content content;  // where to go on
    bool is_inside_line = false;
    // Nothing after this offset is read. The caller leaves out trailing zeros, which may still be overwritten.
    std::uint64_t size = 0;
    std::uint64_t lines_max = UINT32_MAX;
    bool takes_last_line = false;  // also if it has no newline
    std::string origin;            // precedes each line
    // Each message will get a key of this size, for which the batch must leave space.
    std::size_t key_bytes = 0;
  };
  // Returns nullopt if no whole line is there.
  // Errors: illegal_byte_sequence, the file does not hold any more what was read before; not_supported, it holds no lines
  // that can be shipped; others, it cannot be read.
  Result<std::optional<Piece>> next(const OpenFile& file, const Request& request);

  // Returns the messages of a group that was made before, and nullopt if its bytes are not there any more.
  Result<std::optional<Bytes>> again(const OpenFile& file, const GroupRecord& group);

  // Returns how long a line may be that has to fit into a message with this origin and key.
  std::size_t line_bytes_max(std::string_view origin, std::size_t key_bytes) const;

 private:
  void add_line(std::string_view origin, std::string_view line, std::uint64_t group_from);
  Piece cut(const Request& request, const Bytes& bytes, std::size_t known, bool is_whole);

  Limits limits_;
  client::GroupBuilder builder_;
  std::string message_;
};

}  // namespace bellwether::producer::files
