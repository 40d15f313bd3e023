#include "node/options/bucket_flags.hpp"

#include <algorithm>

#include "settings/credentials.hpp"
#include "settings/readers.hpp"

namespace bellwether::node {

void BucketFlags::define(std::vector<settings::Flag>& flags, Options& options) {
  flags.push_back(
      {.names = "--bucket",
       .value = "URL",
       .help =
           "back up continuously to s3://BUCKET/PREFIX or https://HOST/BUCKET/PREFIX; set it on every member",
       .reader = settings::into_text(url_)});
  std::ranges::move(bucket::file_flags(files_), std::back_inserter(flags));
  flags.push_back({.names = "--bucket-history",
                   .value = "DURATION",
                   .usual = "7d",
                   .help = "how far back a restore from the bucket can go",
                   .reader = settings::into_duration(options.bucket_history, std::nullopt,
                                                     std::chrono::seconds(12), std::chrono::days(35))});
  flags.push_back(
      {.names = "--bucket-verify-bytes",
       .value = "SIZE",
       .usual = "1G",
       .help = "how much of the backup the leader reads back each day to find damage; 0 turns that off",
       .reader = settings::into_size(options.bucket_verify_bytes)});
}

Result<void> BucketFlags::apply(const settings::Environment& environment, Options& options) const {
  if (url_.empty()) {
    if (!files_.key.empty())
      options.warnings.emplace_back(
          "--bucket-key has no effect without --bucket, so this node makes no backup");
    return {};
  }
  if (files_.key.empty()) {
    return failure(
        std::errc::invalid_argument,
        "--bucket needs --bucket-key FILE: create the file with bellwetherctl secret FILE, or give "
        "--bucket-key none for a backup that is not encrypted");
  }
  auto read = bucket::read_settings(url_, files_, environment);
  if (!read) return std::unexpected(read.error());
  // S3 allows keys of 1,024 bytes, of which an object's own name takes about 200.
  constexpr std::size_t prefix_bytes_max = 512;
  if (read->prefix.size() > prefix_bytes_max)
    return failure(std::errc::invalid_argument, "--bucket may have a prefix of up to 512 bytes");
  const auto is_bucket_key = [&](const access::Keys& keys) {
    return access::to_string(keys.mark()) == read->cipher.mark();
  };
  if (options.keyring && std::ranges::any_of(options.keyring->all(), is_bucket_key)) {
    return failure(std::errc::invalid_argument,
                   "--bucket-key has the cluster's secret, whose rotation would make the backup unreadable: "
                   "create another file with bellwetherctl secret FILE");
  }
  for (const std::string& file : {files_.key, files_.credentials}) {
    if (auto warning = settings::warning_about_readers(file); !warning.empty())
      options.warnings.push_back(std::move(warning));
  }
  options.bucket = std::make_shared<const bucket::Settings>(*std::move(read));
  return {};
}

}  // namespace bellwether::node
