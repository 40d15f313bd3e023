// Calls identity providers by HTTP.
// Source:  OpenID Connect Discovery 1.0, section 4.
#include <algorithm>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <map>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>
#include <vector>

#include "access/authentication.hpp"
#include "base/printable.hpp"
#include "login/provider_client.hpp"
#include "login/strict_json.hpp"
#include "login/token_messages.hpp"
#include "settings/credentials.hpp"
#include "settings/plain_text.hpp"
#include "transport/coroutine.hpp"
#include "transport/http_caller.hpp"

namespace bellwether::login {
namespace {

using access::Logins;
using ProviderPtr = std::shared_ptr<const Provider>;
using CallerPtr = std::unique_ptr<transport::HttpCaller>;
using transport::HttpResponse;

constexpr std::size_t credential_bytes_max = 16UL * 1024;
constexpr std::chrono::seconds authorities_kept_for{10};
constexpr int status_ok = 200;

struct ProviderRequest {
  std::string url;
  std::string headers = {};
  // A request with a form is a POST.
  std::string form = {};
};

std::unexpected<Error> call_failure(const std::string& url, const std::string& what) {
  return access::deferral(url.substr(0, url.find('?')) + " " + what);
}

// The file is read for each request, because Kubernetes replaces a pod's token every hour.
Result<std::string> credential_in(const std::string& path) {
  const auto text = settings::read_small_file(path, credential_bytes_max);
  if (!text) return access::deferral(text.error().what);
  const std::string_view credential = settings::trimmed(*text);
  if (credential.empty() || std::ranges::any_of(credential, [](unsigned char c) { return c < ' '; }))
    return access::deferral(path + " must have exactly one line");
  return std::string(credential);
}

std::string by_its_route(const transport::HttpCaller& caller, const std::string& what) {
  const std::string clause = caller.with_routes("it " + what);
  return clause == "it " + what ? what : "fails: " + clause;
}

// Each request has a new connection, so HttpCaller never repeats a POST that may have been carried out. It follows no redirect.
// `*kept` is null, or a caller that has served the same provider and URL.
asio::awaitable<Result<HttpResponse>> call_provider(ProviderPtr provider, ProviderRequest request,
                                                    CallerPtr* kept) {
  const auto url = parse_provider_url(request.url);
  if (!url) co_return call_failure(request.url, url.error());
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  if (!*kept) *kept = std::make_unique<transport::HttpCaller>(executor, *url, provider_call_within);
  transport::HttpCaller& caller = **kept;
  caller.trust_only(provider->ca_file);
  caller.allow_proxy();
  const transport::Deadline deadline(executor, provider_call_within + caller.detour_max(),
                                     [&caller] { caller.time_out(); });
  transport::HttpCaller::Request call{
      request.form.empty() ? "GET" : "POST", url->path,
      "Accept: application/json, application/jwk-set+json\r\n" + request.headers,
      Bytes::of(std::move(request.form)), key_set_bytes_max};
  using Objection = transport::HttpCaller::Objection;
  call.objection_to = [is_post =
                           call.method == "POST"](const HttpResponse& response) -> std::optional<Objection> {
    if (response.status == status_ok) return std::nullopt;
    return Objection{"it " + describe_status(response), is_post && is_oauth_error(response)};
  };
  auto parser = co_await caller.call(std::move(call));
  caller.close();
  if (!parser) co_return call_failure(request.url, "fails: " + parser.error().what);
  if (!parser->is_complete())
    co_return call_failure(request.url, "sends no complete HTTP response within 10 s and 256 KiB");
  co_return std::move(parser->response());
}

asio::awaitable<Result<std::string>> get_document(ProviderPtr provider, ProviderRequest request) {
  CallerPtr caller;
  auto response = co_await call_provider(std::move(provider), request, &caller);
  if (!response) co_return std::unexpected(response.error());
  if (response->status != status_ok)
    co_return call_failure(request.url, by_its_route(*caller, describe_status(*response)));
  co_return std::move(response->body);
}

asio::awaitable<Result<Json>> discover(ProviderPtr provider) {
  const std::string& issuer = provider->issuer;
  const ProviderRequest request{issuer.substr(0, issuer.find_last_not_of('/') + 1) +
                                "/.well-known/openid-configuration"};
  const auto text = co_await get_document(provider, request);
  if (!text) co_return std::unexpected(text.error());
  auto document = parse_object(*text);
  if (!document) co_return call_failure(request.url, "sends a document that " + document.error().what);
  if (text_of(*document, "issuer").find("{tenantid}") != std::string::npos)
    co_return call_failure(
        request.url,
        R"(serves all tenants of Entra ID; put your tenant's id into "issuer" in the file of --logins)");
  if (text_of(*document, "issuer") != issuer) {
    co_return call_failure(request.url, "names the issuer " + shown(field_of(*document, "issuer")) +
                                            ", which \"issuer\" in the file of --logins has to equal");
  }
  co_return document;
}

// A provider on another machine must not direct the node to a plain port of its own machine.
Result<std::string> discovered_url(const Provider& provider, const Result<Json>& document,
                                   const std::string& field) {
  if (!document) return std::unexpected(document.error());
  std::string text = text_of(*document, field);
  const auto url = parse_provider_url(text);
  if (url && (url->uses_tls || provider.issuer.starts_with("http://")) && printable(text) == text)
    return text;
  return call_failure(provider.issuer, "has the " + field + " " + shown(field_of(*document, field)) +
                                           ", which is not an https:// URL");
}

Result<Endpoints> endpoints_in(const Provider& provider, const Result<Json>& document) {
  const auto authorization = discovered_url(provider, document, "authorization_endpoint");
  if (!authorization && provider.dashboard) return std::unexpected(authorization.error());
  return discovered_url(provider, document, "token_endpoint").transform([&](const std::string& token) {
    const Json methods = document->value("token_endpoint_auth_methods_supported", Json::array());
    const auto offers = [&methods](const char* method) {
      return std::count(methods.begin(), methods.end(), method) > 0;
    };
    return Endpoints{authorization.value_or(""), token,
                     discovered_url(provider, document, "device_authorization_endpoint").value_or(""),
                     offers("client_secret_post") && !offers("client_secret_basic")};
  });
}

asio::awaitable<Result<KeySet>> fetch_keys(ProviderPtr provider, std::string source) {
  Result<std::string> text;
  ProviderRequest request{source};
  if (!provider->bearer_file.empty()) {
    const auto bearer = credential_in(provider->bearer_file);
    if (!bearer) co_return std::unexpected(bearer.error());
    request.headers = "Authorization: Bearer " + *bearer + "\r\n";
  }
  if (provider->has_key_file()) {
    text = settings::read_small_file(source, key_set_bytes_max);
  } else {
    text = co_await get_document(provider, request);
  }
  if (!text) co_return std::unexpected(text.error());
  auto keys = parse_key_set(*text);
  if (!keys) co_return call_failure(source, "gives a key set that " + keys.error().what);
  co_return keys;
}

asio::awaitable<Fetched> fetch_from(ProviderPtr provider) {
  Result<Json> document;
  if (provider->needs_discovery()) document = co_await discover(provider);
  Fetched fetched;
  if (provider->dashboard || provider->terminal) fetched.endpoints = endpoints_in(*provider, document);
  const Result<std::string> source =
      provider->keys.empty() ? discovered_url(*provider, document, "jwks_uri") : provider->keys;
  if (source) {
    fetched.keys = co_await fetch_keys(provider, *source);
  } else {
    fetched.keys = std::unexpected(source.error());
  }
  co_return fetched;
}

class HttpProviderClient final : public ProviderClient {
 public:
  explicit HttpProviderClient(asio::any_io_executor io_thread) : io_thread_(std::move(io_thread)) {}
  ~HttpProviderClient() override {
    io_.stop();
    thread_.join();
  }

  void fetch(ProviderPtr provider, std::function<void(Fetched)> done) override {
    start(fetch_from(std::move(provider)), std::move(done));
  }
  void request_tokens(ProviderPtr provider, Endpoints endpoints, Logins::TokenRequest request,
                      OnTokens done) override {
    start(post_for_tokens(std::move(provider), std::move(endpoints), std::move(request)), std::move(done));
  }

 private:
  // A new caller takes tens of milliseconds to load the system's authorities, and anybody can request tokens.
  struct IdleCaller {
    ProviderPtr provider;
    std::string url;
    transport::Clock::time_point kept_until;
    CallerPtr caller = {};
  };

  IdleCaller take_caller(const ProviderPtr& provider, const std::string& url) {
    const transport::Clock::time_point now = transport::Clock::now();
    std::erase_if(idle_callers_, [&](const IdleCaller& idle) { return idle.kept_until <= now; });
    const auto same = std::ranges::find_if(
        idle_callers_, [&](const IdleCaller& idle) { return idle.provider == provider && idle.url == url; });
    if (same == idle_callers_.end()) return {provider, url, now + authorities_kept_for};
    IdleCaller taken = std::move(*same);
    idle_callers_.erase(same);
    return taken;
  }

  // Discovery lists what the provider supports, but a client may be registered for only one way to send its secret. So
  // the other way is tried after a refusal, and is kept if it works.
  asio::awaitable<Result<Logins::Tokens>> post_for_tokens(ProviderPtr provider, Endpoints endpoints,
                                                          Logins::TokenRequest wanted) {
    const DashboardClient client =
        (wanted.is_from_terminal && provider->terminal ? provider->terminal : provider->dashboard)
            .value_or(DashboardClient());
    const auto secret = client.secret_file.empty() ? std::string() : credential_in(client.secret_file);
    if (!secret) co_return std::unexpected(secret.error());
    const std::string url = wanted.code_challenge.empty() ? endpoints.token : endpoints.device_authorization;
    const auto known =
        is_secret_in_body_.try_emplace(client.client_id, endpoints.prefers_secret_in_body).first;
    const auto request_with = [&](bool is_in_body) {
      TokenPost post = token_post(wanted, client, *secret, is_in_body);
      return ProviderRequest{url, std::move(post.headers), std::move(post.form)};
    };
    const bool is_in_body = known->second;
    IdleCaller taken = take_caller(provider, url);
    ProviderRequest request = request_with(is_in_body);
    auto response = co_await call_provider(provider, request, &taken.caller);
    if (response && !secret->empty() && refuses_client(*response)) {
      request = request_with(!is_in_body);
      auto second = co_await call_provider(provider, request, &taken.caller);
      if (second && !refuses_client(*second)) known->second = !is_in_body;
      if (!second || !refuses_client(*second)) response = std::move(second);
    }
    idle_callers_.push_back(std::move(taken));
    if (!response) co_return std::unexpected(response.error());
    auto tokens = tokens_in(*response, wanted);
    if (!tokens && access::is_deferred(tokens.error()))
      co_return call_failure(url, by_its_route(*idle_callers_.back().caller, tokens.error().what));
    co_return tokens;
  }

  template <typename Value>
  void start(asio::awaitable<Value> work, std::function<void(Value)> done) {
    transport::start_coroutine(io_.get_executor(), run(std::move(work), std::move(done)));
  }

  // The callback moves back to the I/O thread, where it has to be destroyed.
  template <typename Value>
  asio::awaitable<void> run(asio::awaitable<Value> work, std::function<void(Value)> done) {
    Value value = co_await std::move(work);
    asio::post(io_thread_, [value = std::move(value), done = std::exchange(done, {})]() mutable {
      done(std::move(value));
    });
  }

  const asio::any_io_executor io_thread_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> keeps_running_{io_.get_executor()};
  // Only the client's own thread uses these two. The key is a client id.
  std::map<std::string, bool> is_secret_in_body_;
  std::vector<IdleCaller> idle_callers_;
  std::thread thread_{[this] { io_.run(); }};
};

}  // namespace

std::unique_ptr<ProviderClient> make_http_provider_client(asio::any_io_executor io_thread) {
  return std::make_unique<HttpProviderClient>(std::move(io_thread));
}

}  // namespace bellwether::login
