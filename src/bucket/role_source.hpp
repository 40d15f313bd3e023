// bucket/role_source.hpp: chooses where --bucket-role gets its temporary key, by the variables of AWS's own tools (OS15).
// Source:  AWS SDKs and Tools Reference Guide, "Standardized credential providers".
// Errors:  a message names the variable, and never repeats its value.
// Threads: any. Nothing here contacts a server.
#pragma once

#include <string>

#include "base/result.hpp"
#include "settings/environment.hpp"
#include "transport/url.hpp"

namespace bellwether::bucket {

struct RoleSource {
  enum class Kind { web_identity, container, instance };

  Kind kind = Kind::instance;
  transport::Url server;
  // The file has the web identity's token, or the container's. It takes precedence over `token`.
  std::string token_file = {};
  std::string token = {};
  // Only a web identity has these two.
  std::string role_arn = {};
  std::string session_name = {};

  // Returns a phrase such as "the instance metadata service at http://169.254.169.254".
  std::string name() const;
};

Result<RoleSource> read_role_source(const settings::Environment& environment, const std::string& region);

// Returns the host of one of AWS's services in a region, such as s3.eu-west-1.amazonaws.com. AWS_USE_FIPS_ENDPOINT
// and AWS_USE_DUALSTACK_ENDPOINT choose its variant.
std::string aws_host(const std::string& service, const std::string& region,
                     const settings::Environment& environment);
// Returns the first of the variables that has a value.
std::string variable_among(const settings::Environment& environment,
                           std::initializer_list<const char*> names);

}  // namespace bellwether::bucket
