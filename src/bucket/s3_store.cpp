#include "bucket/s3_store.hpp"

#include <asio/io_context.hpp>
#include <atomic>

#include "bucket/role_fetch.hpp"
#include "bucket/role_key.hpp"
#include "bucket/s3_responses.hpp"
#include "transport/http_caller.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::chrono::seconds request_silence_max{30};
constexpr std::size_t xml_bytes_max = 8UL * 1024 * 1024;
// A page has up to 1,000 keys.
constexpr std::size_t listing_pages_max = 5000;

using Objection = transport::HttpCaller::Objection;

class S3Store final : public ObjectStore {
 public:
  S3Store(Settings settings, int attempts, std::function<std::uint64_t()> now_ms)
      : settings_(std::move(settings)), attempts_(attempts), now_ms_(std::move(now_ms)) {
    caller_.allow_proxy();
  }

  Result<void> put(const std::string& key, const Bytes& body) override {
    S3Request request = request_for("PUT", key);
    request.headers["content-md5"] = md5_of(body.text());
    request.body = body.text();
    return perform("write to", request, xml_bytes_max, body).transform([](const std::string&) {});
  }

  Result<std::string> get(const std::string& key) override {
    return perform("read from", request_for("GET", key), object_bytes_max);
  }

  Result<void> probe(const std::string& key) override {
    S3Request request = request_for("GET", key);
    request.headers["range"] = "bytes=0-0";
    return perform("read from", request, object_bytes_max).transform([](const std::string&) {});
  }

  Result<void> remove(const std::string& key) override {
    const auto removed = perform("delete from", request_for("DELETE", key), xml_bytes_max);
    if (removed || removed.error().code == missing) return {};
    return std::unexpected(removed.error());
  }

  Result<void> list(const std::string& prefix, const Visit& visit) override {
    S3Request request = request_for("GET", "");
    request.query = {{"list-type", "2"}, {"prefix", prefix}};
    for (std::size_t pages = 0; pages < listing_pages_max; ++pages) {
      const auto page = fetch_page(request);
      if (!page) return std::unexpected(page.error());
      for (const ListedKey& key : page->keys) visit(key);
      if (page->next_token.empty()) return {};
      request.query["continuation-token"] = page->next_token;
    }
    return failure(std::errc::value_too_large,
                   cannot("list") + "it has millions of objects; use a prefix of its own for the backup");
  }

  Result<ListingPage> list_page(const PageRequest& wanted) override {
    S3Request request = request_for("GET", "");
    request.query = {
        {"list-type", "2"}, {"prefix", wanted.prefix}, {"max-keys", std::to_string(wanted.keys_max)}};
    if (!wanted.after.empty()) request.query.emplace("start-after", wanted.after);
    if (wanted.lists_folders) request.query.emplace("delimiter", "/");
    return fetch_page(request);
  }

  Result<void> check_renewal() override {
    return settings_.role ? settings_.role->last_fetch() : Result<void>();
  }

  void cancel() override {
    is_cancelled_ = true;
    io_.stop();
  }

 private:
  S3Request request_for(const char* method, const std::string& key) const {
    return {method, settings_.server.authority, settings_.server.path + "/" + key};
  }

  Result<ListingPage> fetch_page(const S3Request& request) {
    const auto xml = perform("list", request, xml_bytes_max);
    if (!xml) return std::unexpected(xml.error());
    if (auto page = parse_listing(*xml)) return *std::move(page);
    return failure(
        unavailable,
        cannot("list") + "its response is not a listing; check that the URL names an S3 server's API");
  }

  std::string cannot(const std::string& verb) const {
    return "cannot " + verb + " the bucket " + settings_.url + settings_.prefix + ": ";
  }

  Result<std::string> perform(const char* verb, const S3Request& request, std::size_t bytes_max,
                              const Bytes& body = {}) {
    std::chrono::seconds pause{1};
    for (int attempt = 1;; ++attempt, pause *= 2) {
      auto response = perform_once(request, bytes_max, body);
      if (has_role_key_expired_) response = perform_once(request, bytes_max, body);
      if (response) return response;
      if (response.error().code != unavailable || attempt >= attempts_)
        return failure(response.error().code, cannot(verb) + response.error().what);
      asio::steady_timer timer(io_, pause);
      timer.async_wait([this](const std::error_code&) { is_done_ = true; });
      run_until_done();
    }
  }

  Result<std::string> perform_once(const S3Request& request, std::size_t bytes_max, const Bytes& body) {
    has_role_key_expired_ = false;
    const auto key = settings_.role ? role_key() : settings_.access_key();
    if (!key) return std::unexpected(key.error());
    const std::string headers = signed_headers(request, *key, settings_.region, now_ms_());
    outcome_ = failure(unavailable, "the request was cancelled");
    transport::HttpCaller::Request signed_request{request.method, target_of(request), headers, body,
                                                  bytes_max};
    const Expected expected = request.method != "GET"               ? Expected::nothing
                              : request.query.contains("list-type") ? Expected::listing
                                                                    : Expected::object;
    signed_request.objection_to = [this, expected, key = *key](const auto& response) {
      return objection_to(response, expected, key);
    };
    transport::start_coroutine(io_.get_executor(), call(std::move(signed_request)),
                               [this](const std::exception_ptr&) { is_done_ = true; });
    run_until_done();
    if (!outcome_)
      return failure(unavailable,
                     outcome_.error().what + "; check the URL, the network and the bucket's server");
    transport::HttpResponse& response = outcome_->response();
    if (is_error(response)) {
      has_role_key_expired_ = settings_.role && says_key_expired(response);
      if (has_role_key_expired_) settings_.role->on_expired(*key);
      const Error error = error_of(response, *key);
      return failure(error.code, caller_.with_routes(error.what));
    }
    if (!outcome_->is_complete())
      return failure(unavailable,
                     "it sends no complete HTTP response; check the URL's scheme and port, and the network");
    return std::move(response.body);
  }

  Error error_of(const transport::HttpResponse& response, const AccessKey& key) const {
    return error_in(response, settings_.region, key, settings_.role ? settings_.role->source().name() : "");
  }

  // A bucket that reports the state of an object has accepted the request. Without TLS a proxy can change a request,
  // or answer in the bucket's place.
  std::optional<Objection> objection_to(const transport::HttpResponse& response, Expected expected,
                                        const AccessKey& key) const {
    const bool uses_tls = settings_.server.uses_tls;
    if (!is_error(response)) {
      if (uses_tls || has_form_of(expected, response)) return std::nullopt;
      return Objection{"it answers with a page that is not from a bucket"};
    }
    Error error = error_of(response, key);
    if (is_loss(error)) return std::nullopt;
    return Objection{std::move(error.what), uses_tls && blames_settings(response)};
  }

  asio::awaitable<void> call(transport::HttpCaller::Request request) {
    outcome_ = co_await caller_.call(std::move(request));
  }

  // The fetch runs on this store's own io_context, so that cancel() ends it.
  Result<AccessKey> role_key() {
    const auto fetch = [this] {
      fetched_key_ = failure(unavailable, "the request was cancelled");
      transport::start_coroutine(io_.get_executor(), fetch_key(),
                                 [this](const std::exception_ptr&) { is_done_ = true; });
      run_until_done();
      return fetched_key_;
    };
    return settings_.role->get(fetch, [this] { return is_cancelled_.load(); });
  }

  asio::awaitable<void> fetch_key() {
    RoleSource source = settings_.role->source();
    fetched_key_ = co_await fetch_role_key(std::move(source));
  }

  // io_context::run() would also wait for a name lookup that has timed out.
  void run_until_done() {
    io_.restart();
    for (is_done_ = false; !is_done_ && !is_cancelled_;) io_.run_one();
  }

  const Settings settings_;
  const int attempts_;
  const std::function<std::uint64_t()> now_ms_;
  std::atomic<bool> is_cancelled_ = false;
  bool is_done_ = false;
  bool has_role_key_expired_ = false;
  Result<AccessKey> fetched_key_;
  Result<transport::HttpResponseParser> outcome_;
  asio::io_context io_{1};
  transport::HttpCaller caller_{io_.get_executor(), settings_.server, request_silence_max};
};

}  // namespace

std::unique_ptr<ObjectStore> open_s3(const Settings& settings, int attempts,
                                     std::function<std::uint64_t()> now_ms) {
  return std::make_unique<S3Store>(settings, attempts, std::move(now_ms));
}

}  // namespace bellwether::bucket
