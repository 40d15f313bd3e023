#include "api/native/topics/redrive_route.hpp"

#include <asio/this_coro.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "api/http/query_names.hpp"
#include "api/http/request.hpp"
#include "api/native/topics/group_bodies.hpp"
#include "api/native/topics/local_cluster.hpp"
#include "base/printable.hpp"
#include "protocol/json_writer.hpp"
#include "redrive/redrive.hpp"
#include "service/audit.hpp"
#include "service/rights.hpp"

namespace bellwether::http {
namespace {

// The response has to come before a proxy gives up.
constexpr std::uint64_t redriven_letters_max = 10'000;
// Each run has a thread.
constexpr std::size_t member_redrives_max = 4;
constexpr std::size_t named_left_out_max = 10;

// Each run holds a copy of the returned pointer, so its use count tells how many are running.
const std::shared_ptr<bool>& running_redrives() {
  static const auto mark = std::make_shared<bool>();
  return mark;
}

std::expected<redrive::Terms, Refusal> read_redrive_terms(const Request& request) {
  const auto group = group_in_path(request);
  if (!group) return std::unexpected(group.error());
  if (const auto why = service::refuse(request.grant, service::OfGroup{*group}))
    return std::unexpected(Refusal{403, *why});
  const std::string_view query = target_of(request).query;
  const auto typed = query_value(query, "limit");
  const std::uint64_t limit = typed ? number_of(*typed).value_or(0) : redriven_letters_max;
  if (limit < 1 || limit > redriven_letters_max)
    return std::unexpected(refuse(400, ErrorCode::bad_packet, "limit is not a number from 1 to 10000",
                                  "redrive more by several calls"));
  return redrive::Terms{.group = *group,
                        .limit = limit,
                        .is_dry_run = has_flag(query, "dry_run"),
                        .accepts_other_readers = has_flag(query, "force")};
}

std::string json_of_redrive(const redrive::Terms& terms, const redrive::Report& report,
                            const std::vector<std::string>& left_out) {
  JsonWriter out;
  out.open_object()
      .number("redriven", report.jobs)
      .number("left_out", report.left_out)
      .flag("dry_run", terms.is_dry_run);
  if (report.lost > 0) out.number("lost", report.lost).flag("lost_is_upper_bound", report.is_lost_a_bound);
  if (!report.doubt.empty()) out.text("other_readers", report.doubt);
  out.open_list("warnings");
  for (const std::string& sentence : left_out) out.item(std::string_view(sentence));
  return out.close_list().close_object().take_line();
}

Refusal refusal_of_redrive(const redrive::Report& report, const LocalCluster& cluster) {
  if (report.end == redrive::Report::End::refused)
    return refuse(409, ErrorCode::refused, "nothing was changed, because " + report.doubt,
                  "add force=true to append the jobs anyway");
  Refusal refusal = cluster.cause_of(report.error);
  if (report.end == redrive::Report::End::unprepared) refusal.why.message.insert(0, "nothing was changed: ");
  if (report.end == redrive::Report::End::incomplete)
    refusal.why.message.insert(0, "the redrive is incomplete, and another run goes on with it: ");
  return refusal;
}

}  // namespace

asio::awaitable<Response> redrive_group(Request request, Manner& /*manner*/, Exchange& exchange) {
  service::Service& service = exchange.service();
  const auto terms = read_redrive_terms(request);
  if (!terms) co_return response_of(terms.error());
  if (service.logs() == nullptr) co_return response_of(Refusal{503, service::not_joined_yet()});
  // A member that stops first finishes its runs, because a run that ends before its commit duplicates jobs.
  const auto ticket = service.forwarded_writes().admit();
  if (!ticket)
    co_return response_of(refuse(503, ErrorCode::leaving, "this member is stopping", "ask another member"));
  if (std::cmp_greater(running_redrives().use_count(), member_redrives_max))
    co_return response_of(
        refuse(429, ErrorCode::busy, "this member runs too many redrives", "try again soon"));
  const std::shared_ptr<bool> running = running_redrives();

  redrive::Report report;
  std::vector<std::string> left_out;
  redrive::Events events;
  events.on_left_out = [&left_out](const std::string& sentence) {
    if (left_out.size() < named_left_out_max) left_out.push_back(sentence);
  };
  const auto executor = co_await asio::this_coro::executor;
  LocalCluster cluster(request, exchange, executor);
  std::function<void()> work = [&] { report = redrive::run(cluster, *terms, events); };
  const bool has_finished = co_await cluster.run(std::move(work));
  // The client has gone, so nobody gets this response.
  if (!has_finished) co_return Response();

  const bool is_done = report.end == redrive::Report::End::done;
  if (!terms->is_dry_run && (is_done || report.jobs > 0)) {
    const std::string what = std::string(is_done ? "redrove " : "redrove up to ") +
                             std::to_string(report.jobs) + " of the dead letters of the group " +
                             printable(terms->group);
    service.audit(service::audit_line(request.grant.get(), request.client, "HTTP", what));
  }
  if (!is_done) co_return response_of(refusal_of_redrive(report, cluster));
  Response response{200, "application/json", json_of_redrive(*terms, report, left_out), {}};
  co_return response;
}

}  // namespace bellwether::http
