#include "transport/replicas.hpp"

#include <algorithm>
#include <asio/this_coro.hpp>
#include <memory>

#include "transport/address.hpp"
#include "transport/coroutine.hpp"
#include "transport/look_up.hpp"

namespace bellwether::transport {
namespace {

struct Pending {  // the look-up may end after the time limit
  explicit Pending(const asio::any_io_executor& executor) : ended(executor) {}
  Wakeup ended;
  bool is_answered = false;
  bool is_over = false;
  std::vector<asio::ip::address> addresses;
};

}  // namespace

bool are_replicas(const std::vector<asio::ip::address>& addresses) {
  const auto of_version_4 = std::ranges::count_if(addresses, &asio::ip::address::is_v4);
  return of_version_4 > 1 || std::ssize(addresses) - of_version_4 > 1;
}

asio::awaitable<std::optional<std::vector<asio::ip::address>>> addresses_of(
    std::string host, std::chrono::milliseconds within) {
  const auto executor = co_await asio::this_coro::executor;
  const auto pending = std::make_shared<Pending>(executor);
  LookUps::of(executor).start(host, [pending](const LookUps::Answer& answer) {
    pending->addresses = answer.addresses;
    pending->is_answered = true;
    pending->is_over = true;
    pending->ended.notify();
  });
  const Deadline deadline(executor, within, [pending] {
    pending->is_over = true;
    pending->ended.notify();
  });
  while (!pending->is_over) co_await pending->ended.wait();
  if (!pending->is_answered) co_return std::nullopt;
  co_return pending->addresses;
}

asio::awaitable<std::vector<std::string>> replicas_at(std::string address, std::chrono::milliseconds within) {
  std::vector<std::string> replicas{address};
  const auto where = parse_address(address);
  if (!where) co_return replicas;
  const auto addresses = co_await addresses_of(where->host, within);
  if (addresses && !are_replicas(*addresses)) co_return replicas;
  replicas.clear();
  if (!addresses) co_return replicas;
  for (const auto& found : *addresses) replicas.push_back(to_string({found.to_string(), where->port}));
  co_return replicas;
}

}  // namespace bellwether::transport
