#include "api/native/topics/job_query.hpp"

#include <algorithm>
#include <optional>
#include <ranges>
#include <string>
#include <vector>

#include "api/http/query_names.hpp"
#include "api/http/request.hpp"
#include "api/native/topics/group_bodies.hpp"
#include "api/native/topics/topic_bodies.hpp"
#include "base/percent.hpp"
#include "base/utf8.hpp"
#include "protocol/job_calls.hpp"
#include "protocol/topic_name.hpp"
#include "settings/amount.hpp"

namespace bellwether::http {
namespace {

// Returns nullopt unless the value is a duration of at most `ms_max`. A bare number counts seconds.
std::optional<std::uint64_t> milliseconds_in(std::string_view value, std::uint64_t ms_max) {
  const auto duration = settings::read_duration(percent_decoded(value), std::chrono::seconds(1));
  if (!duration || *duration > std::chrono::milliseconds(ms_max)) return std::nullopt;
  return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(*duration).count());
}

// Libraries encode a blank as a plus sign. The reason travels in JSON, so bytes that are not UTF-8 are replaced.
std::string reason_in(std::string_view query) {
  std::string encoded(query_value(query, "reason").value_or(""));
  std::ranges::replace(encoded, '+', ' ');
  std::string reason = as_utf8(percent_decoded(encoded));
  reason.resize(std::min<std::size_t>(reason.size(), job_reason_bytes_max));
  // The cut may have split the last character.
  while (!is_utf8(reason)) reason.pop_back();
  return reason;
}

std::expected<JobsRequest, Refusal> with_take_parameters(JobsRequest call, std::string_view query) {
  call.limit = number_of(query_value(query, "limit").value_or("1")).value_or(0);
  if (call.limit < 1 || call.limit > jobs_per_call_max)
    return not_understood("limit is not a number from 1 to 100", "take more jobs by several calls");
  const auto wait_ms = milliseconds_in(query_value(query, "wait").value_or("0"), job_wait_ms_max);
  if (!wait_ms) return not_understood("wait is not a duration of at most 60s", "write wait=20s");
  call.wait_ms = *wait_ms;
  return call;
}

std::expected<JobsRequest, Refusal> with_claim_parameters(JobsRequest call, std::string_view query) {
  call.holder = number_of(query_value(query, "holder").value_or("")).value_or(0);
  call.delay_ms = milliseconds_in(query_value(query, "for").value_or(""), job_wait_ms_max);
  if (call.holder == 0 || !call.delay_ms)
    return not_understood("a claim needs a positive holder, and a duration of at most 60s",
                          "write holder=7&for=15s");
  return call;
}

std::expected<JobsRequest, Refusal> with_release_parameters(JobsRequest call, std::string_view query) {
  if (const auto delay = query_value(query, "delay")) {
    call.delay_ms = milliseconds_in(*delay, job_delay_ms_max);
    if (!call.delay_ms) return not_understood("delay is not a duration of at most 1h", "write delay=10m");
  }
  call.is_unstarted = has_flag(query, "unstarted");
  return call;
}

std::expected<JobsRequest, Refusal> with_receipts(JobsRequest call, std::string_view query) {
  constexpr std::string_view hint =
      "send receipt=R in the query as take has returned it, or up to 100 receipts with commas between them";
  for_each_item(percent_decoded(query_value(query, "receipt").value_or("")),
                [&call](std::string_view receipt) { call.receipts.emplace_back(receipt); });
  if (call.receipts.empty()) return not_understood("receipt is missing", hint);
  if (call.receipts.size() > jobs_per_call_max) return not_understood("there are too many receipts", hint);
  if (!std::ranges::all_of(call.receipts, JobReceipt::is_well_formed))
    return not_understood("that is not a receipt, so nothing was changed", hint);
  if (call.action == JobsRequest::Action::release || call.action == JobsRequest::Action::reject)
    call.reason = reason_in(query);
  if (call.action == JobsRequest::Action::release) return with_release_parameters(std::move(call), query);
  return call;
}

// A topic's name has no comma, so the path of a `take` can list several (PA3).
std::expected<std::vector<std::string>, Refusal> topics_in_path(const Request& request, bool is_take) {
  const std::string list = percent_decoded(name_in_path(request, 3));
  if (!list.contains(','))
    return log_in_path(request).transform([](const std::string& name) { return std::vector{name}; });
  if (!is_take) return not_understood("only take has several topics", "name the topic of the job");
  std::vector<std::string> names;
  for (const auto item : std::views::split(list, ',')) {
    std::string name(item.begin(), item.end());
    if (!is_log_name(name)) return not_understood("the path has an invalid topic name", log_name_rule);
    if (std::ranges::contains(names, name))
      return not_understood("the path names a topic twice",
                            "list each topic once, the most urgent one first");
    if (names.size() == topics_per_take_max)
      return not_understood("the path has more than 8 topics", "use fewer priorities");
    names.push_back(std::move(name));
  }
  return names;
}

}  // namespace

std::expected<JobsRequest, Refusal> read_job_call(const Request& request) {
  using enum JobsRequest::Action;
  auto group = group_in_path(request);
  if (!group) return std::unexpected(group.error());
  const auto [path, query] = target_of(request);
  const JobsRequest::Action action = path.ends_with("/take")      ? take
                                     : path.ends_with("/accept")  ? accept
                                     : path.ends_with("/release") ? release
                                     : path.ends_with("/reject")  ? reject
                                     : path.ends_with("/claim")   ? claim
                                                                  : renew;
  const auto topics = topics_in_path(request, action == take);
  if (!topics) return std::unexpected(topics.error());
  JobsRequest call{action, Bytes::of(*std::move(group)), topics->front()};
  call.later_topics.assign(topics->begin() + 1, topics->end());
  if (action == claim) return with_claim_parameters(std::move(call), query);
  return action == take ? with_take_parameters(std::move(call), query)
                        : with_receipts(std::move(call), query);
}

}  // namespace bellwether::http
