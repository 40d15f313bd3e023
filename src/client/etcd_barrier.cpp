#include "client/etcd_barrier.hpp"

#include <algorithm>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/base64.hpp"
#include "base/parse_integer.hpp"
#include "protocol/lock_barrier.hpp"
#include "protocol/program_write.hpp"

namespace bellwether::client {
namespace {

constexpr int barrier_steps_max = 5;
constexpr int base_of_lease_names = 16;
constexpr std::uint64_t after_all_revisions = std::numeric_limits<std::uint64_t>::max();

bool is_barrier(const LockEntry& entry) {
  return entry.flags == lock_barrier_flags && !entry.session.empty();
}

// Returns the names of the listed keys that could be the ids of leases.
Result<std::set<std::string>> lease_names_in(const Result<HttpAnswer>& listing) {
  if (!listing) return std::unexpected(listing.error());
  std::set<std::string> names;
  if (listing->status == 404) return names;
  if (listing->status != 200) return refusal_of_lock(*listing);
  const auto keys = nlohmann::json::parse(listing->body, nullptr, false);
  if (!keys.is_array()) return foreign_response();
  for (const nlohmann::json& each : keys) {
    if (!each.is_string()) return foreign_response();
    const auto& key = each.get_ref<const std::string&>();
    std::string name = key.substr(key.rfind('/') + 1);
    if (parse_integer<std::uint64_t>(name, base_of_lease_names)) names.insert(std::move(name));
  }
  return names;
}

// Returns those of the names whose leases exist. The other keys are data, such as users/42.
Result<std::set<std::string>> with_leases(std::set<std::string> names, const Result<HttpAnswer>& listing) {
  if (!listing) return std::unexpected(listing.error());
  if (listing->status != 200) return refusal_of_lock(*listing);
  std::set<std::uint64_t> ids;
  try {
    const auto overview = nlohmann::json::parse(listing->body);
    for (const nlohmann::json& lease : overview.at("leases"))
      ids.insert(leading_integer<std::uint64_t>(lease.at("id").get<std::string>()));
  } catch (const nlohmann::json::exception&) {
    return foreign_response();
  }
  std::erase_if(names, [&ids](const std::string& name) {
    return !ids.contains(leading_integer<std::uint64_t>(name, base_of_lease_names));
  });
  return names;
}

// A key such as shards/1 may have the name of a lease without belonging to it.
Result<bool> begins_with_leased_key(const Result<HttpAnswer>& lines) {
  if (!lines) return std::unexpected(lines.error());
  if (lines->status == 404) return false;
  if (lines->status != 200) return refusal_of_lock(*lines);
  const auto first = nlohmann::json::parse(lines->body.substr(0, lines->body.find('\n')), nullptr, false);
  if (!first.is_object()) return foreign_response();
  return first.contains("lease");
}

}  // namespace

EtcdBarrier::EtcdBarrier(const std::string& name, std::chrono::milliseconds ttl, AskMember ask)
    : folder_(name + "/"), path_(path_of_key(folder_)), ttl_(ttl), ask_(std::move(ask)) {}

asio::awaitable<Result<HttpAnswer>> EtcdBarrier::ask(const char* method, std::string target,
                                                     std::string body) {
  return ask_({.method = method, .target = std::move(target), .body = std::move(body)}, {});
}

asio::awaitable<Result<LockEntry>> EtcdBarrier::read(std::string name) {
  const Result<HttpAnswer> answer = co_await ask("GET", path_ + name);
  co_return lock_entry_in(answer);
}

asio::awaitable<Result<EtcdBarrier::Names>> EtcdBarrier::contenders() {
  const Result<HttpAnswer> keys = co_await ask("GET", path_ + "?keys&separator=/");
  Result<Names> names = lease_names_in(keys);
  if (!names || names->empty()) co_return names;
  const Result<HttpAnswer> leases = co_await ask("GET", "/v1/leases?limit=1000000");
  co_return with_leases(*std::move(names), leases);
}

// Returns true if no etcd client can win before the key that was created at that revision is gone.
asio::awaitable<Result<bool>> EtcdBarrier::is_first(std::uint64_t created) {
  const Result<Names> names = co_await contenders();
  if (!names) co_return std::unexpected(names.error());
  holder_.clear();
  if (names->empty()) co_return true;
  // A client behind a job's permanent record waits for ever, and must not stop the job.
  const Result<LockEntry> record = co_await read("last-run");
  if (!record) co_return std::unexpected(record.error());
  if (record->created != 0) created = std::min(created, record->created);
  for (const std::string& name : *names) {
    const Result<LockEntry> contender = co_await read(name);
    if (!contender) co_return std::unexpected(contender.error());
    if (contender->created == 0 || contender->created > created) continue;
    const Result<HttpAnswer> lines = co_await ask("GET", path_ + name + "?lines");
    const Result<bool> is_leased = begins_with_leased_key(lines);
    if (!is_leased) co_return is_leased;
    if (!*is_leased) continue;
    holder_ = name;
    co_return false;
  }
  co_return true;
}

asio::awaitable<Result<bool>> EtcdBarrier::is_name_free() {
  // No key fits into the folder of the longest name.
  if (folder_.size() > command::program_key_bytes_max) co_return true;
  // A waiting caller asks often, and the list of leases may be long.
  if (!holder_.empty()) {
    const Result<LockEntry> holder = co_await read(holder_);
    if (!holder) co_return std::unexpected(holder.error());
    if (holder->created != 0) co_return false;
  }
  co_return co_await is_first(first_since_ == 0 ? after_all_revisions : first_since_);
}

asio::awaitable<Result<void>> EtcdBarrier::renew() {
  if (session_.empty()) co_return Result<void>();
  const Result<HttpAnswer> answer = co_await ask("PUT", "/v1/session/renew/" + session_);
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status != 200 && answer->status != 404) co_return refusal_of_lock(*answer);
  if (answer->status == 404) session_.clear();
  co_return Result<void>();
}

// The lock's own session would leave the key behind after a crash, and etcd's clients would wait for ever.
asio::awaitable<Result<void>> EtcdBarrier::create() {
  if (session_.empty()) {
    std::string session = R"({"Name":"barrier of a lock","Behavior":"delete","LockDelay":"0s","TTL":")" +
                          std::to_string(ttl_.count()) + "ms\"}";
    const Result<HttpAnswer> opened = co_await ask("PUT", "/v1/session/create", std::move(session));
    if (!opened) co_return std::unexpected(opened.error());
    if (opened->status == 200) session_ = text_in_answer(opened->body, "/ID");
    if (session_.empty()) co_return refusal_of_lock(*opened);
  }
  const Result<HttpAnswer> answer =
      co_await ask("PUT", path_ + "?acquire=" + session_ + "&flags=" + std::to_string(lock_barrier_flags));
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status != 200) co_return refusal_of_lock(*answer);
  co_return Result<void>();
}

// Returns the key NAME/. One that a user has stored stays as it is, and keeps etcd's clients waiting just as well.
asio::awaitable<Result<LockEntry>> EtcdBarrier::place(Others others) {
  for (int step = 0; step < barrier_steps_max; ++step) {
    Result<LockEntry> entry = co_await read("");
    if (!entry) co_return entry;
    if (entry->created == 0) {
      const Result<void> created = co_await create();
      if (!created) co_return std::unexpected(created.error());
    } else if (others == Others::replace && is_barrier(*entry) && entry->session != session_) {
      const Result<HttpAnswer> deleted =
          co_await ask("DELETE", path_ + "?cas=" + std::to_string(entry->modified));
      if (!deleted) co_return std::unexpected(deleted.error());
    } else {
      co_return entry;
    }
  }
  co_return failure(std::errc::resource_unavailable_try_again,
                    "the key that keeps etcd's clients from the lock cannot be created yet");
}

asio::awaitable<Result<bool>> EtcdBarrier::raise(Others others) {
  if (folder_.size() > command::program_key_bytes_max) co_return true;
  const Result<void> renewed = co_await renew();
  if (!renewed) co_return std::unexpected(renewed.error());
  const Result<LockEntry> entry = co_await place(others);
  if (!entry) co_return std::unexpected(entry.error());
  if (entry->created == first_since_) co_return true;
  Result<bool> is_ahead = co_await is_first(entry->created);
  first_since_ = is_ahead.value_or(false) ? entry->created : 0;
  co_return is_ahead;
}

asio::awaitable<void> EtcdBarrier::lower() {
  first_since_ = 0;
  if (session_.empty()) co_return;
  const Result<LockEntry> entry = co_await read("");
  if (!entry) co_return;
  // A value that a user has put into the key meanwhile must outlive the session.
  if (entry->session == session_ && !is_barrier(*entry)) {
    (void)co_await ask("PUT", path_ + "?release=" + session_ + "&flags=" + std::to_string(entry->flags),
                       from_base64(entry->value).value_or(""));
  }
  (void)co_await ask("PUT", "/v1/session/destroy/" + std::exchange(session_, {}));
}

}  // namespace bellwether::client
