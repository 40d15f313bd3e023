#include "library/runtime.hpp"

#include <pthread.h>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <csignal>
#include <exception>
#include <random>
#include <system_error>

#include "transport/coroutine.hpp"

namespace bellwether::library {
namespace {

// A thread inherits its creator's signal mask (pthread_create(3)). The client's thread blocks all signals:
// they belong to the program's threads, and OpenSSL's write to a dead member would raise SIGPIPE.
class SignalsBlocked {
 public:
  SignalsBlocked() {
    sigset_t all;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  ~SignalsBlocked() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  SignalsBlocked(const SignalsBlocked&) = delete;
  SignalsBlocked& operator=(const SignalsBlocked&) = delete;

 private:
  sigset_t before_{};
};

}  // namespace

ClientError closed_error() { return {ClientError::Kind::closed, "the client was closed"}; }

ClientError own_thread_error() {
  return {ClientError::Kind::invalid,
          "a callback of the client has made a call that waits for the cluster, and would wait for itself: "
          "make that "
          "call from another thread"};
}

ClientError inherited_error() {
  return {ClientError::Kind::invalid,
          "this client belongs to the process that called fork(): open another client in the child"};
}

Runtime::Runtime(ClientOptions options, client::Members members)
    : options_(std::move(options)), members_(std::move(members)), seed_(std::random_device()()), io_(1) {
  http_ = std::make_shared<client::HttpClient>(executor(), members_, next_seed(),
                                               [this](const std::string& why) { report_waiting(why); });
}

std::shared_ptr<Runtime> Runtime::start(ClientOptions options, client::Members members,
                                        transport::Credentials::Renewal login) {
  static const int not_watching = ::pthread_atfork(nullptr, nullptr, [] { ++fork_depth_of_process_; });
  if (not_watching != 0) throw std::system_error(not_watching, std::generic_category());
  std::unique_ptr<Runtime> runtime(new Runtime(std::move(options), std::move(members)));
  // Asio opens its file descriptors with the first timer or socket. If that fails, the caller has to know.
  const asio::steady_timer first(runtime->io_);
  const SignalsBlocked blocked;
  runtime->thread_ = std::thread(&Runtime::run, runtime.get(), std::move(login));
  return {runtime.release(), &Runtime::end};
}

void Runtime::run(transport::Credentials::Renewal login) {
  ::pthread_setname_np(::pthread_self(), "bellwether");
  transport::Credentials::use_in_this_thread(std::move(login));
  {
    const auto busy = asio::make_work_guard(io_);
    io_.run();
  }
  if (is_orphan_) delete this;
}

// Work that was posted earlier runs first, so that handles that were just destroyed can clean up.
void Runtime::end(Runtime* runtime) {
  runtime->post([runtime] { runtime->io_.stop(); });
  if (runtime->is_own_thread()) {
    runtime->is_orphan_ = true;
    runtime->thread_.detach();
    return;
  }
  runtime->thread_.join();
  delete runtime;
}

void Runtime::post(std::function<void()> work) {
  if (!is_inherited()) asio::post(io_, std::move(work));
}

void Runtime::spawn(std::function<asio::awaitable<void>()> make) {
  post([this, make = std::move(make)] { transport::start_coroutine(io_.get_executor(), make); });
}

void Runtime::close() {
  if (is_inherited()) return;
  is_closed_ = true;
  auto promise = std::make_shared<std::promise<void>>();
  const std::future<void> closed = promise->get_future();
  post([this, promise] {
    closing_.cancel();
    promise->set_value();
  });
  if (!is_own_thread()) closed.wait();
}

std::string Runtime::patience_in_words() const {
  const auto ms = options_.patience.count();
  return ms % 1000 == 0 ? std::to_string(ms / 1000) + " s" : std::to_string(ms) + " ms";
}

void Runtime::report_waiting(const std::string& why) const {
  if (options_.on_waiting) options_.on_waiting(why);
}

}  // namespace bellwether::library
