// A Client's calls for services. An announcement is a service with a TTL check (docs/services.md), which the
// client's thread updates at any member. The service stays healthy even if the member that registered it
// dies.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>

#include "library/background_task.hpp"
#include "library/client_state.hpp"
#include "library/query_watch.hpp"
#include "library/store_calls.hpp"

namespace bellwether {
namespace {

using library::Served;

constexpr std::chrono::seconds announcement_ttl{10};
constexpr std::chrono::seconds announcement_reports_every{3};

std::string query_for_service(std::string_view service) {
  return "/v1/health/service/" + client::percent_encoded(service) + "?passing";
}

// After a retry or a restart, an instance may be registered at two members. It is listed only once.
Expected<std::vector<Instance>> instances_in(const Served& served) {
  std::vector<Instance> found;
  try {
    for (const nlohmann::json& entry : nlohmann::json::parse(served.body)) {
      const nlohmann::json& service = entry.at("Service");
      Instance instance{.host = service.at("Address"), .port = service.at("Port"), .id = service.at("ID")};
      if (instance.host.empty()) instance.host = entry.at("Node").at("Address");
      for (const nlohmann::json& tag : service.at("Tags")) instance.tags.push_back(tag);
      found.push_back(std::move(instance));
    }
  } catch (const nlohmann::json::exception&) {
    return library::foreign_answer_error(served);
  }
  const auto place_of = [](const Instance& each) { return std::tie(each.id, each.host, each.port); };
  std::ranges::stable_sort(found, {}, place_of);
  const auto is_same = [&](const Instance& left, const Instance& right) {
    return place_of(left) == place_of(right);
  };
  found.erase(std::unique(found.begin(), found.end(), is_same), found.end());
  return found;
}

// A loopback address is useless to other machines. But then the member runs on this machine, and knows the
// name by which others reach it.
std::string own_host_by(const Served& self) {
  if (!self.own_host.starts_with("127.") && self.own_host != "::1") return self.own_host;
  try {
    return nlohmann::json::parse(self.body).at("Member").at("Addr");
  } catch (const nlohmann::json::exception&) {
    return {};
  }
}

// Registers one instance, updates its check, and deregisters it, all on the client's thread.
class Announcer {
 public:
  Announcer(library::Runtime& runtime, std::string_view service, Instance instance)
      : runtime_(runtime), service_(service), instance_(std::move(instance)) {}

  asio::awaitable<Expected<void>> begin() {
    if (instance_.host.empty()) {
      client::HttpCall any{.target = "/v1/agent/self"};
      const Expected<Served> served =
          co_await library::ask_store(runtime_, std::move(any), runtime_.closing());
      if (!served) co_return served.error();
      instance_.host = own_host_by(*served);
      if (instance_.host.empty()) co_return library::foreign_answer_error(*served);
    }
    if (instance_.id.empty())
      instance_.id = service_ + "-" + instance_.host + "-" + std::to_string(instance_.port);
    const Expected<Served> served = co_await library::ask_store(runtime_, registration(), runtime_.closing());
    if (!served) co_return served.error();
    if (served->status != 200) co_return library::foreign_answer_error(*served);
    co_return Expected<void>();
  }

  asio::awaitable<void> keep(client::Cancellation ending) {
    std::string trouble;
    for (;;) {
      co_await client::pause_for(announcement_reports_every, ending);
      Expected<Served> served =
          co_await library::ask_store(runtime_, call_about("check/pass/service:", ""), ending);
      // The instance was deregistered, by somebody else or because it was critical for a minute.
      if (served && served->status == 404)
        served = co_await library::ask_store(runtime_, registration(), ending);
      if (ending.is_cancelled()) break;
      const std::string why =
          served ? "" : "others may no longer find " + service_ + ": " + served.error().what();
      if (why != std::exchange(trouble, why) && !served) runtime_.report_waiting(why);
    }
    co_await withdraw();
  }

 private:
  client::HttpCall call_about(const char* verb, const char* query) const {
    return {.method = "PUT",
            .target = std::string("/v1/agent/") + verb + client::percent_encoded(instance_.id) + query};
  }

  // One minute is the shortest time after which the cluster removes a service that is critical.
  client::HttpCall registration() const {
    const nlohmann::json check = {{"TTL", std::to_string(announcement_ttl.count()) + "s"},
                                  {"Status", "passing"},
                                  {"DeregisterCriticalServiceAfter", "1m"}};
    const nlohmann::json body = {{"Name", service_},          {"ID", instance_.id},
                                 {"Address", instance_.host}, {"Port", instance_.port},
                                 {"Tags", instance_.tags},    {"Check", check}};
    return {
        .method = "PUT", .target = "/v1/agent/service/register?replace-existing-checks", .body = body.dump()};
  }

  bool is_listed_in(const Served& served) const {
    const auto found = instances_in(served);
    return found && std::ranges::find(*found, instance_.id, &Instance::id) != found->end();
  }

  // A member removes its own instance with this id, or the only one. If several have one, each is asked.
  asio::awaitable<void> withdraw() {
    client::HttpTerms terms{
        .until = std::chrono::steady_clock::now() +
                 std::min<std::chrono::milliseconds>(runtime_.patience(), library::release_timeout)};
    const client::HttpCall removal = call_about("service/deregister/", "?force");
    const client::HttpCall look{.target = query_for_service(service_)};
    (void)co_await runtime_.http().call(removal, terms);
    const client::HttpClient::Outcome left = co_await runtime_.http().call(look, terms);
    if (!left || !is_listed_in(*left)) co_return;
    const std::vector<std::string> members = runtime_.members().candidates();
    for (const std::string& member : members) {
      terms.only_at = member;
      (void)co_await runtime_.http().call(removal, terms);
    }
  }

  library::Runtime& runtime_;
  const std::string service_;
  Instance instance_;
};

std::optional<ClientError> refuse_instance(std::string_view service, const Instance& instance) {
  if (auto error = library::refuse_name("service's name", service)) return error;
  if (auto error = instance.host.empty() ? std::nullopt : library::refuse_name("host", instance.host))
    return error;
  if (auto error = instance.id.empty() ? std::nullopt : library::refuse_name("id", instance.id)) return error;
  for (const std::string& tag : instance.tags) {
    if (auto error = library::refuse_name("tag", tag)) return error;
  }
  return std::nullopt;
}

}  // namespace

class Announcement::State : public library::BackgroundTask {
 public:
  using BackgroundTask::BackgroundTask;
};

Expected<Announcement> Client::try_announce(std::string_view service, const Instance& instance) {
  if (auto error = refuse_instance(service, instance)) return *std::move(error);
  const auto announcer = std::make_shared<Announcer>(*state_->runtime, service, instance);
  const Expected<void> begun = state_->runtime->wait_for<void>([&] { return announcer->begin(); });
  if (!begun) return begun.error();
  return Announcement(std::make_unique<Announcement::State>(
      state_->runtime,
      [announcer](client::Cancellation ending) { return announcer->keep(std::move(ending)); }));
}

Announcement::Announcement(std::unique_ptr<State> state) : state_(std::move(state)) {}
Announcement::Announcement(Announcement&&) noexcept = default;
Announcement::~Announcement() { library::abandon_if_inherited(state_); }

Announcement& Announcement::operator=(Announcement&& other) noexcept {
  Announcement former(std::move(other));
  std::swap(state_, former.state_);
  return *this;
}

Expected<std::vector<Instance>> Client::try_find(std::string_view service) {
  if (auto error = library::refuse_name("service's name", service)) return *std::move(error);
  const Expected<Served> served =
      library::read_store(*state_->runtime, {.target = query_for_service(service)});
  if (!served) return served.error();
  return instances_in(*served);
}

class ServiceWatch::State : public library::QueryWatch<std::vector<Instance>> {
 public:
  using QueryWatch::QueryWatch;
};

ServiceWatch Client::watch_service(std::string_view service) {
  return ServiceWatch(std::make_unique<ServiceWatch::State>(state_->runtime, query_for_service(service),
                                                            library::refuse_name("service's name", service)));
}

ServiceWatch::ServiceWatch(std::unique_ptr<State> state) : state_(std::move(state)) {}
ServiceWatch::ServiceWatch(ServiceWatch&&) noexcept = default;
ServiceWatch::~ServiceWatch() { library::abandon_if_inherited(state_); }

ServiceWatch& ServiceWatch::operator=(ServiceWatch&& other) noexcept {
  ServiceWatch former(std::move(other));
  std::swap(state_, former.state_);
  return *this;
}

Expected<const std::vector<Instance>*> ServiceWatch::try_next() { return state_->next(instances_in); }

void ServiceWatch::stop() { state_->stop(); }

}  // namespace bellwether
