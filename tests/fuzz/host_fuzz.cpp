// The body of PUT /v1/hosts/NAME. A member stores whatever it accepts, and then finds the catalog equal to
// it.
#include <string>
#include <variant>

#include "api/catalog/edit.hpp"
#include "api/consul/registration.hpp"
#include "base/assert.hpp"
#include "input.hpp"

namespace {

using namespace bellwether;

void run_on(state::Store& store, const command::Command& command) {
  std::string bytes;
  command::write(bytes, command);
  const CommandGroup group{.count = 1, .bytes = static_cast<std::uint32_t>(bytes.size())};
  state::Store::Outcomes outcomes;
  store.run(1, Commands{{group}}, std::as_bytes(std::span(bytes)), &outcomes);
  BELLWETHER_ASSERT(outcomes.front().front().verdict == Outcome::Verdict::done);
}

void store_host(state::Store& store, const std::vector<catalog::Instance>& wanted) {
  // Each step writes or removes at least one instance.
  for (std::size_t step = 0; step <= 2 * catalog::host_services_max + 2; ++step) {
    std::vector<catalog::Instance> found;
    for (const catalog::Place& place : catalog::places_of_host(store, wanted.front().member)) {
      if (auto instance = catalog::find(store, place)) found.push_back(*std::move(instance));
    }
    const catalog::Registry::Planned planned = catalog::plan_host(store, std::move(found), wanted, {});
    BELLWETHER_ASSERT(planned.has_value());
    if (!*planned) return;
    const catalog::Edit edit(**planned, store);
    BELLWETHER_ASSERT(edit.changes_something());
    run_on(store, edit.transaction());
  }
  BELLWETHER_ASSERT(false);
}

}  // namespace

// Each line is the next state of one host.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text = fuzz::Input(data, size).text(size);
  state::Store store;
  for (std::size_t first = 0, end = 0; first < text.size(); first = end + 1) {
    end = std::min(text.find('\n', first), text.size());
    auto read = consul::read_host(std::string_view(text).substr(first, end - first));
    if (const auto* refusal = std::get_if<http::Response>(&read)) {
      BELLWETHER_ASSERT(refusal->status >= 400 && !refusal->body.empty());
      continue;
    }
    auto& host = std::get<catalog::HostState>(read);
    host.name = "web1";
    const std::vector<catalog::Instance> wanted = catalog::instances_of(std::move(host));
    store_host(store, wanted);
    BELLWETHER_ASSERT(catalog::count_services(store) == wanted.size() - 1);
  }
  return 0;
}
