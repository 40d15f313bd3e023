// bucket/role_key.hpp: keeps the temporary key of a role for all threads, and says when it is fetched again (OS16). No
// expiry is parsed, so the machine's date does not matter.
// Threads: any. One thread fetches at a time, and the others go on with the last key meanwhile.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>

#include "bucket/role_source.hpp"
#include "bucket/signer.hpp"

namespace bellwether::bucket {

class RoleKey {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Fetch = std::function<Result<AccessKey>()>;

  // AWS offers the next key at least five minutes before the last one expires.
  static constexpr std::chrono::minutes fetched_every{4};
  static constexpr std::chrono::seconds retried_after{10};

  explicit RoleKey(RoleSource source, std::function<Time()> now = std::chrono::steady_clock::now)
      : source_(std::move(source)), now_(std::move(now)) {}

  const RoleSource& source() const { return source_; }
  // Calls `fetch` if that is due. Fails with the last error of `fetch` unless there is a key that has not expired.
  Result<AccessKey> get(const Fetch& fetch, const std::function<bool()>& is_cancelled);
  // Makes each get() without a usable key ask the source. A command has only a few attempts, and pauses between them itself.
  void skip_pauses();
  // The bucket has refused this key as expired.
  void on_expired(const AccessKey& key);
  // Fails if the last fetch has failed, even if an earlier key still works.
  Result<void> last_fetch();

 private:
  const RoleSource source_;
  const std::function<Time()> now_;
  std::mutex mutex_;
  std::condition_variable fetched_;
  std::optional<AccessKey> key_;
  Result<void> last_fetch_;
  Time next_fetch_ = Time::min();
  bool is_fetching_ = false;
  bool skips_pauses_ = false;
};

}  // namespace bellwether::bucket
