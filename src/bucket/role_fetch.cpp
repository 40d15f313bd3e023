#include "bucket/role_fetch.hpp"

#include <algorithm>
#include <asio/this_coro.hpp>
#include <nlohmann/json.hpp>

#include "bucket/credentials_text.hpp"
#include "bucket/s3_responses.hpp"
#include "settings/credentials.hpp"
#include "settings/plain_text.hpp"
#include "transport/http_caller.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::chrono::seconds role_request_timeout{5};
constexpr std::size_t role_text_bytes_max = 64UL * 1024;

bool fits_in_header(std::string_view text) {
  return std::ranges::all_of(text, [](char letter) { return letter >= ' ' && letter <= '~'; });
}

// STS explains a refusal in XML, and the other two sources in JSON.
ServerWords words_in(const std::string& body) {
  const auto json = nlohmann::json::parse(body, nullptr, false);
  if (!json.is_object()) return sts_error_in(body);
  ServerWords words;
  for (const auto& [name, value] : json.items()) {
    if (value.is_string() && settings::lower_case(name) == "code") words.code = value;
    if (value.is_string() && settings::lower_case(name) == "message") words.message = value;
  }
  return words;
}

class RoleFetch {
 public:
  RoleFetch(const asio::any_io_executor& executor, RoleSource source)
      : executor_(executor),
        source_(std::move(source)),
        caller_(executor, source_.server, role_request_timeout) {}

  asio::awaitable<Result<AccessKey>> run() {
    if (auto read = read_token(); !read) co_return std::unexpected(read.error());
    Result<std::string> body = std::string();
    if (source_.kind == RoleSource::Kind::web_identity) {
      body = co_await assume_role();
    } else if (source_.kind == RoleSource::Kind::container) {
      const std::string headers = token_.empty() ? "" : "Authorization: " + token_ + "\r\n";
      body = co_await ask("GET", source_.server.path, headers);
    } else {
      body = co_await ask_instance();
    }
    if (!body) co_return std::unexpected(body.error());
    const auto key = source_.kind == RoleSource::Kind::web_identity ? checked_key(sts_key_in(*body))
                                                                    : parse_credentials(*body, {});
    if (key) co_return key;
    co_return failed(std::errc::permission_denied, "its response has no usable key" + shown(words_in(*body)));
  }

 private:
  std::unexpected<Error> failed(std::errc code, const std::string& what) const {
    return failure(code,
                   "the role's key cannot be fetched from " + source_.name() + ": " + what + "; " + remedy_);
  }

  std::string shown(const ServerWords& words) const {
    const std::string text =
        words.code + (words.code.empty() || words.message.empty() ? "" : ": ") + words.message;
    if (text.empty()) return {};
    // A server may repeat the token without a scheme such as "Bearer". The path is the secret of an ECS task.
    const bool has_secret_path = source_.kind == RoleSource::Kind::container && source_.server.path != "/";
    const AccessKey secrets{
        {}, token_.substr(token_.rfind(' ') + 1), has_secret_path ? source_.server.path : ""};
    return " (" + shown_message(text, secrets) + ")";
  }

  // Kubernetes replaces the token in its file, so the file is read for each fetch.
  Result<void> read_token() {
    if (source_.kind == RoleSource::Kind::container) remedy_ = "check the role of the task or the pod";
    token_ = source_.token;
    if (!source_.token_file.empty()) {
      const auto text = settings::read_small_file(source_.token_file, role_text_bytes_max);
      remedy_ = text ? remedy_ : "let this program read its token file";
      if (!text) return failed(std::errc::permission_denied, text.error().what);
      token_ = settings::trimmed(*text);
    }
    if (fits_in_header(token_)) return {};
    remedy_ = "put the token alone on one line";
    return failed(std::errc::invalid_argument,
                  "the token for it has a line break or a character other than ASCII");
  }

  // Only STS may be reached through a proxy, because the other sources tell a machine's identity by its address.
  asio::awaitable<Result<std::string>> assume_role() {
    caller_.allow_proxy();
    remedy_ = "check the network, AWS_ROLE_ARN, and that the role trusts this service account";
    const auto encoded = [](const std::string& text) { return transport::percent_encoded(text, "-_.~"); };
    form_ = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" + encoded(source_.role_arn) +
            "&RoleSessionName=" + encoded(source_.session_name) + "&WebIdentityToken=" + encoded(token_);
    return ask("POST", source_.server.path,
               "Content-Type: application/x-www-form-urlencoded; charset=utf-8\r\n");
  }

  asio::awaitable<Result<std::string>> ask_instance() {
    remedy_ =
        "check that this is an EC2 instance with IMDSv2. In a container, the instance needs a hop limit "
        "(HttpPutResponseHopLimit) of 2";
    std::string target = source_.server.path + "/latest/api/token";
    std::string headers = "X-aws-ec2-metadata-token-ttl-seconds: 60\r\n";
    const Result<std::string> token = co_await ask("PUT", target, headers);
    if (!token) co_return token;
    token_ = settings::trimmed(*token);
    if (token_.empty() || !fits_in_header(token_))
      co_return failed(unavailable, "its response is not a token");

    remedy_ = "give the instance a profile with a role";
    target = source_.server.path + "/latest/meta-data/iam/security-credentials/";
    headers = "X-aws-ec2-metadata-token: " + token_ + "\r\n";
    const Result<std::string> roles = co_await ask("GET", target, headers);
    if (!roles) co_return roles;
    const std::string_view names = settings::trimmed(*roles);
    if (names.empty()) co_return failed(std::errc::permission_denied, "it names no role");
    target += transport::percent_encoded(names.substr(0, names.find_first_of("\r\n")), "+=,.@_-");
    co_return co_await ask("GET", target, headers);
  }

  asio::awaitable<Result<std::string>> ask(const char* method, std::string target, std::string headers) {
    using Objection = transport::HttpCaller::Objection;
    transport::HttpCaller::Request request{method, std::move(target), std::move(headers), Bytes::of(form_),
                                           role_text_bytes_max};
    request.objection_to = [this](const transport::HttpResponse& response) -> std::optional<Objection> {
      if (response.status == 200) return std::nullopt;
      return Objection{refusal_in(response), response.status == 400};
    };
    const transport::Deadline deadline(executor_, role_request_timeout + caller_.detour_max(),
                                       [this] { caller_.time_out(); });
    auto parser = co_await caller_.call(std::move(request));
    if (!parser) co_return failed(unavailable, parser.error().what);
    transport::HttpResponse& response = parser->response();
    if (response.status != 0 && response.status != 200) {
      const std::string code = words_in(response.body).code;
      const bool may_pass = response.status >= 500 || response.status == 429 || code == "Throttling" ||
                            code == "IDPCommunicationError";
      co_return failed(may_pass ? unavailable : std::errc::permission_denied,
                       caller_.with_routes(refusal_in(response)));
    }
    if (!parser->is_complete()) co_return failed(unavailable, "it sends no complete HTTP response");
    co_return std::move(response.body);
  }

  // The agent of EKS Pod Identity explains a refusal in plain text. Only a refusal is shown whole, because any
  // other body may be part of a key.
  std::string refusal_in(const transport::HttpResponse& response) const {
    ServerWords words = words_in(response.body);
    if (response.status >= 400 && words.code.empty() && words.message.empty())
      words.message = settings::trimmed(response.body);
    return "it answers " + std::to_string(response.status) + shown(words);
  }

  const asio::any_io_executor executor_;
  const RoleSource source_;
  transport::HttpCaller caller_;
  // This is the secret that the requests carry, which a response may repeat.
  std::string token_;
  // Only the request to STS has a body.
  std::string form_;
  // The remedy belongs to the current step.
  std::string remedy_;
};

}  // namespace

asio::awaitable<Result<AccessKey>> fetch_role_key(RoleSource source) {
  const auto executor = co_await asio::this_coro::executor;
  RoleFetch fetch(executor, std::move(source));
  co_return co_await fetch.run();
}

}  // namespace bellwether::bucket
