// library/runtime.hpp: the thread that runs all connections of one Client, and the way to hand work to it.
// The Client and its handles share the Runtime, and the last owner ends the thread. Nothing that lives on
// that thread may own the Runtime, or the thread would never end.
// The child of a fork() inherits the objects but not the thread, and their mutexes may stay locked forever.
// So every call of a handle checks is_inherited() before it locks a mutex or waits, and every destructor
// begins with abandon_if_inherited().
// Threads: any, unless a function says otherwise.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "bellwether/client.hpp"
#include "client/cancellation.hpp"
#include "client/http_client.hpp"
#include "client/members.hpp"
#include "transport/credentials.hpp"

namespace bellwether::library {

ClientError closed_error();
ClientError own_thread_error();
ClientError inherited_error();

class Runtime {
 public:
  // `login` is empty for a cluster without authentication. Throws std::system_error if the process is out of
  // threads or file descriptors.
  static std::shared_ptr<Runtime> start(ClientOptions options, client::Members members,
                                        transport::Credentials::Renewal login);

  asio::any_io_executor executor() { return io_.get_executor(); }
  std::chrono::milliseconds patience() const { return options_.patience; }
  std::string patience_in_words() const;
  bool is_own_thread() const { return std::this_thread::get_id() == thread_.get_id(); }
  bool is_closed() const { return is_closed_; }
  // Returns true in the child of a fork() after start(), where post(), spawn() and close() do nothing.
  bool is_inherited() const { return fork_depth_ != fork_depth_of_process_.load(std::memory_order_relaxed); }

  // Schedules `work` on the client's thread. This works after close(), too, so that handles can clean up.
  void post(std::function<void()> work);
  // Schedules the coroutine that `make` returns on the client's thread. `make` outlives the coroutine.
  void spawn(std::function<asio::awaitable<void>()> make);
  // Runs the coroutine that `make` returns on the client's thread and waits for it, so `make` may refer to
  // local variables. The coroutine has to time out after patience(), and to end early on closing().
  template <typename T, typename Make>
  Expected<T> wait_for(Make make);

  // Cancels closing(), and waits for that unless this is the client's thread.
  void close();

  // The functions from here on are for the client's thread.

  // Returns the members that any call of this client has heard of.
  client::Members& members() { return members_; }
  client::HttpClient& http() { return *http_; }
  // Returns what close() cancels.
  const client::Cancellation& closing() const { return closing_; }
  void report_waiting(const std::string& why) const;
  std::uint64_t next_seed() { return ++seed_; }

 private:
  Runtime(ClientOptions options, client::Members members);
  static void end(Runtime* runtime);
  void run(transport::Credentials::Renewal login);

  // A child of fork() counts one more than its parent. Comparing process ids would need a system call.
  static inline std::atomic<unsigned> fork_depth_of_process_ = 0;
  const unsigned fork_depth_ = fork_depth_of_process_;
  ClientOptions options_;
  client::Members members_;
  std::uint64_t seed_;
  client::Cancellation closing_;
  std::atomic<bool> is_closed_ = false;
  // True if a callback has destroyed the last owner. The thread then destroys the Runtime when it ends.
  bool is_orphan_ = false;
  // Pending handlers refer to the members above, so the io_context is destroyed before them.
  asio::io_context io_;
  // The HTTP client's connections have to be closed while the io_context exists.
  std::shared_ptr<client::HttpClient> http_;
  std::thread thread_;
};

// Leaks the state of a handle in the child of a fork(). The destructor would wait for a thread that does not
// exist, and would shut down connections that the parent still uses.
template <typename State>
void abandon_if_inherited(std::unique_ptr<State>& state) {
  if (state && state->is_inherited()) static_cast<void>(state.release());
}

template <typename T, typename Make>
Expected<T> Runtime::wait_for(Make make) {
  if (is_inherited()) return inherited_error();
  if (is_own_thread()) return own_thread_error();
  if (is_closed()) return closed_error();
  auto promise = std::make_shared<std::promise<Expected<T>>>();
  std::future<Expected<T>> future = promise->get_future();
  auto run = [&make, promise]() -> asio::awaitable<void> {
    Expected<T> result = co_await make();
    promise->set_value(std::move(result));
  };
  spawn(std::move(run));
  return future.get();
}

}  // namespace bellwether::library
