// bucket/settings.hpp: where a bucket is and what opens it, from flags and from AWS's environment variables.
// Errors:  a message never repeats a secret, or a URL that might have one.
// Threads: any.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bucket/cipher.hpp"
#include "bucket/signer.hpp"
#include "settings/environment.hpp"
#include "settings/flag.hpp"
#include "transport/url.hpp"

namespace bellwether::bucket {

class RoleKey;

struct Files {
  // Without a key file, or with "none", the objects are not encrypted.
  std::string key;
  std::string credentials;
  // These two take precedence over AWS_PROFILE and AWS_REGION.
  std::string profile = {};
  std::string region = {};
  bool uses_role = false;
};

struct Settings {
  // The path is "/BUCKET", or empty if the host's name has the bucket.
  transport::Url server;
  // This is the bucket's URL without the prefix, as the user writes it. It ends with a slash.
  std::string url;
  // The prefix is empty, or ends with a slash.
  std::string prefix;
  std::string region;
  // Returns the current credentials, which may be replaced while the program runs. With a role the function is null.
  std::function<Result<AccessKey>()> access_key;
  Cipher cipher;
  // The key and the credentials come from these files. The profile may be that of AWS_PROFILE.
  Files files = {};
  std::shared_ptr<RoleKey> role = {};
};

// Returns --bucket-key, --bucket-credentials, --bucket-role, --bucket-profile and --bucket-region.
std::vector<settings::Flag> file_flags(Files& files);
bool is_url(std::string_view text);
Result<Settings> read_settings(std::string_view url, const Files& files,
                               const settings::Environment& environment);
// These two read a file again, and fail if a restarted program could not continue the backup with it.
Result<void> check_key_file(const Settings& in_use);
Result<void> check_credentials_file(const Settings& in_use);

}  // namespace bellwether::bucket
