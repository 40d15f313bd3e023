#include "bucket/role_source.hpp"

#include <asio/ip/address.hpp>

#include "settings/plain_text.hpp"

namespace bellwether::bucket {
namespace {

using Kind = RoleSource::Kind;

std::unexpected<Error> bad_role(const std::string& why) {
  return failure(std::errc::invalid_argument, "--bucket-role cannot work: " + why);
}

bool has_value(const settings::Environment& environment, const char* name, const char* value) {
  return settings::lower_case(variable_among(environment, {name})) == value;
}

Result<transport::Url> role_url(const std::string& text, const std::string& variable) {
  auto url = transport::parse_url(text);
  if (!url) return bad_role("the URL in " + variable + " " + url.error());
  return *std::move(url);
}

// The three addresses are those of the agents of ECS and EKS.
bool is_container_agent(const std::string& host) {
  std::error_code is_name;
  const asio::ip::address address = asio::ip::make_address(host, is_name);
  if (is_name) return settings::lower_case(host) == "localhost";
  const std::string text = address.to_string();
  return address.is_loopback() || text == "169.254.170.2" || text == "169.254.170.23" ||
         text == "fd00:ec2::23";
}

Result<RoleSource> web_identity_source(const settings::Environment& environment, const std::string& region) {
  RoleSource source{.kind = Kind::web_identity,
                    .server = {},
                    .token_file = variable_among(environment, {"AWS_WEB_IDENTITY_TOKEN_FILE"}),
                    .role_arn = variable_among(environment, {"AWS_ROLE_ARN"}),
                    .session_name = variable_among(environment, {"AWS_ROLE_SESSION_NAME"})};
  if (source.role_arn.empty()) return bad_role("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
  if (source.session_name.empty()) source.session_name = "bellwether";
  const std::string named = variable_among(environment, {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"});
  return role_url(named.empty() ? "https://" + aws_host("sts", region, environment) : named,
                  "AWS_ENDPOINT_URL_STS or AWS_ENDPOINT_URL")
      .transform([&source](transport::Url url) { return source.server = std::move(url), source; });
}

Result<RoleSource> container_source(const settings::Environment& environment, const std::string& text,
                                    const std::string& variable) {
  auto url = role_url(text, variable);
  if (!url) return std::unexpected(url.error());
  if (!url->uses_tls && !is_container_agent(url->address.host))
    return bad_role(variable + " needs https, unless it names loopback or the agent of ECS or EKS");
  return RoleSource{Kind::container, *std::move(url),
                    variable_among(environment, {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"}),
                    variable_among(environment, {"AWS_CONTAINER_AUTHORIZATION_TOKEN"})};
}

Result<RoleSource> instance_source(const settings::Environment& environment) {
  if (has_value(environment, "AWS_EC2_METADATA_DISABLED", "true"))
    return bad_role(
        "AWS_EC2_METADATA_DISABLED is true, and neither AWS_WEB_IDENTITY_TOKEN_FILE nor "
        "AWS_CONTAINER_CREDENTIALS_FULL_URI is set");
  std::string text = variable_among(environment, {"AWS_EC2_METADATA_SERVICE_ENDPOINT"});
  if (text.empty())
    text = has_value(environment, "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "ipv6")
               ? "http://[fd00:ec2::254]"
               : "http://169.254.169.254";
  return role_url(text, "AWS_EC2_METADATA_SERVICE_ENDPOINT").transform([](transport::Url url) {
    if (url.path.ends_with('/')) url.path.pop_back();
    return RoleSource{Kind::instance, std::move(url)};
  });
}

}  // namespace

// The path of a container's URL is a secret, so it is left out.
std::string RoleSource::name() const {
  const char* what = kind == Kind::web_identity ? "the web identity's STS endpoint"
                     : kind == Kind::container  ? "the container's credentials endpoint"
                                                : "the instance metadata service";
  return what + (" at " + server.scheme()) + server.authority;
}

Result<RoleSource> read_role_source(const settings::Environment& environment, const std::string& region) {
  constexpr const char* relative = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
  constexpr const char* full = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
  if (!variable_among(environment, {"AWS_WEB_IDENTITY_TOKEN_FILE"}).empty())
    return web_identity_source(environment, region);
  // Without its slash, the path could change the host.
  if (const std::string path = variable_among(environment, {relative}); !path.empty())
    return container_source(environment,
                            (path.starts_with('/') ? "http://169.254.170.2" : "http://169.254.170.2/") + path,
                            relative);
  if (const std::string url = variable_among(environment, {full}); !url.empty())
    return container_source(environment, url, full);
  return instance_source(environment);
}

std::string aws_host(const std::string& service, const std::string& region,
                     const settings::Environment& environment) {
  const bool is_dual_stack = has_value(environment, "AWS_USE_DUALSTACK_ENDPOINT", "true");
  // The ordinary endpoint of STS in GovCloud is its FIPS endpoint.
  const bool is_fips_anyway = service == "sts" && region.starts_with("us-gov-") && !is_dual_stack;
  const bool is_fips = has_value(environment, "AWS_USE_FIPS_ENDPOINT", "true") && !is_fips_anyway;
  const std::string name = service + (is_fips ? "-fips." : ".");
  const bool is_china = region.starts_with("cn-");
  const bool is_sovereign = region.starts_with("eusc-");
  // Only S3 has its dual-stack endpoints in the ordinary domain.
  if (is_dual_stack && service != "s3")
    return name + region +
           (is_china       ? ".api.amazonwebservices.com.cn"
            : is_sovereign ? ".api.amazonwebservices.eu"
                           : ".api.aws");
  return name + (is_dual_stack ? "dualstack." : "") + region +
         (is_china       ? ".amazonaws.com.cn"
          : is_sovereign ? ".amazonaws.eu"
                         : ".amazonaws.com");
}

std::string variable_among(const settings::Environment& environment,
                           std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const auto found = environment.find(name);
    if (found != environment.end() && !found->second.empty())
      return std::string(settings::trimmed(found->second));
  }
  return {};
}

}  // namespace bellwether::bucket
