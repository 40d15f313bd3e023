#include "ctl/jobs/record.hpp"

#include <nlohmann/json.hpp>
#include <utility>

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;
using std::chrono::seconds;

// A person may have changed the record. What lies beyond some thousand years could not be reckoned with.
std::int64_t number_in(const Json& object, const char* name) {
  constexpr std::int64_t number_max = std::int64_t{1} << 48;
  const auto number = object.at(name).get<std::int64_t>();
  if (number > number_max || number < -number_max) throw Json::out_of_range::create(401, "no time", nullptr);
  return number;
}

Time time_in(const Json& object, const char* name) { return Time(Span(number_in(object, name))); }

std::int64_t in_ms(Time time) { return time.time_since_epoch().count(); }

Json json_of(const Plan& plan) {
  Json attempts = Json::array();
  for (const Attempt& attempt : plan.attempts)
    attempts.push_back({{"period", attempt.period},
                        {"called_ms", in_ms(attempt.called)},
                        {"succeeded", attempt.has_succeeded}});
  Json json = {
      {"first_ms", in_ms(plan.first)}, {"every_ms", plan.every.count()}, {"attempts", std::move(attempts)}};
  if (plan.last_success) json["last_success"] = plan.last_success->time_since_epoch().count();
  return json;
}

std::optional<Plan> plan_in(const Json& record) {
  const auto found = record.find("plan");
  if (found == record.end()) return std::nullopt;
  Plan plan{.first = time_in(*found, "first_ms"), .every = Span(number_in(*found, "every_ms"))};
  if (plan.every < seconds(1)) return std::nullopt;
  if (found->contains("last_success"))
    plan.last_success = std::chrono::sys_seconds(seconds(number_in(*found, "last_success")));
  for (const Json& attempt : found->at("attempts")) {
    plan.attempts.push_back({.period = attempt.at("period"),
                             .called = time_in(attempt, "called_ms"),
                             .has_succeeded = attempt.at("succeeded")});
  }
  return plan;
}

}  // namespace

std::string to_text(const JobRecord& record) {
  Json json = {{"machine", record.machine},
               {"process", record.process},
               {"session", record.session},
               {"started_ms", in_ms(record.started)}};
  if (record.ended) {
    json["ended_ms"] = in_ms(*record.ended);
    json["status"] = record.status;
  }
  if (record.plan) json["plan"] = json_of(*record.plan);
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<JobRecord> read_job_record(std::string_view text) try {
  const Json json = Json::parse(text);
  JobRecord record{.machine = json.at("machine"),
                   .process = json.at("process"),
                   .session = json.at("session"),
                   .started = time_in(json, "started_ms"),
                   .ended = {},
                   .status = json.value("status", 0),
                   .plan = plan_in(json)};
  if (json.contains("ended_ms")) record.ended = time_in(json, "ended_ms");
  return record;
} catch (const Json::exception&) {
  return std::nullopt;
}

}  // namespace bellwether::ctl
