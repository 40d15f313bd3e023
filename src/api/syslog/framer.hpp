// api/syslog/framer.hpp: cuts a stream of syslog over TCP into its records, whatever pieces the stream comes in. Senders mix
// the two framings, so the beginning of each record says which one it has:
//   counted: digits, a blank and `<`, as in `37 <13>Nov 20 ...`: the record is so many bytes long, from the `<` on.
//   a line:  everything else, with a priority or without one. LF ends it, or NUL, which Python's SysLogHandler sends.
// A record is a message as it stands: nobody looks into it. The line break at its end is left out, also where the sender
// has counted it in, and an empty line is no record: so a line break behind a counted record does no harm.
// Source:  RFC 6587 and RFC 5425; what rsyslog, logger, Python and Java's libraries send.
// Errors:  none: any bytes are records.
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "api/syslog/records.hpp"

namespace bellwether::syslog {

class Framer {
 public:
  void feed(std::string_view bytes, Records& out);
  void finish(Records& out);  // Nothing more comes: the record that is not whole is taken as it came.

  bool is_within_record() const { return place_ != Place::between || !partial_.empty(); }
  std::size_t held_bytes() const { return partial_.size(); }  // of a record that is not whole
  std::size_t allocated_bytes() const { return partial_.empty() ? 0 : partial_.capacity(); }
  // Discards the unfinished record, and frees its memory.
  void release();
  // Returns how many records were too long and lost their end since the last call.
  std::uint64_t take_cut();

 private:
  enum class Place { between, in_line, in_counted };

  // Each takes bytes from the front of what it is given, and returns how many.
  std::size_t begin_record(std::string_view bytes);
  std::size_t read_counted(std::string_view bytes, Records& out);
  std::size_t read_line(std::string_view bytes, std::size_t end, Records& out);

  void hold(std::string_view piece);
  void end_record(std::string_view last_piece, Records& out);

  Place place_ = Place::between;
  std::string partial_;           // the beginning of a record or of a count, from earlier reads
  std::size_t counted_left_ = 0;  // bytes of the counted record that are still to come
  bool is_cut_ = false;           // the record is longer than what is held of it
  std::uint64_t cut_ = 0;
};

}  // namespace bellwether::syslog
