#include "node/bucket_backup.hpp"

#include "base/size_text.hpp"
#include "bucket/checker.hpp"
#include "bucket/s3_store.hpp"
#include "bucket/uploader.hpp"
#include "node/engine/credible_time.hpp"
#include "node/report/log.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds backup_polls_every{200};
constexpr std::chrono::seconds last_run_within{5};
// If all members stop together, the leader needs its followers for a moment to begin its last run.
constexpr std::chrono::seconds follower_stays_for{1};
// One failed page should not fail a long listing. The uploader and the checker make the later retries.
constexpr int bucket_attempts = 2;

void repeat_until_stopped(BucketMember& member, const std::function<bool()>& step) {
  for (bool is_busy = true; member.pause(is_busy ? std::chrono::milliseconds(0) : backup_polls_every);)
    is_busy = step();
}

}  // namespace

BucketBackup::BucketBackup(asio::io_context& io, const Options& options, const std::string& cluster,
                           Engine& engine, Tails& tails, service::TopicService& topics,
                           const MemberStates& members)
    : engine_(engine),
      topics_(topics),
      members_(members),
      periods_{static_cast<std::uint64_t>(options.bucket_history.count())},
      member_(io, engine, tails, topics, options.keyring != nullptr),
      uploaders_store_(bucket::open_s3(*options.bucket, bucket_attempts)),
      checkers_store_(bucket::open_s3(*options.bucket, bucket_attempts)),
      ticker_(io, backup_polls_every, [this] { refresh(); }) {
  const bucket::Folder folder(options.bucket->prefix + cluster + "/", options.bucket->cipher);
  log::info("the cluster's backup goes to " + options.bucket->url + folder.path());
  uploader_ = std::jthread([this, folder] {
    bucket::Uploader uploader({member_, *uploaders_store_, findings_, folder, periods_});
    repeat_until_stopped(member_, [&] { return uploader.step(hurries_); });
  });
  checker_ = std::jthread([this, folder] {
    bucket::Checker checker({member_, *checkers_store_, findings_, folder, periods_});
    repeat_until_stopped(member_, [&] { return checker.step(); });
  });
}

BucketBackup::~BucketBackup() {
  member_.stop();
  uploaders_store_->cancel();
  checkers_store_->cancel();
}

void BucketBackup::finish(std::function<void()> done) {
  if (hurries_.exchange(true)) return;
  on_finished_ = std::move(done);
  stops_as_leader_ = topics_.leadership().is_here();
  awaited_ = engine_.replica().decided();
  awaited_since_ = Clock::now();
  refresh();
}

void BucketBackup::refresh() {
  const BucketStatus before = std::exchange(status_, {});
  const auto leadership = topics_.leadership();
  bucket::RestorePoint shown;
  findings_.with([&](const bucket::Findings& findings) {
    if (leadership.is_here()) point_ = findings.uploaded_point;
    shown = findings.listed_point;
    status_.problems = findings.problems;
    // An upload that may soon succeed is a problem only once it is overdue.
    const std::optional<Error>& error = findings.check_error ? findings.check_error : findings.upload_error;
    if (error) status_.error = error->what;
    if (error && (findings.check_error || error->code != bucket::unavailable))
      status_.problems.push_back(error->what);
  });
  if (!leadership.is_here() && leadership.leader != nobody) {
    const MemberReport report = members_.report_of(leadership.leader);
    point_ = {report.restore_point_index, report.restore_point_ms, report.restore_point_bytes};
  }
  if (point_.last > 0) shown = point_;
  status_.restore_point_ms = shown.time_ms;
  status_.bytes = shown.chain_bytes;
  if (!hurries_ && is_overdue()) {
    status_.problems.push_back(
        "committed writes have not reached the bucket for " + duration_in_words(periods_.overdue) +
        "; unless a first upload is running, check that the leader has --bucket, and see its log");
  }
  log_changes(before);

  if (!on_finished_) return;
  const bool is_behind = point_.last < awaited_;
  const auto wait = leadership.is_here() ? last_run_within : follower_stays_for;
  if (is_behind && Clock::now() < awaited_since_ + wait) return;
  if (is_behind && stops_as_leader_)
    log::warn("this leader stops before its last writes have reached the bucket");
  // The function may destroy this object, which the ticker still uses.
  member_.post(std::exchange(on_finished_, {}));
}

// Followers ask this too, so they notice a leader without --bucket.
bool BucketBackup::is_overdue() {
  if (point_.last >= awaited_) {
    awaited_ = engine_.replica().decided();
    awaited_since_ = Clock::now();
  }
  return Clock::now() - awaited_since_ > std::chrono::milliseconds(periods_.overdue);
}

void BucketBackup::log_changes(const BucketStatus& before) const {
  if (!status_.error.empty() && status_.error != before.error) log::warn(status_.error);
  for (const std::string& problem : status_.problems) {
    if (problem != status_.error && std::ranges::count(before.problems, problem) == 0) log::warn(problem);
  }
  const auto is_fine = [](const BucketStatus& status) {
    return status.error.empty() && status.problems.empty();
  };
  if (is_fine(status_) && !is_fine(before)) log::info("this member no longer sees a problem with the backup");
}

BucketStatus BucketBackup::status() const {
  BucketStatus current = status_;
  current.is_current = topics_.leadership().leader != nobody && point_.last >= engine_.replica().decided();
  return current;
}

void BucketBackup::add_to(MemberReport& report) const {
  if (!topics_.leadership().is_here()) return;
  report.restore_point_index = point_.last;
  report.restore_point_ms = point_.time_ms;
  report.restore_point_bytes = point_.chain_bytes;
}

void BucketBackup::tell_metrics(metrics::Exposition& exposition) const {
  exposition.gauge("bellwether_backup_failing", "1 if the last request to the bucket has failed.",
                   status_.error.empty() ? 0 : 1);
  exposition.gauge("bellwether_backup_bytes", "Bytes that a restore would download.",
                   static_cast<double>(status_.bytes));
  if (status_.restore_point_ms == 0) return;
  const std::uint64_t now_ms = std::max(credible_now_ms(engine_.replica()), status_.restore_point_ms);
  exposition.gauge("bellwether_backup_age_seconds", "Age of the newest restore point in the bucket.",
                   static_cast<double>(now_ms - status_.restore_point_ms) / 1000);
}

}  // namespace bellwether::node
