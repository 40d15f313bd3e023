#include "bucket/role_key.hpp"

#include "bucket/object_store.hpp"

namespace bellwether::bucket {

Result<AccessKey> RoleKey::get(const Fetch& fetch, const std::function<bool()>& is_cancelled) {
  constexpr std::chrono::milliseconds cancellation_checked_every{50};
  std::unique_lock lock(mutex_);
  while (is_fetching_ && !key_) {
    if (is_cancelled()) return failure(unavailable, "the request was cancelled");
    fetched_.wait_for(lock, cancellation_checked_every);
  }
  if (!is_fetching_ && (now_() >= next_fetch_ || (skips_pauses_ && !key_))) {
    is_fetching_ = true;
    lock.unlock();
    Result<AccessKey> key = fetch();
    lock.lock();
    is_fetching_ = false;
    fetched_.notify_all();
    // A fetch that its own thread has cancelled says nothing about the source.
    if (!key && is_cancelled()) return key;
    next_fetch_ = now_() + (key ? std::chrono::seconds(fetched_every) : retried_after);
    last_fetch_ = key.transform([this](const AccessKey& fresh) { key_ = fresh; });
  }
  if (key_) return *key_;
  return std::unexpected(last_fetch_.error());
}

void RoleKey::skip_pauses() {
  const std::scoped_lock lock(mutex_);
  skips_pauses_ = true;
}

// Another thread may have replaced the key already. A source that has just failed keeps its pause.
void RoleKey::on_expired(const AccessKey& key) {
  const std::scoped_lock lock(mutex_);
  if (!key_ || key_->id != key.id || key_->session_token != key.session_token) return;
  key_.reset();
  if (last_fetch_) next_fetch_ = Time::min();
}

Result<void> RoleKey::last_fetch() {
  const std::scoped_lock lock(mutex_);
  return last_fetch_;
}

}  // namespace bellwether::bucket
