// client/etcd_barrier.hpp: makes a KeyLock and etcd's locks and elections of the same name exclude each other
// (docs/internals/store.md, LO6). It uses only Consul's calls, because an agent forwards no others.
// Errors:  those of lock_calls.hpp.
// Threads: the one that runs the io_context, with one coroutine at a time.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <set>
#include <string>

#include "base/result.hpp"
#include "client/lock_calls.hpp"

namespace bellwether::client {

class EtcdBarrier {
 public:
  // Only a caller that has just seen itself hold the lock may replace the barrier of a former holder.
  enum class Others { replace, leave };

  EtcdBarrier(const std::string& name, std::chrono::milliseconds ttl, AskMember ask);

  // These two return false if an etcd client has the name.
  asio::awaitable<Result<bool>> is_name_free();
  // Raises the barrier, or renews it.
  asio::awaitable<Result<bool>> raise(Others others);
  // If this fails, the barrier ends by its TTL.
  asio::awaitable<void> lower();

  // Returns true if the last look has found an etcd client.
  bool has_found_holder() const { return !holder_.empty(); }

 private:
  // Names of keys within the folder.
  using Names = std::set<std::string>;

  asio::awaitable<Result<HttpAnswer>> ask(const char* method, std::string target, std::string body = {});
  asio::awaitable<Result<LockEntry>> read(std::string name);
  asio::awaitable<Result<void>> renew();
  asio::awaitable<Result<void>> create();
  asio::awaitable<Result<LockEntry>> place(Others others);
  asio::awaitable<Result<Names>> contenders();
  asio::awaitable<Result<bool>> is_first(std::uint64_t created);

  const std::string folder_;
  const std::string path_;
  const std::chrono::milliseconds ttl_;
  const AskMember ask_;
  std::string session_;
  // No etcd client is ahead of the barrier that was created at this revision, and none can get there.
  std::uint64_t first_since_ = 0;
  // The name of the etcd client's key within the folder.
  std::string holder_;
};

}  // namespace bellwether::client
