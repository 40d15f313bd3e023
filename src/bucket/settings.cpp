#include "bucket/settings.hpp"

#include <algorithm>
#include <filesystem>
#include <mutex>

#include "bucket/credentials_text.hpp"
#include "bucket/role_key.hpp"
#include "settings/credentials.hpp"
#include "settings/plain_text.hpp"
#include "settings/readers.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::string_view s3_scheme = "s3://";

std::unexpected<Error> bad_setting(std::string why) {
  return failure(std::errc::invalid_argument, std::move(why));
}

std::unexpected<Error> bad_url(const std::string& why) {
  return bad_setting("the bucket's URL " + why + ": write s3://BUCKET/PREFIX or https://HOST/BUCKET/PREFIX");
}

bool is_plain_name(const std::string& name) {
  return !name.empty() && transport::percent_encoded(name, "-_.") == name;
}

class CredentialsFile {
 public:
  CredentialsFile(std::string path, std::string profile)
      : path_(std::move(path)), profile_(std::move(profile)) {}

  // A file that is gone or half written leaves the last key in use. A pipe can be read only once.
  Result<AccessKey> read() {
    const std::scoped_lock lock(mutex_);
    std::error_code ignored;
    if (key_ && !std::filesystem::is_regular_file(path_, ignored)) return *key_;
    const auto taken = settings::with_file(path_, [this](std::string_view text) { return take(text); });
    if (key_) return *key_;
    return bad_setting(taken.error().what + "; correct --bucket-credentials or that file");
  }

 private:
  Result<void> take(std::string_view text) {
    return parse_credentials(text, profile_).transform([this](AccessKey key) { key_ = std::move(key); });
  }

  const std::string path_;
  const std::string profile_;
  std::mutex mutex_;
  std::optional<AccessKey> key_;
};

Result<void> read_access_key(const Files& files, const settings::Environment& environment, Settings& to) {
  if (files.uses_role) {
    return read_role_source(environment, to.region).transform([&to](RoleSource source) {
      to.role = std::make_shared<RoleKey>(std::move(source));
    });
  }
  if (!files.credentials.empty()) {
    if (files.profile.empty()) to.files.profile = variable_among(environment, {"AWS_PROFILE"});
    to.access_key = [file = std::make_shared<CredentialsFile>(files.credentials, to.files.profile)] {
      return file->read();
    };
    return {};
  }
  const AccessKey key{variable_among(environment, {"AWS_ACCESS_KEY_ID"}),
                      variable_among(environment, {"AWS_SECRET_ACCESS_KEY"}),
                      variable_among(environment, {"AWS_SESSION_TOKEN"})};
  if (!checked_key(key))
    return bad_setting(
        "the bucket needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give "
        "--bucket-credentials FILE, or --bucket-role for the IAM role of this machine or pod");
  to.access_key = [key] { return key; };
  return {};
}

Result<void> read_cipher(const std::string& path, Cipher& to) {
  if (path.empty() || path == "none") return {};
  return settings::with_file(path, [&to](std::string_view text) -> Result<void> {
    auto secrets = access::read_secrets(text);
    if (!secrets) return std::unexpected(secrets.error());
    if (secrets->size() > 1)
      return bad_setting(
          "has several secrets, but a backup has one key: to change the key, use a new file and a new "
          "prefix");
    to = Cipher(std::move(secrets->front()));
    return {};
  });
}

// Returns the bucket's name, and sets the prefix.
Result<std::string> split_path(std::string_view path, std::string& prefix) {
  std::string name;
  for (const std::filesystem::path& segment : std::filesystem::path(path).relative_path()) {
    if (segment == "." || segment == "..") return bad_url("has . or .. in its path");
    if (name.empty()) {
      name = segment;
    } else if (!segment.empty()) {
      prefix += segment.string() + "/";
    }
  }
  if (!is_plain_name(name)) return bad_url("names no bucket");
  return name;
}

Result<void> read_location(std::string_view url, const settings::Environment& environment, Settings& to) {
  if (!is_url(url)) return bad_url("has an unknown scheme");
  if (url.find_first_of("@?#% \t\r\n") != std::string_view::npos)
    return bad_url("has a space, or one of @ ? # %");
  const bool is_s3 = url.starts_with(s3_scheme);
  const std::size_t path_at =
      is_s3 ? s3_scheme.size() - 1 : std::min(url.find('/', url.find("//") + 2), url.size());
  const auto name = split_path(url.substr(path_at), to.prefix);
  if (!name) return std::unexpected(name.error());
  std::string origin(url.substr(0, path_at));
  to.url = origin + "/" + *name + "/";
  if (is_s3) origin = variable_among(environment, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  // AWS's certificate does not match a bucket's name that has a dot.
  const bool is_in_host = origin.empty() && name->find('.') == std::string::npos;
  if (origin.empty())
    origin = "https://" + (is_in_host ? *name + "." : "") + aws_host("s3", to.region, environment);
  auto server = transport::parse_url(origin);
  if (!server) return is_s3 ? bad_setting("AWS_ENDPOINT_URL " + server.error()) : bad_url(server.error());
  to.server = *std::move(server);
  if (to.server.path.ends_with('/')) to.server.path.pop_back();
  if (!is_in_host) to.server.path += "/" + *name;
  return {};
}

}  // namespace

std::vector<settings::Flag> file_flags(Files& files) {
  const auto take_key = [&files](std::string_view named) {
    return settings::path_from(named, "secret").transform([&files](std::string path) {
      files.key = std::move(path);
    });
  };
  return {
      {.names = "--bucket-key",
       .value = "FILE",
       .help = "the file from `bellwetherctl secret` that encrypts the backup in a bucket, or `none`",
       .reader = {take_key},
       .has_variable = true},
      {.names = "--bucket-credentials",
       .value = "FILE",
       .help = "AWS's credentials as INI, CSV or JSON (default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)",
       .reader = settings::into_path(files.credentials),
       .has_variable = true},
      {.names = "--bucket-role",
       .help = "use the IAM role of this EC2 instance, ECS task or EKS pod instead of a permanent key",
       .reader = settings::into_switch(files.uses_role),
       .has_variable = true},
      {.names = "--bucket-profile",
       .value = "NAME",
       .help = "the profile in that file (default: AWS_PROFILE, or `default`, or the only one)",
       .reader = settings::into_text(files.profile),
       .has_variable = true,
       .needs = "--bucket-credentials"},
      {.names = "--bucket-region",
       .value = "NAME",
       .help = "the bucket's region (default: AWS_REGION, or us-east-1)",
       .reader = settings::into_text(files.region),
       .has_variable = true}};
}

bool is_url(std::string_view text) {
  return text.starts_with(s3_scheme) || text.starts_with("http://") || text.starts_with("https://");
}

Result<Settings> read_settings(std::string_view url, const Files& files,
                               const settings::Environment& environment) {
  if (files.uses_role && !files.credentials.empty())
    return bad_setting("--bucket-role and --bucket-credentials exclude each other: remove one of them");
  Settings read;
  read.files = files;
  read.region = settings::unquoted(files.region);
  if (read.region.empty()) read.region = variable_among(environment, {"AWS_REGION", "AWS_DEFAULT_REGION"});
  if (read.region.empty()) read.region = "us-east-1";
  if (!is_plain_name(read.region))
    return bad_setting(std::string(files.region.empty() ? "AWS_REGION" : "--bucket-region") +
                       " is not the name of a region, such as eu-west-1");
  return read_location(settings::trimmed(url), environment, read)
      .and_then([&] { return read_cipher(files.key, read.cipher); })
      .and_then([&] { return read_access_key(files, environment, read); })
      .transform([&] { return read; });
}

Result<void> check_key_file(const Settings& in_use) {
  Cipher cipher;
  if (auto read = read_cipher(in_use.files.key, cipher); !read) return read;
  if (cipher.mark() == in_use.cipher.mark()) return {};
  return bad_setting(in_use.files.key + " no longer has the key that encrypts the backup");
}

Result<void> check_credentials_file(const Settings& in_use) {
  return CredentialsFile(in_use.files.credentials, in_use.files.profile)
      .read()
      .transform([](const AccessKey&) {});
}

}  // namespace bellwether::bucket
