#include "ctl/backup/backup_options.hpp"

#include "ctl/backup/new_cluster.hpp"
#include "ctl/common_flags.hpp"
#include "settings/place_in_log.hpp"
#include "settings/readers.hpp"

namespace bellwether::ctl {
namespace {

// A URL such as s3://bucket/x, and the HOST:/x of scp, would be taken for a local folder whose name ends with a colon.
settings::Reader into_local_folder(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    if (auto taken = settings::into_path(to).take(text); !taken) return taken;
    if (to == "-")
      return failure(
          std::errc::invalid_argument,
          "a backup is a folder, and cannot pass through a pipe. Name a folder, which tar can then pack");
    const auto slash = to.find('/');
    if (slash == std::string::npos || !std::string_view(to).substr(0, slash).ends_with(':')) return {};
    return failure(std::errc::invalid_argument,
                   "this is a URL or a path on another machine, but this takes local folders only. For "
                   "object storage, start the nodes with "
                   "--bucket, and give its s3:// or https:// URL to check and restore. If a local folder has "
                   "this name, write ./ before it");
  }};
}

settings::Flag backup_path(Options& options, std::string help) {
  return {.names = "PATH",
          .help = std::move(help),
          .reader = into_local_folder(options.backup),
          .is_required = true};
}

// Returns the flags that name a backup in a folder or in a bucket.
std::vector<settings::Flag> backup_source_flags(Options& options) {
  settings::Flag path = backup_path(options, "the folder of the backup, or the URL of its bucket");
  path.reader = {[&options, local = path.reader](std::string_view text) {
    return (bucket::is_url(text) ? settings::into_text(options.backup) : local).take(text);
  }};
  std::vector<settings::Flag> flags = bucket::file_flags(options.bucket_files);
  flags.insert(flags.begin(), path);
  return flags;
}

}  // namespace

settings::Command define_backup(Options& options) {
  auto backup =
      talking(Command::backup, "back up a running cluster to a folder; later runs are incremental", options);
  backup.flags.push_back(backup_path(options, "the folder, which only its owner can read"));
  backup.flags.back().is_required = false;
  backup.flags.push_back(
      {.names = "--verify-bucket",
       .help = "instead, make the leader read its backup in the bucket back, and replace it if it is damaged",
       .reader = settings::into_switch(options.verify)});
  return backup;
}

settings::Command define_check(Options& options) {
  settings::Command check{.name = name_of(Command::check),
                          .what = "verify a backup offline",
                          .flags = backup_source_flags(options)};
  check.flags.push_back(
      {.names = "--max-age",
       .value = "DURATION",
       .help = "fail if the backup is older than this, such as 2h",
       .reader = settings::into_duration(options.backup_age_max, std::nullopt, std::chrono::seconds(1),
                                         std::chrono::days(3650))});
  check.flags.push_back(json_flag(options));
  return check;
}

settings::Command define_restore(Options& options) {
  const auto add_time = [&options](std::string_view text) -> Result<void> {
    return settings::read_since(text, std::chrono::system_clock::now()).transform([&](const ReadFrom& place) {
      options.log_limit.time_ms = place.value;
    });
  };
  auto restore =
      talking(Command::restore, "create a new cluster from a backup, or bring one --topic back", options);
  restore.footer =
      "Without --data-dir, the topic goes into the cluster at --clusterip.\n\n"
      "  bellwetherctl restore /backup/bw --data-dir restored    a new cluster of one node\n"
      "  bellwetherctl restore /backup/bw --topic orders         into the running cluster, with its schemas "
      "and offsets\n"
      "  bellwetherctl restore s3://acme/prod --bucket-key backup.key --data-dir restored";
  restore.flags.insert(
      restore.flags.begin(),
      {{.names = "--data-dir",
        .value = "DIR",
        .help = "a new directory, for the --data-dir of the new member",
        .reader = into_local_folder(options.directory),
        .is_never_empty = true,
        // This also ignores the environment's credentials, whose files may be lost with the cluster.
        .excludes = {"--as", "--json", "--clusterip", "--token", "--secret"}},
       {.names = "--to-offset",
        .value = "N",
        .help = "restore up to, but not including, offset N",
        .reader = settings::into_whole_number(options.log_limit.offset)},
       {.names = "--topic",
        .value = "NAME",
        .help = "the topic to restore into the running cluster; with --data-dir, the one "
                "that --to-offset refers to (default: messages)",
        .reader = settings::into_text(options.log_limit.log),
        .is_never_empty = true},
       {.names = "--as",
        .value = "NAME",
        .help = "restore the topic under this name",
        .reader = settings::into_text(options.restore_as),
        .is_never_empty = true,
        .needs = "--topic"},
       {.names = "--partition",
        .value = "N",
        .help = "the partition that --to-offset refers to (default: 0)",
        .reader = settings::into_whole_number(options.log_limit.partition),
        .needs = "--to-offset"},
       {.names = "--to-time",
        .value = "TIME",
        .help = "restore up to, but not including, this time, such as 10m (ago) or "
                "2026-12-18T10:00Z; local time if it has no zone",
        .reader = {add_time}},
       {.names = "--no-groups",
        .help = "restore the topic without the offsets of its consumer groups",
        .reader = settings::into_switch(options.no_groups),
        .excludes = {"--data-dir"}},
       {.names = "--no-schemas",
        .help = "restore the topic without the schemas that the cluster lacks",
        .reader = settings::into_switch(options.no_schemas),
        .excludes = {"--data-dir"}},
       {.names = "--retain-bytes",
        .value = "SIZE",
        .help =
            "restore only the newest messages up to this size, as the nodes' flag of this name keeps them",
        .reader = settings::into_size(options.restored_bytes_max, 1),
        .needs = "--data-dir"},
       {.names = "--no-retention",
        .help = "remove the retention of all topics, so that no restored message expires",
        .reader = settings::into_switch(options.no_retention)},
       skip_offsets_flag(options),
       accept_clock_flag(options)});
  const auto source = backup_source_flags(options);
  restore.flags.insert(restore.flags.begin(), source.begin(), source.end());
  return restore;
}

}  // namespace bellwether::ctl
