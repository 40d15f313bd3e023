#include "ctl/backup/backup_source.hpp"

#include "bucket/retrieval.hpp"
#include "bucket/role_key.hpp"
#include "bucket/s3_store.hpp"
#include "ctl/commands.hpp"
#include "ctl/progress_line.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

// A wrong URL fails the listing within seconds, but a download outlasts an outage of two minutes.
constexpr int listing_attempts = 3;
constexpr int download_attempts = 8;

}  // namespace

Result<backup::Reader> BackupSource::open() {
  auto reader = bucket::is_url(options_.backup) ? open_bucket() : backup::Reader::open(options_.backup);
  if (!reader) return reader;
  return check_end(*reader).transform([&] { return *std::move(reader); });
}

Result<backup::Reader> BackupSource::open_bucket() {
  if (auto unused = backup::check_unused(options_.directory); !unused) return std::unexpected(unused.error());
  const auto bucket =
      bucket::read_settings(options_.backup, options_.bucket_files, settings::environment_of_process());
  if (!bucket) return std::unexpected(bucket.error());
  if (bucket->role) bucket->role->skip_pauses();
  // The reader outlives this call, so the function owns its settings.
  const auto open_store = [where = *bucket, attempts = std::make_shared<int>(listing_attempts)] {
    return bucket::open_s3(where, std::exchange(*attempts, download_attempts));
  };
  auto retrieved = [&] {
    ProgressLine line("reading the backup");
    return bucket::retrieve({.settings = *bucket,
                             .open_store = open_store,
                             .limit = limit_,
                             .is_for_new_cluster = !options_.directory.empty(),
                             .progress = [&line](double share) { line.show(share); }});
  }();
  if (!retrieved) return std::unexpected(retrieved.error());
  for (const std::string& warning : retrieved->warnings) warn(warning);
  removable_url_ = retrieved->removable_url;
  restore_options_ = retrieved->options;
  limit_.revoked_later = retrieved->revoked_later;
  return std::move(retrieved->reader);
}

Result<void> BackupSource::check_end(backup::Reader& reader) const {
  const bool is_partial = [&] {
    ProgressLine line("reading " + options_.backup);
    return reader.keep_complete_part([&line](double share) { line.show(share); });
  }();
  const std::uint64_t end_ms = reader.contents().complete_to_ms;
  if (!is_partial) {
    if (end_ms > 0 && limit_.time_ms > end_ms)
      warn("the backup ends at " + utc_time_in_words(end_ms) +
           ", before --to-time, so later changes are missing");
    return {};
  }
  const std::string what = options_.backup +
                           " is incomplete: its newest file is missing or too short, as in a copy that was "
                           "made during a backup run";
  if (!limit_.time_ms || *limit_.time_ms > end_ms)
    return failure(std::errc::bad_message,
                   what + ". Copy it again, or restore what it has with --to-time " + rfc3339(end_ms));
  warn(what + (reader.contents().is_closed ? ". Names that were revoked after its end are valid again" : ""));
  return {};
}

}  // namespace bellwether::ctl
