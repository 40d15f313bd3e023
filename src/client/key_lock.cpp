#include "client/key_lock.hpp"

#include <unistd.h>

#include <array>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/base64.hpp"
#include "base/json_text.hpp"
#include "base/printable.hpp"
#include "base/utf8.hpp"

namespace bellwether::client {
namespace {

// A try reads the key again so often while others go on writing its value.
constexpr int tries_at_once_max = 100;
constexpr std::uint64_t flags_of_holders_name = 0x6c6f636b6564;  // "locked"
// The name of a session begins with one of these texts, in the order of KeyLock::Holder.
constexpr std::array<std::string_view, 2> fronts_of_session_names = {"bellwetherctl lock on ",
                                                                     "bellwether::Lead on "};

// Returns the transaction that locks or unlocks a key if it was last modified at that revision, or with 0 if it is not there.
std::string conditional_lock(bool locks, const std::string& key, std::uint64_t modified,
                             const std::string& value, std::uint64_t flags, const std::string& session) {
  using Json = nlohmann::json;
  const Json check = {
      {"Verb", modified == 0 ? "check-not-exists" : "check-index"}, {"Key", key}, {"Index", modified}};
  const Json lock = {{"Verb", locks ? "lock" : "unlock"},
                     {"Key", key},
                     {"Value", value},
                     {"Flags", flags},
                     {"Session", session}};
  return Json::array({{{"KV", check}}, {{"KV", lock}}}).dump();
}

std::string session_to_open(const std::string& name, std::chrono::milliseconds ttl) {
  return R"({"Name":")" + json_escaped(name) + R"(","TTL":")" + std::to_string(ttl.count()) + "ms\"}";
}

// A name that an older release has left behind cannot be told from a value, so it stays.
bool has_own_value(const LockEntry& entry) {
  return entry.flags != flags_of_holders_name && (entry.flags != 0 || !entry.value.empty());
}

}  // namespace

std::string name_of_machine() {
  std::array<char, 256> name{"?"};
  ::gethostname(name.data(), name.size() - 1);
  return name.data();
}

std::string holder_in_words(const std::string& session_name, const std::string& value) {
  std::string name = value.empty() ? session_name : value;
  for (const std::string_view front : fronts_of_session_names) {
    if (session_name.starts_with(front)) name = session_name.substr(front.size());
  }
  return name.empty() ? "a session without a name" : printable(name);
}

bool is_passing(const Error& error) { return error.code == std::errc::resource_unavailable_try_again; }
bool is_refused(const Error& error) {
  return error.code == std::errc::permission_denied || error.code == std::errc::operation_not_permitted;
}

KeyLock::KeyLock(std::string key, std::chrono::milliseconds ttl, Holder holder, AskMember ask)
    : key_(std::move(key)),
      path_(path_of_key(key_)),
      ttl_(ttl),
      holder_(holder),
      ask_(std::move(ask)),
      own_name_(name_of_machine() + " " + std::to_string(::getpid())),
      barrier_(key_, ttl, ask_) {}

asio::awaitable<Result<HttpAnswer>> KeyLock::ask(const char* method, std::string target, std::string body) {
  return ask_({.method = method, .target = std::move(target), .body = std::move(body)}, {});
}

asio::awaitable<Result<bool>> KeyLock::read() {
  const Result<HttpAnswer> answer = co_await ask("GET", path_);
  co_return note(answer);
}

// Takes over the key as a member has told it, and returns whether it is held.
Result<bool> KeyLock::note(const Result<HttpAnswer>& answer) {
  Result<LockEntry> entry = lock_entry_in(answer);
  if (!entry) return std::unexpected(entry.error());
  index_ = index_of(*answer);
  entry_ = *std::move(entry);
  return !session_.empty() && entry_.session == session_;
}

asio::awaitable<Result<void>> KeyLock::open_session() {
  const auto asked = BootClock::now();
  const std::string name =
      std::string(fronts_of_session_names[static_cast<std::size_t>(holder_)]) + own_name_;
  const Result<HttpAnswer> answer = co_await ask("PUT", "/v1/session/create", session_to_open(name, ttl_));
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status == 200) session_ = text_in_answer(answer->body, "/ID");
  if (session_.empty()) co_return refusal_of_lock(*answer);
  renewed_ = asked;
  co_return Result<void>();
}

// Locks or unlocks the key, if it is still as it was read. Otherwise nothing is changed, and the result is false.
asio::awaitable<Result<bool>> KeyLock::change(bool locks) {
  const std::string value = has_own_value(entry_) ? entry_.value
                            : locks               ? to_base64(own_name_)
                                                  : std::string();
  const std::uint64_t flags = has_own_value(entry_) ? entry_.flags : locks ? flags_of_holders_name : 0;
  // JSON has no words for a key that is not UTF-8. So a value that somebody stores there at this very moment may be lost.
  const bool is_checked = is_utf8(key_);
  std::string target =
      is_checked ? "/v1/txn"
                 : path_ + (locks ? "?acquire=" : "?release=") + session_ + "&flags=" + std::to_string(flags);
  std::string body = is_checked ? conditional_lock(locks, key_, entry_.modified, value, flags, session_)
                                : from_base64(value).value_or("");
  const Result<HttpAnswer> answer = co_await ask("PUT", std::move(target), std::move(body));
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status != 200 && answer->status != 409) co_return refusal_of_lock(*answer);
  co_return answer->status == 200 && !answer->body.starts_with("false");
}

asio::awaitable<Result<bool>> KeyLock::try_to_take() {
  Result<bool> is_held = co_await lock();
  if (!is_held || !*is_held) co_return is_held;
  is_held = co_await barrier_.raise(EtcdBarrier::Others::replace);
  // An etcd client has come between the look at the name and the barrier.
  if (is_held && !*is_held) co_await unlock();
  co_return is_held;
}

asio::awaitable<Result<bool>> KeyLock::lock() {
  // The session of an earlier try may have ended since.
  if (!session_.empty() && BootClock::now() >= next_renewal()) {
    const Result<bool> lives = co_await renew_session();
    if (!lives) co_return lives;
    if (!*lives) session_.clear();
  }
  Result<bool> is_held = co_await read();
  for (int i = 0; i < tries_at_once_max && is_held && entry_.session.empty(); ++i) {
    const Result<bool> is_free = co_await barrier_.is_name_free();
    if (!is_free || !*is_free) co_return is_free;
    if (session_.empty()) {
      const Result<void> opened = co_await open_session();
      if (!opened) co_return std::unexpected(opened.error());
    }
    has_value_ = has_own_value(entry_);
    const Result<bool> taken = co_await change(true);
    if (!taken || *taken) co_return taken;
    const std::uint64_t before = entry_.modified;
    is_held = co_await read();
    // A key that has not changed was refused because its lock delay runs.
    if (entry_.modified == before) break;
  }
  co_return is_held;
}

asio::awaitable<Result<std::string>> KeyLock::other_holder() {
  if (!is_held_by_other()) co_return std::string(barrier_.has_found_holder() ? "an etcd client" : "");
  const Result<HttpAnswer> answer = co_await ask("GET", "/v1/session/info/" + entry_.session);
  const std::string name = answer ? text_in_answer(answer->body, "/0/Name") : std::string();
  co_return holder_in_words(name, from_base64(entry_.value).value_or(""));
}

// The tenure grows only once the barrier is renewed, too.
asio::awaitable<Result<bool>> KeyLock::renew() {
  const BootClock::time_point before = renewed_;
  Result<bool> lives = co_await renew_session();
  if (!lives || !*lives || is_held_by_other()) co_return lives;
  const BootClock::time_point renewed = std::exchange(renewed_, before);
  lives = co_await barrier_.raise(EtcdBarrier::Others::leave);
  if (lives && *lives) renewed_ = renewed;
  co_return lives;
}

asio::awaitable<Result<bool>> KeyLock::renew_session() {
  const auto asked = BootClock::now();
  const Result<HttpAnswer> answer = co_await ask("PUT", "/v1/session/renew/" + session_);
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status == 404) co_return false;
  if (answer->status != 200) co_return refusal_of_lock(*answer);
  renewed_ = asked;
  co_return true;
}

asio::awaitable<Result<bool>> KeyLock::watch(std::chrono::milliseconds how_long) {
  if (index_.empty()) co_return co_await read();
  HttpCall call{.target = path_ + "?index=" + index_ + "&wait=" + std::to_string(how_long.count()) + "ms"};
  const Result<HttpAnswer> answer = co_await ask_(std::move(call), how_long);
  co_return note(answer);
}

asio::awaitable<void> KeyLock::unlock() {
  co_await barrier_.lower();
  for (int i = 0; i < tries_at_once_max; ++i) {
    const Result<bool> is_held = co_await read();
    if (!is_held || !*is_held) break;
    const Result<bool> released = co_await change(false);
    if (!released || *released) break;
  }
}

asio::awaitable<Result<void>> KeyLock::release() {
  if (session_.empty()) co_return Result<void>();
  co_await unlock();
  co_return co_await end_session();
}

asio::awaitable<Result<void>> KeyLock::remove() {
  co_await barrier_.lower();
  const Result<bool> is_held = co_await read();
  if (is_held && *is_held) (void)co_await ask("DELETE", path_ + "?cas=" + std::to_string(entry_.modified));
  co_return co_await end_session();
}

asio::awaitable<Result<void>> KeyLock::end_session() {
  const Result<HttpAnswer> answer = co_await ask("PUT", "/v1/session/destroy/" + session_);
  if (!answer) co_return std::unexpected(answer.error());
  co_return Result<void>();
}

}  // namespace bellwether::client
