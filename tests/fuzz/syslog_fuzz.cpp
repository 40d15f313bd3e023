// A stream of syslog, whole and in pieces of the fuzzer's choice: the same records, and never more held than a record may be long.
#include "api/syslog/framer.hpp"
#include "api/syslog/limits.hpp"
#include "base/assert.hpp"
#include "input.hpp"

namespace {

using namespace bellwether;

syslog::Records read(std::string_view stream, std::size_t piece) {
  syslog::Framer framer;
  syslog::Records records;
  for (std::size_t at = 0; at < stream.size(); at += piece) {
    framer.feed(stream.substr(at, piece), records);
    BELLWETHER_ASSERT(framer.held_bytes() <= syslog::limits::record_bytes_max);
  }
  framer.finish(records);
  BELLWETHER_ASSERT(!framer.is_within_record());
  return records;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input input(data, size);
  const std::size_t piece = 1 + input.byte();
  const std::string stream = input.text(size);
  const syslog::Records whole = read(stream, stream.size() + 1);
  const syslog::Records pieces = read(stream, piece);
  BELLWETHER_ASSERT(whole.count() == pieces.count());
  BELLWETHER_ASSERT(whole.bytes() == pieces.bytes());
  return 0;
}
