// api/kafka/admin_series.hpp: goes through the logs that a request of an administration client names, one after the other, and has each
// changed. A majority confirms this member's table of logs first, so that no answer says of a log that it is missing, or there, because
// this member lags (KA11).
// Errors:  each log has its own verdict. Once the cluster itself has failed, the remaining logs get that verdict without another wait.
// Cost:    one log in each step of the I/O thread (CA2).
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "api/kafka/calls.hpp"
#include "protocol/log_change.hpp"
#include "state/logs.hpp"

namespace bellwether::kafka {

struct Verdict {
  Code code = Code::none;
  std::optional<std::string> why = {};
};

// A plan is a change, or the verdict for a log that is to stay as it is.
using Plan = std::variant<Verdict, ChangeLogRequest>;

struct Series {
  std::size_t count = 0;
  // Nothing is changed, and a plan that is a change counts as done.
  bool only_validates = false;
  std::function<Plan(std::size_t)> plan = {};
  std::function<void(std::size_t, Verdict)> note = {};
  std::function<void()> finish = {};
};
void run_series(const asio::any_io_executor& executor, const CallPtr& call, Series series);

// Adds a call whose request has `items` and `only_validates`. Each item has `Plan plan(const Call&)`, and
// `result(const Call&, Verdict)`, which makes one of the answer's `results`.
template <typename Request, typename Answer>
void add_series(Calls& calls, const asio::any_io_executor& executor, const Row& row) {
  calls.add<Request>(row, [executor](const CallPtr& call, Request request) {
    const auto asked = std::make_shared<Request>(std::move(request));
    const auto answer = std::make_shared<Answer>();
    answer->results.reserve(asked->items.size());
    Series series{.count = asked->items.size(), .only_validates = asked->only_validates};
    series.plan = [call, asked](std::size_t at) { return asked->items[at].plan(*call); };
    series.note = [call, asked, answer](std::size_t at, Verdict verdict) {
      answer->results.push_back(asked->items[at].result(*call, std::move(verdict)));
    };
    series.finish = [call, answer] {
      // The result for one log may have a dozen settings.
      const Cost cost{.records = 12 * answer->results.size(), .bytes = call->request_bytes()};
      call->answer(std::move(*answer), cost);
    };
    run_series(executor, call, std::move(series));
  });
}

// Puts what the node has refused into Kafka's codes.
Verdict verdict_of(const ErrorAnswer& error);

// Returns the log for a client that wants to change it. Whoever may not learns nothing about which logs there are.
tl::expected<const state::NamedLog*, Verdict> log_to_change(const Call& call, std::string_view name);
// Returns why `messages` cannot be changed.
Verdict messages_is_fixed();

}  // namespace bellwether::kafka
