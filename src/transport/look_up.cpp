#include "transport/look_up.hpp"

#include <netdb.h>
#include <resolv.h>

#include <algorithm>
#include <array>
#include <asio/error.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <thread>
#include <utility>

namespace bellwether::transport {
namespace {

// Names come and go with the members. Forgetting what was learned about them costs the next attempt 250 ms at most.
constexpr std::size_t experiences_max = 1'024;
constexpr std::size_t existing_names_max = 32'768;

std::error_code resolver_error(int status) {
  switch (status) {
    case EAI_AGAIN:
      return asio::error::host_not_found_try_again;
    case EAI_FAIL:
      return asio::error::no_recovery;
    case EAI_MEMORY:
      return asio::error::no_memory;
    case EAI_SYSTEM:
      return {errno, std::system_category()};
    default:
      return asio::error::host_not_found;
  }
}

LookUps::Answer ask_the_system(const std::string& host) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (const int status = ::getaddrinfo(host.c_str(), nullptr, &hints, &first); status != 0)
    return {resolver_error(status), {}};
  LookUps::Answer answer;
  for (const addrinfo* found = first; found != nullptr; found = found->ai_next) {
    asio::ip::tcp::endpoint endpoint;
    if (found->ai_addrlen > endpoint.capacity()) continue;
    std::memcpy(endpoint.data(), found->ai_addr, found->ai_addrlen);
    const auto address = endpoint.address();
    if (std::ranges::find(answer.addresses, address) == answer.addresses.end())
      answer.addresses.push_back(address);
  }
  ::freeaddrinfo(first);
  if (answer.addresses.empty()) answer.error = asio::error::host_not_found;
  return answer;
}

// getaddrinfo() reports the result of the last source in nsswitch.conf. With `dns files` or `dns myhostname`, a name
// server that is down therefore looks like a name that does not exist.
bool does_name_server_deny(const std::string& host) {
  std::array<unsigned char, NS_PACKETSZ> response{};
  if (::res_search(host.c_str(), ns_c_in, ns_t_a, response.data(), NS_PACKETSZ) >= 0) return false;
  return h_errno == HOST_NOT_FOUND || h_errno == NO_DATA;
}

LookUps::Answer ask_and_confirm(const std::string& host, bool has_existed) {
  LookUps::Answer answer = ask_the_system(host);
  if (has_existed && answer.error == asio::error::host_not_found && !does_name_server_deny(host))
    answer.error = asio::error::host_not_found_try_again;
  return answer;
}

}  // namespace

struct LookUps::Return {
  std::mutex mutex;
  LookUps* look_ups;     // null once the io_context ends
  asio::io_context& io;  // valid as long as look_ups is
};

asio::execution_context::id LookUps::id;

LookUps& LookUps::of(const asio::any_io_executor& executor) {
  return asio::use_service<LookUps>(asio::query(executor, asio::execution::context));
}

LookUps::LookUps(asio::execution_context& context)
    : service(context), return_(new Return{{}, this, static_cast<asio::io_context&>(context)}) {}

LookUps::~LookUps() = default;

void LookUps::shutdown() {
  {
    const std::lock_guard lock(return_->mutex);
    return_->look_ups = nullptr;
  }
  under_way_.clear();
}

void LookUps::use(Resolver resolver) { resolver_ = std::move(resolver); }

void LookUps::start(const std::string& host, Done done) {
  std::error_code not_a_number;
  const auto number = asio::ip::make_address(host, not_a_number);
  if (!not_a_number) {
    asio::post(return_->io, [done = std::move(done), number] { done({{}, {number}}); });
    return;
  }
  const auto [waiting, is_new] = under_way_.try_emplace(host);
  waiting->second.push_back(std::move(done));
  if (!is_new) return;
  const auto known = existing_.find(host);
  const bool has_existed = known != existing_.end();
  const std::size_t limit = has_existed && !known->second ? working_names_at_once_max : names_at_once_max;
  if (under_way_.size() > limit) return answer_later(host, {asio::error::try_again, {}});
  try {
    std::thread([way_back = return_, resolver = resolver_, host, has_existed] {
      Answer answer = resolver ? resolver(host) : ask_and_confirm(host, has_existed);
      const std::lock_guard lock(way_back->mutex);
      if (way_back->look_ups != nullptr) way_back->look_ups->answer_later(host, std::move(answer));
    }).detach();
  } catch (const std::system_error& no_thread) {
    answer_later(host, {no_thread.code(), {}});
  }
}

// Any thread may call this while the io_context lives.
void LookUps::answer_later(const std::string& host, Answer answer) {
  asio::post(return_->io,
             [this, host, answer = std::move(answer)]() mutable { on_answer(host, std::move(answer)); });
}

void LookUps::on_answer(const std::string& host, Answer answer) {
  remember(host, answer.error);
  put_in_order(host, answer.addresses);
  auto waiting = under_way_.extract(host);
  for (const Done& done : waiting.mapped()) done(answer);
}

void LookUps::remember(const std::string& host, std::error_code error) {
  // A lookup that got no thread says nothing about its name.
  if (error == asio::error::try_again) return;
  if (error == asio::error::host_not_found) {
    existing_.erase(host);
  } else if (const auto known = existing_.find(host); known != existing_.end()) {
    known->second = error;
  } else if (!error) {
    if (existing_.size() == existing_names_max) existing_.erase(existing_.begin());
    existing_.try_emplace(host);
  }
}

void LookUps::note_worked(const std::string& host, const asio::ip::address& address) {
  note(host, {address, true});
}

void LookUps::note_useless(const std::string& host, const asio::ip::address& address) {
  note(host, {address, false});
}

void LookUps::note(const std::string& host, Experience experience) {
  if (experiences_.size() >= experiences_max && !experiences_.contains(host)) experiences_.clear();
  experiences_[host] = std::move(experience);
}

// The order of the others stays, so that a caller who finds one address useless after the other comes to each of them.
void LookUps::put_in_order(const std::string& host, std::vector<asio::ip::address>& addresses) const {
  const auto known = experiences_.find(host);
  if (known == experiences_.end()) return;
  const auto found = std::ranges::find(addresses, known->second.address);
  if (found == addresses.end()) return;
  std::rotate(addresses.begin(), known->second.has_worked ? found : found + 1, addresses.end());
}

}  // namespace bellwether::transport
