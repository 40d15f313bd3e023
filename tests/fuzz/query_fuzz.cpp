// The query of a URL, with and without the headers that go with it. What is found is what stands there.
#include <charconv>
#include <string>

#include "api/http/query_names.hpp"
#include "api/native/calls.hpp"
#include "api/native/message_query.hpp"
#include "api/native/topics/job_query.hpp"
#include "base/assert.hpp"
#include "input.hpp"
#include "protocol/job_calls.hpp"

namespace {

using namespace bellwether;

// A value lies in the query, behind its name.
void look_up(std::string_view query, std::string_view name) {
  const auto value = http::query_value(query, name);
  if (!value) return;
  BELLWETHER_ASSERT(value->find('&') == std::string_view::npos);
  const std::string written = std::string(name) + "=" + std::string(*value);
  BELLWETHER_ASSERT(query.find(value->empty() ? name : std::string_view(written)) != std::string_view::npos);
}

void read_as_job_call(const std::string& action, const std::string& query) {
  http::Request request;
  request.target = "/v1/groups/mailers/emails/" + action + "?" + query;
  const auto call = http::read_job_call(request);
  if (!call) {
    BELLWETHER_ASSERT(call.error().status == 400 && !call.error().why.message.empty());
    return;
  }
  BELLWETHER_ASSERT(call->limit <= jobs_per_call_max && call->wait_ms <= job_wait_ms_max);
  BELLWETHER_ASSERT(call->receipts.size() <= jobs_per_call_max &&
                    call->receipts.empty() == (action == "take"));
  for (const std::string& text : call->receipts) {
    const auto receipt = JobReceipt::read(text, "");
    BELLWETHER_ASSERT(!receipt || receipt->text("") == text);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input input(data, size);
  const std::uint8_t with = input.byte();
  http::Request request;
  if ((with & 1) != 0) request.headers.push_back({"accept", "text/event-stream"});
  if ((with & 2) != 0) request.headers.push_back({"last-event-id", input.text(input.byte() % 32)});
  const std::string query = input.text(size);
  for (const std::string_view name : {"from", "limit", "follow", "verbose", ""}) look_up(query, name);
  for (const char* action : {"take", "accept"}) read_as_job_call(action, query);
  const auto read = http::read_message_query(request, query, 1'800'000'000'000);
  if (const auto* refusal = std::get_if<http::Refusal>(&read)) {
    BELLWETHER_ASSERT(refusal->status == 400 && !refusal->why.message.empty());
    return 0;
  }
  const auto& asked = std::get<http::MessageQuery>(read);
  const auto from = http::query_value(query, "from");
  const bool is_number = from && from->find_first_not_of("0123456789") == std::string_view::npos;
  if (is_number) BELLWETHER_ASSERT(asked.tail.from.kind == ReadFrom::Kind::offset);
  const bool has_place = from || http::query_value(query, "since");
  if (!has_place && request.headers.empty()) BELLWETHER_ASSERT(asked.tail.from == ReadFrom{});
  return 0;
}
