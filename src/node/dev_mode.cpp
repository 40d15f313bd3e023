#include "node/dev_mode.hpp"

#include <cstdio>

#include "service/topic_service.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::node {

Result<void> use_temporary_data(Options& options, storage::ScratchDirectory& directory) {
  if (!options.is_dev) return {};
  return directory.create("bellwether-dev").transform([&](const auto& path) {
    options.data_directory = path;
  });
}

asio::awaitable<void> announce_when_ready(service::Service& service, std::string address) {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  service::TopicService& topics = *service.logs();
  while (!topics.is_prepared() || service.sync_state() != service::SyncState::in_sync) {
    timer.expires_after(std::chrono::milliseconds(5));
    co_await timer.async_wait(transport::as_result);
  }
  std::printf("ready %s\n", address.c_str());
  std::fflush(stdout);
}

}  // namespace bellwether::node
