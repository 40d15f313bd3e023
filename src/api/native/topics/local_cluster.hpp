// api/native/topics/local_cluster.hpp: runs a redrive inside a member. The redrive blocks, and parses listings, so it gets a thread
// of its own. It hands each call to the request's coroutine, which makes the call with the client's permissions (QU22).
// Threads: the I/O thread, except for the functions of redrive::Cluster, which the redrive's thread calls.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"
#include "records/builder.hpp"
#include "redrive/cluster.hpp"

namespace bellwether::http {

class LocalCluster final : public redrive::Cluster {
 public:
  // The calls get the grant and the client of `request`.
  LocalCluster(const Request& request, Exchange& exchange, asio::any_io_executor executor);
  // Makes all further calls fail, and waits for the thread, which then ends at once.
  ~LocalCluster() override;
  LocalCluster(const LocalCluster&) = delete;
  LocalCluster& operator=(const LocalCluster&) = delete;

  // Runs `work` on the thread, and serves its calls. Returns false if the connection has ended first. Whatever `work`
  // refers to must outlive this object.
  asio::awaitable<bool> run(std::function<void()> work);
  // Returns the status and the code of the call that has failed with this text, or 400 if the redrive itself has.
  Refusal cause_of(const std::string& error) const;

  Result<std::string> call(const redrive::Call& call) override;
  Result<LogMessages> read(const std::string& topic, std::uint32_t partition, Offset offset,
                           std::uint64_t limit) override;
  Result<void> append(const redrive::Target& target, std::uint32_t partition,
                      const records::Message& message) override;
  Result<void> flush() override;

 private:
  using Task = std::function<asio::awaitable<void>()>;

  // Blocks until the I/O thread has run the task. Returns false if it never will.
  bool await(Task task);
  void wake_request();
  std::unexpected<Error> fail(int status, const ErrorAnswer& error);
  Result<void> append_batch(const std::string& topic, std::uint32_t partition, records::BatchBuilder batch);

  asio::awaitable<void> serve_call(const redrive::Call* call, Response* response);
  asio::awaitable<void> serve_read(const ReadRequest* request, Packet* packet);
  asio::awaitable<void> serve_append(const AppendRequest* request, Packet* packet);

  const Request& request_;
  // A wake-up holds this pointer weakly, because it may arrive after the request has ended.
  const std::shared_ptr<Exchange*> exchange_;
  const asio::any_io_executor executor_;

  // Only the redrive's thread uses these four while it runs.
  std::map<std::pair<std::string, std::uint32_t>, records::BatchBuilder> batches_;
  std::size_t batched_bytes_ = 0;
  // The error is final, because the redrive would otherwise commit past the jobs that were not stored.
  std::optional<Error> append_error_;
  // The keys are the texts of the errors.
  std::map<std::string, Refusal> failures_;

  std::mutex mutex_;
  std::condition_variable served_;
  // The task is set for as long as the thread waits for it.
  Task task_;
  bool has_finished_ = false;
  bool is_closed_ = false;
  std::thread thread_;
};

}  // namespace bellwether::http
