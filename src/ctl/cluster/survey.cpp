#include "ctl/cluster/survey.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <deque>
#include <exception>
#include <map>
#include <utility>
#include <variant>

#include "client/request.hpp"
#include "client/routes.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {
namespace {

class Survey {
 public:
  Survey(const Options& options, std::string query) : options_(options), query_(std::move(query)) {}

  std::vector<Examination> run() {
    for (const std::string& address : options_.members) begin(address, true);
    while (!has_list_ && in_flight_ > 0) io_.run_one();
    // An address that takes much longer than the first one is a finding, and no reason to hold back the others.
    const auto deadline = std::chrono::steady_clock::now() +
                          std::max(options_.timeout * 3 / 10, std::chrono::milliseconds(2'000));
    while (in_flight_ > 0 && io_.run_one_until(deadline) > 0) continue;
    return {all_.begin(), all_.end()};
  }

 private:
  void begin(const std::string& address, bool is_named) {
    if (std::ranges::count(all_, address, &Examination::address) > 0) return;
    all_.push_back({address, is_named});
    ++in_flight_;
    asio::co_spawn(io_, examine(&all_.back()), [this](const std::exception_ptr& error) {
      if (error) std::rethrow_exception(error);
      --in_flight_;
    });
  }

  asio::awaitable<void> examine(Examination* one) {
    Packet request = StatusRequest();
    const Result<Packet> response =
        co_await client::ask_member(one->address, std::move(request), options_.timeout);
    if (!note_status(response, *one)) {
      if (const auto other = advertised_by_route_.find(one->address); other != advertised_by_route_.end())
        begin(other->second, false);
      co_return;
    }
    co_await begin_others(one);
    one->list = co_await ask_for_list(one);
    has_list_ = has_list_ || one->list.has_value();
  }

  static bool note_status(const Result<Packet>& response, Examination& one) {
    const auto* status = response ? std::get_if<StatusAnswer>(&*response) : nullptr;
    if (status == nullptr) {
      one.list = failure(std::errc::io_error,
                         response ? one.address + " is not a member yet" : response.error().what);
      return false;
    }
    one.status = *status;
    return true;
  }

  asio::awaitable<void> begin_others(const Examination* one) {
    client::Members known(options_.members);
    co_await client::learn_routes(&known, one->address, one->status->members);
    for (const MemberStatus& member : one->status->members) {
      if (member.id == one->status->id) continue;
      const std::string route = known.route_to(member.address);
      advertised_by_route_[route] = member.address;
      begin(route, false);
    }
  }

  asio::awaitable<Result<std::string>> ask_for_list(const Examination* one) {
    client::Members& only = targets_.emplace_back(std::vector<std::string>(1, one->address));
    const auto http = client::HttpClient::for_one_round(io_.get_executor(), only, options_.timeout);
    client::HttpCall call{.target = "/v1/problems?" + query_};
    const std::string& scope = options_.problem.scope;
    if (!scope.empty()) call.target += (query_.empty() ? "scope=" : "&scope=") + scope;
    client::HttpTerms terms;
    const auto served = co_await http->call(std::move(call), std::move(terms));
    co_return served ? json_about_logs(*served) : served.error().last.and_then(json_about_logs);
  }

  const Options& options_;
  const std::string query_;
  // The coroutines refer to the items of these two, which therefore outlive the io_context.
  std::deque<Examination> all_;
  std::deque<client::Members> targets_;
  // A member that does not respond at its published port is asked at its advertised address.
  std::map<std::string, std::string> advertised_by_route_;
  std::size_t in_flight_ = 0;
  bool has_list_ = false;
  asio::io_context io_{1};
};

}  // namespace

std::vector<Examination> survey(const Options& options, const std::string& query) {
  return Survey(options, query).run();
}

}  // namespace bellwether::ctl
