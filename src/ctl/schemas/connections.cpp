#include "ctl/schemas/connections.hpp"

#include <asio/steady_timer.hpp>
#include <memory>
#include <optional>
#include <random>
#include <utility>

#include "base/base64.hpp"
#include "client/http_client.hpp"
#include "ctl/complete.hpp"
#include "transport/backoff.hpp"
#include "transport/http_caller.hpp"

namespace bellwether::ctl {
namespace {

constexpr transport::Backoff::Range registry_retry_waits{std::chrono::milliseconds(100),
                                                         std::chrono::milliseconds(1000)};
constexpr std::size_t registry_response_bytes_max = std::size_t{64} << 20;

// Every error of a registry has this field, and those of other servers do not.
bool is_registry_error(const transport::HttpResponse& response) {
  return response.body.find("\"error_code\"") != std::string::npos;
}

// Paces the retries of one call.
class RetryPace {
 public:
  RetryPace(asio::io_context& io, std::chrono::milliseconds timeout)
      : io_(io), until_(std::chrono::steady_clock::now() + timeout) {}

  std::chrono::steady_clock::time_point until() const { return until_; }

  // Returns false at once if the timeout would expire before the next attempt.
  bool wait() {
    if (!backoff_) backoff_.emplace(registry_retry_waits, std::random_device{}());
    const auto next = std::chrono::steady_clock::now() + backoff_->next();
    if (next >= until_) return false;
    // A signal may cut the wait short, which does no harm.
    std::error_code ignored;
    asio::steady_timer(io_, next).wait(ignored);
    return true;
  }

 private:
  asio::io_context& io_;
  const std::chrono::steady_clock::time_point until_;
  std::optional<transport::Backoff> backoff_;
};

class ClusterConnection {
 public:
  ClusterConnection(std::vector<std::string> members, std::chrono::milliseconds timeout)
      : timeout_(timeout),
        members_(std::move(members)),
        http_(std::make_shared<client::HttpClient>(io_.get_executor(), members_, std::random_device{}())) {}

  Result<transport::HttpResponse> call(const client::HttpCall& request) {
    RetryPace pace(io_, timeout_);
    const client::HttpTerms terms{
        .until = pace.until(), .is_unsupported = lacks_registry, .ends_if_all_refuse = true};
    for (;;) {
      io_.restart();
      auto outcome = complete(io_, http_->call(request, terms));
      if (outcome) return transport::HttpResponse(*std::move(outcome));
      const client::HttpFailure& failed = outcome.error();
      if (failed.last && lacks_registry(*failed.last)) {
        return failure(std::errc::not_supported,
                       failed.last->member + " has no schema registry; name a member with --clusterip");
      }
      if (failed.error.code == std::errc::operation_not_permitted || !pace.wait())
        return std::unexpected(failed.error);
    }
  }

 private:
  static bool lacks_registry(const client::MemberResponse& response) {
    return response.status == 404 && !is_registry_error(response);
  }

  const std::chrono::milliseconds timeout_;
  client::Members members_;
  asio::io_context io_{1};
  const std::shared_ptr<client::HttpClient> http_;
};

class RegistryConnection {
 public:
  RegistryConnection(transport::Url url, std::string_view credentials, std::chrono::milliseconds timeout)
      : url_(std::move(url)), timeout_(timeout), caller_(io_.get_executor(), url_, timeout) {
    caller_.allow_proxy();
    if (!credentials.empty()) headers_ += "Authorization: Basic " + to_base64(credentials) + "\r\n";
  }

  Result<transport::HttpResponse> call(const client::HttpCall& request) {
    RetryPace pace(io_, timeout_);
    for (;;) {
      auto response = attempt(request);
      if (response) has_responded_ = true;
      // A server that has never responded is probably misspelt, so the user learns of it at once.
      const bool may_heal = response ? response->status == 429 || response->status >= 500 : has_responded_;
      if (!may_heal || !pace.wait()) return response;
    }
  }

 private:
  static std::optional<transport::HttpCaller::Objection> objection_to(
      const transport::HttpResponse& response) {
    if (response.status == 200) return std::nullopt;
    return transport::HttpCaller::Objection{"it responds with the status " + std::to_string(response.status),
                                            is_registry_error(response)};
  }

  Result<transport::HttpResponse> attempt(const client::HttpCall& request) {
    transport::HttpCaller::Request sent{.method = request.method,
                                        .target = url_.path + request.target,
                                        .headers = headers_,
                                        .body = Bytes::copy_of(request.body),
                                        .response_bytes_max = registry_response_bytes_max,
                                        .objection_to = objection_to};
    if (!request.body.empty()) sent.headers += "Content-Type: application/vnd.schemaregistry.v1+json\r\n";
    io_.restart();
    auto parser = complete(io_, caller_.call(std::move(sent)));
    if (!parser) return failure(parser.error().code, url_.text() + ": " + parser.error().what);
    if (parser->is_complete()) return std::move(parser->response());
    return failure(std::errc::protocol_error,
                   url_.text() + ": " +
                       caller_.with_routes(parser->response().status == 0
                                               ? "it sends no HTTP response; does it need https?"
                                               : "its response is cut off, or longer than 64 MiB"));
  }

  const transport::Url url_;
  const std::chrono::milliseconds timeout_;
  std::string headers_ = "Accept: application/vnd.schemaregistry.v1+json, application/json\r\n";
  asio::io_context io_{1};
  transport::HttpCaller caller_;
  bool has_responded_ = false;
};

}  // namespace

RegistryCall connect_to_cluster(std::vector<std::string> members, std::chrono::milliseconds timeout) {
  const auto connection = std::make_shared<ClusterConnection>(std::move(members), timeout);
  return [connection](const client::HttpCall& request) { return connection->call(request); };
}

Result<transport::Url> parse_registry_url(std::string_view text) {
  const auto refuse = [](const std::string& why) {
    return failure(std::errc::invalid_argument, "the URL of --registry " + why);
  };
  if (text.find('@') != std::string_view::npos)
    return refuse("names a user; put USER:PASSWORD into the variable REGISTRY_AUTH instead");
  auto url = transport::parse_url(text);
  if (!url) return refuse(url.error());
  if (url->path.find('?') != std::string::npos) return refuse("has a query; give only the registry's root");
  // The targets of the calls begin with a slash of their own.
  while (url->path.ends_with('/')) url->path.pop_back();
  return *std::move(url);
}

RegistryCall connect_to_registry(transport::Url url, std::string_view credentials,
                                 std::chrono::milliseconds timeout) {
  const auto connection = std::make_shared<RegistryConnection>(std::move(url), credentials, timeout);
  return [connection](const client::HttpCall& request) { return connection->call(request); };
}

}  // namespace bellwether::ctl
