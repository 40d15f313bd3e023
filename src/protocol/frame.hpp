// protocol/frame.hpp: cuts the stream of one connection into packets. Knows no socket: the connection reads
// into space() and says how much arrived; next() hands out what is complete. A body is read straight into the
// buffer that its slices share for the rest of their lives: nothing is copied but the part of a packet that a
// buffer's end cut. A stranger's large body takes memory as it arrives, whatever size was announced.
// Errors:  a line that is no JSON object or too long, or a body over the limit; the stream cannot be followed
//          after that: next() says the same again, so close the connection.
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "base/bytes.hpp"
#include "protocol/codec.hpp"

namespace bellwether {

struct Frame {
  Bytes line;         // without its line break
  HeaderLine header;  // what is in it: decode(header, body)
  Bytes body;
};

// A header line has so many JSON values that parsing it would hold up an I/O thread (docs/internals/calm.md, CA1).
struct CostlyLine {
  Bytes line;
  std::size_t body_bytes_max = 0;

  std::expected<HeaderLine, PacketError> parse() const {
    return read_header_line(line.text(), body_bytes_max);
  }
};

bool is_costly_line(std::string_view line);

class FrameReader {
 public:
  // A body of more than `body_bytes_trusted` is a stranger's large one.
  explicit FrameReader(std::size_t body_bytes_max, std::size_t body_bytes_trusted = SIZE_MAX);

  void trust(std::size_t body_bytes_max);  // a link that has said a fitting hello may send more

  std::span<std::byte> space();    // never empty; valid until the next call of any member
  void grew(std::size_t bytes);    // that many of space() are filled now
  bool is_empty() const;           // nothing of a further packet has arrived
  std::size_t held_bytes() const;  // of memory for it, what stands behind it in the same chunk included
  std::string id() const;          // that it asks its answer to repeat, as far as is known

  // Returns the length of the body that is being received if that is a large append's, and otherwise 0.
  std::size_t large_append_bytes() const;

  // The next whole packet; nothing while it is incomplete; or the error to answer before closing. Blank lines
  // between packets are skipped. Call it until it has nothing before asking for space() again.
  using Next = std::variant<std::monostate, Frame, PacketError, CostlyLine>;
  enum class CostlyLines { parse, hand_out };
  Next next(CostlyLines costly = CostlyLines::parse);
  // Takes the parsed form of the line that next() has just handed out. No other call may come between the two.
  void open_frame(std::size_t line_bytes, HeaderLine header);

 private:
  struct Buffer {  // [0, filled) has arrived; what is sliced off it is never written again
    std::shared_ptr<std::byte[]> bytes;
    std::size_t capacity = 0;
    std::size_t filled = 0;
    bool is_lazy = false;  // takes memory for what is filled only
  };
  static Buffer new_buffer(std::size_t capacity, std::span<const std::byte> front);

  void make_room();
  void skip_blank_lines();
  Next find_line(CostlyLines costly);
  void receive_body_apart();
  bool body_is_complete() const;
  Frame take_frame();
  std::span<const std::byte> unread() const;  // of the chunk

  std::size_t body_bytes_max_;
  std::size_t body_bytes_trusted_;
  Buffer chunk_;
  std::size_t begin_ = 0;       // in the chunk: of the line, or, once that is complete, of the body
  std::size_t scanned_ = 0;     // from begin_: no line break up to here
  std::optional<Frame> frame_;  // has its line and waits for its body
  std::optional<Buffer> body_;  // a body too large for the rest of the chunk
};

}  // namespace bellwether
