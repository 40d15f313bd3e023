#include "api/kafka/calls.hpp"

#include <string>
#include <vector>

#include "base/assert.hpp"

namespace bellwether::kafka {
namespace {

// The name and version of the client's software are of no use here.
struct ApiVersionsRequest {
  void fields(Wire& io) {
    if (!io.from(3)) return;
    io.constant(std::string_view());
    io.constant(std::string_view());
  }
};

struct ApiVersionsAnswer {
  struct Versions {
    Row row;
    void fields(Wire& io) {
      io.field(row.key);
      io.field(row.first);
      io.field(row.last);
    }
  };
  Code error = Code::none;
  std::vector<Versions> calls;

  void fields(Wire& io) {
    io.field(error);
    io.field(calls);
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle time
  }
};

}  // namespace

void Calls::add_entry(const Row& row, std::function<Begin(Wire&)> read) {
  const StepName step("Kafka/" + std::string(row.name));
  const bool is_new = entries_.emplace(row.key, Entry{row, step, std::move(read)}).second;
  BELLWETHER_ASSERT(is_new);
}

const Calls::Entry* Calls::find(std::int16_t key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() ? nullptr : &found->second;
}

void add_api_versions(Calls& calls) {
  static constexpr Row row{.key = api_versions_key,
                           .name = "ApiVersions",
                           .last = 4,
                           .flexible_from = 3,
                           .is_for_strangers = true};
  calls.add<ApiVersionsRequest>(row, [&calls](const CallPtr& call, ApiVersionsRequest) {
    ApiVersionsAnswer answer;
    for (const auto& [key, entry] : calls.all()) answer.calls.push_back({entry.row});
    if (call->version().number <= row.last) return call->answer(std::move(answer));
    // A newer client learns from the oldest form of the answer which version to ask in (KIP-511).
    answer.error = Code::unsupported_version;
    call->send(encode(answer, Version()));
  });
}

}  // namespace bellwether::kafka
