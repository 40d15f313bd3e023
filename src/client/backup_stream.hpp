// client/backup_stream.hpp: fetches from one member what a backup of the cluster lacks.
// Errors:  `code` says whether somebody else may help: operation_not_permitted: nobody can; result_out_of_range: the member has
//          dropped what comes next; anything else may go better later.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "client/member_connection.hpp"
#include "protocol/backup_order.hpp"
#include "protocol/packets.hpp"

namespace bellwether::client {

class BackupStream {
 public:
  struct Events {
    // Each may end the stream by an error, which run() returns.
    std::function<Result<void>(const StatusAnswer& member)> on_member;
    // Returns the last entry that the chunk stands for.
    std::function<Result<Index>(const Bytes& chunk, Index upto)> on_archived;
    std::function<Result<void>(const SnapshotName& name, const Bytes& state)> on_base;
    std::function<Result<void>(const EntryRange& entries, Index upto)> on_entries;
  };

  // `request` names what the backup has already.
  BackupStream(const BackupRequest& request, Events events);

  // Returns when the backup has everything that was acknowledged before this call. `silence`: how long the member may say nothing.
  asio::awaitable<Result<void>> run(std::string address, std::chrono::milliseconds silence);

 private:
  enum class Step { more, finished };

  Result<Step> on_packet(const std::string& address, const Packet& packet);
  Result<Step> on_message(const std::string& address, const Message& message);
  Result<Step> on_chunk(const std::string& address, const SnapshotChunk& chunk);

  BackupOrder order_;
  Index upto_ = 0;
  Events events_;
  BackupRequest request_;
  // This much of a snapshot has arrived.
  std::string state_;
};

}  // namespace bellwether::client
