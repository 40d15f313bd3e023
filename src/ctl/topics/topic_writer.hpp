// ctl/topics/topic_writer.hpp: appends messages with their keys, headers and timestamps to the partitions of a topic. One
// idempotent producer sends them, so each is stored once and in its partition's order, whoever leads.
// Bounds:  one open batch of 256 KiB for each partition, and the appender's window.
// Errors:  the first one is final, and says how many messages are stored.
// Threads: one. Batches move only during calls, so call flush() before a long pause.
#pragma once

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <memory>
#include <string>
#include <vector>

#include "client/appender.hpp"
#include "ctl/options.hpp"
#include "records/builder.hpp"

namespace bellwether::ctl {

class TopicWriter {
 public:
  TopicWriter(const Options& options, const std::string& topic, std::size_t partitions);
  ~TopicWriter() { appender_->stop(); }
  TopicWriter(const TopicWriter&) = delete;
  TopicWriter& operator=(const TopicWriter&) = delete;

  // Fails if no request can carry the message.
  static Result<void> check_size(const records::Message& message);

  Result<void> add(std::uint32_t partition, const records::Message& message,
                   records::Compression compression = records::Compression::none);
  // Waits until all messages are acknowledged.
  Result<void> flush();

  std::uint64_t stored() const { return appender_->appended() - appender_->unacknowledged(); }
  // Returns the offset after the partition's last acknowledged message.
  Offset end_of(std::uint32_t partition) const { return partitions_[partition].end; }
  // Returns the members that the writer has heard of, the most promising first.
  const std::vector<std::string>& members() const { return appender_->members().candidates(); }

 private:
  struct Partition {
    records::BatchBuilder batch{0};
    records::Compression compression = records::Compression::none;
    Offset end = 0;
  };

  void send_batch(std::uint32_t partition);
  void send(std::uint32_t partition, client::PendingGroup group);

  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_{io_.get_executor()};
  std::shared_ptr<client::Appender> appender_;
  std::vector<Partition> partitions_;
  std::uint64_t added_ = 0;
  Result<void> outcome_;
};

// Gives a copied topic its configs, or warns. They come after the messages, because LogAppendTime would replace the
// timestamps of those.
void set_configs_of_copy(const Options& options, const std::string& topic, std::string configs);

}  // namespace bellwether::ctl
