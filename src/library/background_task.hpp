// library/background_task.hpp: a coroutine that runs on the client's thread for the lifetime of a handle.
// Threads: any.
#pragma once

#include <asio/awaitable.hpp>
#include <functional>
#include <future>
#include <memory>
#include <utility>

#include "client/cancellation.hpp"
#include "library/runtime.hpp"

namespace bellwether::library {

class BackgroundTask {
 public:
  // The Cancellation tells the work to clean up and return, after end() or when the client is closed.
  using Work = std::function<asio::awaitable<void>(client::Cancellation)>;

  BackgroundTask(std::shared_ptr<Runtime> runtime, Work work) : runtime_(std::move(runtime)) {
    const auto over = std::make_shared<std::promise<void>>();
    over_ = over->get_future();
    runtime_->spawn([&runtime = *runtime_, ending = ending_, work = std::move(work), over] {
      return run(runtime, ending, work, over);
    });
  }
  ~BackgroundTask() { end(); }
  BackgroundTask(const BackgroundTask&) = delete;
  BackgroundTask& operator=(const BackgroundTask&) = delete;

  // Waits until the work has returned, unless this is the client's thread.
  void end() const {
    runtime_->post([ending = ending_] { ending.cancel(); });
    if (!runtime_->is_own_thread()) std::shared_future<void>(over_).wait();
  }
  bool is_own_thread() const { return runtime_->is_own_thread(); }
  bool is_inherited() const { return runtime_->is_inherited(); }

 private:
  static asio::awaitable<void> run(Runtime& runtime, client::Cancellation ending, Work work,
                                   std::shared_ptr<std::promise<void>> over) {
    const client::Cancellation::Hook hook(runtime.closing(), [ending] { ending.cancel(); });
    co_await work(ending);
    over->set_value();
  }

  const std::shared_ptr<Runtime> runtime_;
  const client::Cancellation ending_;
  std::shared_future<void> over_;
};

}  // namespace bellwether::library
