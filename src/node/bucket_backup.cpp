#include "node/bucket_backup.hpp"

#include "base/printable.hpp"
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
// No text may make a heartbeat exceed the limit of a packet.
constexpr std::size_t reported_problem_bytes_max = 2048;
constexpr std::string_view overdue_words = "committed writes have not reached the bucket for ";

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
      uploaders_store_(open_store(options)),
      checkers_store_(open_store(options)),
      ticker_(io, backup_polls_every, [this] { refresh(); }) {
  const bucket::Folder folder(options.bucket->prefix + cluster + "/", options.bucket->cipher);
  log::info("the cluster's backup goes to " + options.bucket->url + folder.path());
  uploader_ = std::jthread([this, folder] {
    bucket::Uploader uploader({member_, *uploaders_store_, findings_, folder, periods_});
    repeat_until_stopped(member_, [&] { return uploader.step(hurries_); });
  });
  checker_ = std::jthread([this, folder, verified_bytes = options.bucket_verify_bytes] {
    bucket::Surroundings around{member_, *checkers_store_, findings_, folder, periods_};
    around.verified_bytes_per_day = verified_bytes;
    bucket::Checker checker(std::move(around));
    repeat_until_stopped(member_, [&] { return checker.step(); });
  });
}

BucketBackup::~BucketBackup() {
  member_.stop();
  uploaders_store_->cancel();
  checkers_store_->cancel();
}

// S3 refuses a request whose time is 15 minutes wrong, so a member with a wrong clock signs with the majority's.
std::unique_ptr<bucket::ObjectStore> BucketBackup::open_store(const Options& options) const {
  return bucket::open_s3(*options.bucket, bucket_attempts,
                         [this] { return wall_clock_ms() + clock_offset_ms_; });
}

VerifyBucketAnswer BucketBackup::verify(const VerifyBucketRequest& request) {
  const std::uint64_t term = engine_.replica().leader_ballot().round;
  return findings_.with([&](bucket::Findings& findings) {
    bucket::Verification& verification = findings.verification;
    const bool is_new =
        request.term != term || request.ticket == 0 || request.ticket > verification.requested;
    if (is_new && !verification.is_pending()) verification.progress = {};
    VerifyBucketAnswer answer = verification.progress;
    answer.term = term;
    answer.ticket = is_new ? ++verification.requested : request.ticket;
    answer.is_done = answer.ticket <= verification.completed;
    answer.error = status_.error;
    return answer;
  });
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
  clock_offset_ms_ = credible_now_ms(engine_.replica()) - wall_clock_ms();
  const bool follows = !leadership.is_here() && leadership.leader != nobody;
  const MemberReport leaders = follows ? members_.report_of(leadership.leader) : MemberReport();
  if (follows) point_ = {leaders.restore_point_index, leaders.restore_point_ms, leaders.restore_point_bytes};
  findings_.with([&](bucket::Findings& findings) {
    if (leadership.is_here()) point_ = findings.uploaded_point;
    choose_point(findings, leaders);
    choose_problems(findings, leaders);
  });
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

void BucketBackup::choose_point(bucket::Findings& findings, const MemberReport& leaders) {
  bucket::RestorePoint& known = findings.known_point;
  if (point_.time_ms > 0) {
    known = {point_.last, point_.time_ms, point_.chain_bytes > 0 ? point_.chain_bytes : known.chain_bytes};
  } else if (!leaders.backup_problem.empty()) {
    known = {};
  }
  status_.restore_point_ms = known.time_ms;
  status_.bytes = known.chain_bytes;
}

void BucketBackup::choose_problems(const bucket::Findings& findings, const MemberReport& leaders) {
  const bool is_late = !hurries_ && is_overdue();
  const std::optional<Error> failed_check = findings.failed_check();
  std::optional<Error> error = findings.upload_error;
  if (failed_check && (!error || !is_late)) error = failed_check;
  if (!error) error = findings.leader.read_error;
  if (error) status_.error = error->what;
  const bool is_refused = error && error->code != bucket::unavailable;
  // A follower adds to the leader's problem only what may be a mistake in its own settings.
  if (!leaders.backup_problem.empty()) {
    status_.problems = {leaders.backup_problem};
    if (is_refused && !leaders.backup_problem.ends_with(status_.error))
      status_.problems.push_back(status_.error);
    return;
  }
  status_.problems = findings.problems();
  // An upload that may soon succeed is a problem only once it is overdue.
  if (is_late) {
    status_.problems.insert(status_.problems.begin(), overdue_text());
  } else if (failed_check || is_refused || (error && findings.leader.is_unreadable)) {
    status_.problems.insert(status_.problems.begin(), status_.error);
  }
}

std::string BucketBackup::overdue_text() const {
  const auto waited = Clock::now() - awaited_since_;
  // With whole minutes, the members' texts rarely differ while the leader's is on its way to the followers.
  const std::chrono::milliseconds shown = std::chrono::floor<std::chrono::minutes>(waited);
  const std::string text =
      std::string(overdue_words) +
      duration_in_words(std::max(periods_.overdue, static_cast<std::uint64_t>(shown.count())));
  const auto leadership = topics_.leadership();
  if (leadership.leader == nobody) return text + "; bring a majority back, because only a leader uploads";
  if (!status_.error.empty()) return text + ": " + status_.error;
  return text + "; unless a first upload is running, " +
         (leadership.is_here() ? "give the leader a faster link to the bucket"
                               : "check that the leader has --bucket, and see its log");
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
    const auto is_same = [&](const std::string& known) {
      return known == problem || (known.starts_with(overdue_words) && problem.starts_with(overdue_words));
    };
    if (problem != status_.error && std::ranges::none_of(before.problems, is_same)) log::warn(problem);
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
  report.restore_point_ms = status_.restore_point_ms;
  report.restore_point_bytes = status_.bytes;
  if (!status_.problems.empty())
    report.backup_problem = printable(status_.problems.front().substr(0, reported_problem_bytes_max));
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
