#include "client/blocking_query.hpp"

namespace bellwether::client {

asio::awaitable<HttpClient::Outcome> BlockingQuery::next(HttpClient& http,
                                                         std::function<HttpTerms()> terms_of_read) {
  constexpr std::chrono::seconds wait{60};
  // A member that is stopping or full responds to every query at once, and must not be asked without a pause.
  constexpr std::chrono::milliseconds pause_without_change{50};
  for (;;) {
    HttpCall call{.target = target_};
    HttpTerms terms = terms_of_read();
    const bool waits = !member_.empty();
    if (waits) {
      call.target += "&index=" + index_ + "&wait=" + std::to_string(wait.count()) + "s";
      terms = terms_of_waiting(member_, wait, terms.cancellation);
    }
    HttpClient::Outcome served = co_await http.call(std::move(call), terms);
    const std::string index = served ? index_of(*served) : std::string();
    member_ = index.empty() ? std::string() : served->member;
    if (index.empty() ? !waits : index != std::exchange(index_, index)) co_return served;
    co_await pause_for(pause_without_change, terms.cancellation);
  }
}

}  // namespace bellwether::client
