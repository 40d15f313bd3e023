// transport/bulk_senders.hpp: lists the sockets that have recently sent much at once, so that a node can divide its
// uplink among them (node/links/uplink.hpp). Streams list themselves only where somebody has created this service.
// Threads: the I/O thread. There is at most one for each io_context.
#pragma once

#include <asio/execution_context.hpp>
#include <asio/ip/tcp.hpp>
#include <cstddef>
#include <memory>
#include <vector>

namespace bellwether::transport {

// The stream owns this record, so the socket outlives it.
struct BulkSender {
  asio::ip::tcp::socket* socket = nullptr;
  bool is_member_link = false;
  // The stream lists itself at its next large write unless this is set.
  bool is_listed = false;
};

class BulkSenders : public asio::execution_context::service {
 public:
  // A write of a client's socket is large from this size on. Every write of a member link counts.
  static constexpr std::size_t write_bytes_min = std::size_t{16} * 1024;
  // Looking at so many sockets takes a few milliseconds. Member links are listed beyond this number.
  static constexpr std::size_t clients_max = 1'024;

  using key_type = BulkSenders;
  static inline asio::execution_context::id id;
  explicit BulkSenders(asio::execution_context& context) : service(context) {}

  std::vector<std::weak_ptr<BulkSender>> newly_listed;

 private:
  void shutdown() override {}
};

}  // namespace bellwether::transport
