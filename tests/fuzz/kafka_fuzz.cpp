// What a client of Kafka sends. As a stream, the bytes give the same frames in whatever pieces they come. As the body of a request they
// are read for every call in every version, so one input tries all descriptions. A request that was understood is understood without
// the bytes behind its last field, too, and not without its own last byte.
#include <asio/io_context.hpp>
#include <cstring>
#include <string>
#include <vector>

#include "../unit/service/fake_node.hpp"
#include "api/kafka/api_table.hpp"
#include "api/kafka/frames.hpp"
#include "api/kafka/server.hpp"
#include "base/assert.hpp"
#include "input.hpp"

namespace bellwether::kafka {
namespace {

std::vector<std::string> frames_in(std::string_view stream, std::size_t chunk_bytes_max) {
  Frames frames(limits::request_bytes_max);
  std::vector<std::string> found;
  while (!stream.empty() && !frames.refused_length()) {
    const auto space = frames.space();
    const std::size_t size = std::min({chunk_bytes_max, stream.size(), space.size()});
    std::memcpy(space.data(), stream.data(), size);
    stream.remove_prefix(size);
    frames.on_read(size);
    while (!frames.complete().empty()) found.emplace_back(frames.take().text());
  }
  return found;
}

// Returns how many bytes the request has, or nullopt if it is refused.
std::optional<std::size_t> read_request(const ApiTable::Entry& entry, Version version, const Bytes& body) {
  Wire io = Wire::reading(body, version);
  entry.decode(io);
  if (!io.error().empty()) return std::nullopt;
  return body.size() - io.rest().size();
}

void read_in_every_version(const ApiTable::Entry& entry, const Bytes& body) {
  for (std::int16_t number = entry.api.min_version; number <= entry.api.max_version; ++number) {
    const Version version{number, number >= entry.api.flexible_from};
    const auto size = read_request(entry, version, body);
    if (!size || *size == 0) continue;
    BELLWETHER_ASSERT(read_request(entry, version, body.slice(0, *size)) == size);
    BELLWETHER_ASSERT(!read_request(entry, version, body.slice(0, *size - 1)));
  }
}

}  // namespace
}  // namespace bellwether::kafka

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace bellwether;
  static asio::io_context io;
  static service::FakeNode node;
  static const kafka::Server server(node, io.get_executor(), {});
  fuzz::Input input(data, size);
  const std::size_t chunk_bytes_max = std::size_t{1} << (input.byte() % 12);
  const Bytes bytes = fuzz::copy_of(input.piece(size));
  BELLWETHER_ASSERT(kafka::frames_in(bytes.text(), chunk_bytes_max) == kafka::frames_in(bytes.text(), size));
  for (const auto& [key, entry] : server.apis().all()) kafka::read_in_every_version(entry, bytes);
  return 0;
}
