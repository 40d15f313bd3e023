#include "api/http/topics/job_query.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "api/http/calls.hpp"
#include "api/http/query_names.hpp"
#include "api/http/topics/group_bodies.hpp"
#include "api/http/topics/topic_bodies.hpp"
#include "protocol/job_calls.hpp"
#include "settings/amount.hpp"

namespace bellwether::http {
namespace {

tl::expected<JobsRequest, Refusal> with_take_parameters(JobsRequest call, std::string_view query) {
  constexpr std::array<std::string_view, 2> parameters = {"limit", "wait"};
  if (auto refusal = refuse_misspelt(query, parameters)) return tl::unexpected(*std::move(refusal));
  call.limit = number_of(query_value(query, "limit").value_or("1")).value_or(0);
  if (call.limit < 1 || call.limit > jobs_per_call_max)
    return not_understood("limit is not a number from 1 to 100", "take more jobs by several calls");
  const auto wait =
      settings::read_duration(decoded(query_value(query, "wait").value_or("0")), std::chrono::seconds(1));
  if (!wait || *wait > std::chrono::milliseconds(job_wait_ms_max))
    return not_understood("wait is not a duration of at most 60s", "write wait=20s");
  call.wait_ms = static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(*wait).count());
  return call;
}

tl::expected<JobsRequest, Refusal> with_receipts(JobsRequest call, std::string_view query) {
  constexpr std::string_view hint =
      "send receipt=R in the query as take has returned it, or up to 100 receipts with commas between them";
  // A second parameter of this name would be ignored, and its job would run again.
  if (query.find("receipt=") != query.rfind("receipt=")) return not_understood("receipt is repeated", hint);
  for_each_item(decoded(query_value(query, "receipt").value_or("")),
                [&call](std::string_view receipt) { call.receipts.emplace_back(receipt); });
  if (call.receipts.empty()) return not_understood("receipt is missing", hint);
  if (call.receipts.size() > jobs_per_call_max) return not_understood("there are too many receipts", hint);
  if (!std::ranges::all_of(call.receipts, JobReceipt::is_well_formed))
    return not_understood("that is not a receipt, so nothing was changed", hint);
  return call;
}

}  // namespace

tl::expected<JobsRequest, Refusal> read_job_call(const Request& request) {
  using enum JobsRequest::Action;
  auto group = group_in_path(request);
  if (!group) return tl::unexpected(group.error());
  auto topic = log_in_path(request);
  if (!topic) return tl::unexpected(topic.error());
  const auto [path, query] = target_of(request);
  const JobsRequest::Action action = path.ends_with("/take")      ? take
                                     : path.ends_with("/accept")  ? accept
                                     : path.ends_with("/release") ? release
                                     : path.ends_with("/reject")  ? reject
                                                                  : renew;
  JobsRequest call{action, Bytes::of(*std::move(group)), *std::move(topic)};
  return action == take ? with_take_parameters(std::move(call), query)
                        : with_receipts(std::move(call), query);
}

}  // namespace bellwether::http
