// client/key_lock.hpp: a key of the store, locked by a session of its own. `bellwetherctl lock` and the library's lead both stand on it.
//
// Locking and unlocking a key stores a value with it (docs/internals/store.md, LO1 and LO2). A key that has a value keeps it. One without a value
// shows meanwhile who has locked it, as `web1 31319`. The key's flags tell such a name from a value, also if its holder has died.
// Errors:  of the two kinds below, or those of `AskMember`.
// Threads: the one that runs the io_context, with one coroutine at a time.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <string>

#include "base/result.hpp"
#include "client/boot_clock.hpp"
#include "client/etcd_barrier.hpp"
#include "client/http_call.hpp"
#include "client/lock_calls.hpp"

namespace bellwether::client {

std::string name_of_machine();

// Returns who holds a key. Sessions of a KeyLock have their holder's name, and other programs write it into the key's value.
std::string holder_in_words(const std::string& session_name, const std::string& value);

// Returns true if there was no leader, or too much under way. The same call may succeed soon.
bool is_passing(const Error& error);
// Returns true if the cluster refuses the call for good.
bool is_refused(const Error& error);

class KeyLock {
 public:
  enum class Holder { command_line, library };

  KeyLock(std::string key, std::chrono::milliseconds ttl, Holder holder, AskMember ask);

  // Returns whether the key is held now. Otherwise another session or an etcd client has it, or its lock delay runs.
  asio::awaitable<Result<bool>> try_to_take();
  // Returns who has the key, in words, or an empty text if nobody has.
  asio::awaitable<Result<std::string>> other_holder();

  // Returns false if the session has ended, or an etcd client has got past a deleted barrier.
  asio::awaitable<Result<bool>> renew();
  // Both return whether the key is held. watch() waits until the key changes, or for that long.
  asio::awaitable<Result<bool>> read();
  asio::awaitable<Result<bool>> watch(std::chrono::milliseconds how_long);

  // Both end the session, too. The key is free at once, while a session that ends with its locks leaves a lock delay.
  asio::awaitable<Result<void>> release();
  asio::awaitable<Result<void>> remove();
  // The next try opens another session, and this one ends by its TTL.
  void forget_session() { session_.clear(); }

  const std::string& key() const { return key_; }
  const std::string& path() const { return path_; }
  const std::string& session() const { return session_; }
  // Returns when the last renewal that was answered was sent. The lock is surely ours for one TTL from then on (SE6).
  BootClock::time_point renewed() const { return renewed_; }
  BootClock::time_point next_renewal() const { return renewed_ + ttl_ / 3; }

  // These two tell of the key as it was read last.
  bool is_held_by_other() const { return !entry_.session.empty() && entry_.session != session_; }
  std::uint64_t modified() const { return entry_.modified; }
  // Returns whether the key had a value of its own when it was locked.
  bool has_value() const { return has_value_; }

 private:
  asio::awaitable<Result<HttpAnswer>> ask(const char* method, std::string target, std::string body = {});
  Result<bool> note(const Result<HttpAnswer>& answer);
  asio::awaitable<Result<void>> open_session();
  asio::awaitable<Result<bool>> renew_session();
  asio::awaitable<Result<void>> end_session();
  asio::awaitable<Result<bool>> lock();
  asio::awaitable<void> unlock();
  asio::awaitable<Result<bool>> change(bool locks);

  const std::string key_;
  const std::string path_;
  const std::chrono::milliseconds ttl_;
  const Holder holder_;
  const AskMember ask_;
  const std::string own_name_;
  std::string session_;
  BootClock::time_point renewed_;
  LockEntry entry_;
  EtcdBarrier barrier_;
  // The key's next change can be waited for by this index.
  std::string index_;
  bool has_value_ = false;
};

}  // namespace bellwether::client
