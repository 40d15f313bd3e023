// Rotations that were compressed or moved to another folder before the producer saw them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "gzipped.hpp"
#include "log_folder.hpp"

namespace bellwether::producer::files::recovery_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const std::string app = "/log/app.log";

class StoredRotations : public LogFolder {
 protected:
  StoredRotations() { shipping.options.files.patterns = {app}; }

  // Rotates as logrotate does with `create` and `compress`.
  void compress_to(const std::string& archive) {
    files.append(archive, gzipped(files.text(app)));
    files.modified_ns(archive) = files.modified_ns(app);
    files.create(app);
  }
  void ship_and_stop(const std::string& text) {
    write(app, text);
    shipping.kill();
  }
  void forget_times() {
    State state = parse_state(shipping.state).value();
    for (FileRecord& record : state.files) record.modified_ns = record.followed_ns = 0;
    shipping.state = to_text(state);
  }
};

TEST_F(StoredRotations, AreShippedInOrderAndOldOnesAreNot) {
  for (const bool is_upgrade : {false, true}) {
    const std::string folder = is_upgrade ? "/log/old/" : "/log/";
    files.append(folder + "app.log.9.gz", gzipped("old\n"));
    ship_and_stop(folder + "\n");
    if (is_upgrade) forget_times();
    shipping.log.clear();
    files.append(app, folder + "rest\n");
    compress_to(folder + "app.log.3.gz");
    files.append(app, folder + "later\n");
    compress_to(folder + "app.log.2.gz");
    write(app, "new\n");
    EXPECT_THAT(shipping.log, ElementsAre(folder + "rest", folder + "later", "new"));
  }
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(StoredRotations, AreFoundIfTheLogWasEmptyAtTheStop) {
  files.create(app);
  files.append(app + ".2.gz", gzipped("compressed before the first start\n"));
  ship_and_stop("");
  files.append(app, "one\n");
  files.append(app + ".1.gz", gzipped("one\n"));
  files.truncate(app);
  write(app, "two\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

// Another logger writes to a subfolder, under names that could be those of rotations.
TEST_F(StoredRotations, AreNotTakenFromAFolderThatNoKnownFileWasIn) {
  files.create(app);
  ship();
  files.append("/log/audit/app-2027-01-08.log", "secret\n");
  write(app, "one\n");
  for (const bool is_down : {false, true}) {
    if (is_down) shipping.kill();
    files.append("/log/worker/app.log.1.gz", gzipped("of a worker\n"));
    compress_to(app + (is_down ? "-20270102.gz" : "-20270101.gz"));
    write(app, is_down ? "three\n" : "two\n");
  }
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
}

// A user has removed a secret from the oldest archive.
TEST_F(StoredRotations, DoNotIncludeAnEditedArchive) {
  files.append(app + ".3.gz", gzipped("oldest\nsecret\n"));
  files.append(app + ".2.gz", gzipped("old\n"));
  write(app, "one\n");
  files.remove(app + ".3.gz");
  files.append(app + ".3.gz", gzipped("oldest\n"));
  compress_to(app + ".1.gz");
  write(app, "two\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(StoredRotations, ThatAreUnpackedUnderAWordAreNoNextFileOfTheLog) {
  shipping.options.files.patterns = {app + "*"};
  write(app, "one\n");
  write(app + ".old", "from an archive\n");
  EXPECT_THAT(shipping.log, ElementsAre("one"));
}

TEST_F(StoredRotations, AreShippedIfTheLostFileItselfIsGone) {
  ship_and_stop("one\n");
  files.append(app + ".1.gz", gzipped("three\n"));
  files.create(app);
  write(app, "four\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "three", "four"));
  EXPECT_THAT(shipping.said, ElementsAre(HasSubstr("whatever followed byte 4 is lost")));
}

TEST_F(StoredRotations, OfAnotherLogOfTheSameNameAreLeftAlone) {
  ship_and_stop("one\n");
  files.append("/log/web/app.log", "other\n");
  files.append("/log/web/app.log.1.gz", gzipped("other\n"));
  compress_to(app + ".1.gz");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one"));
}

TEST_F(StoredRotations, ThatAreBackupsOrEditsAreNotShippedAgain) {
  ship_and_stop("one\n");
  files.append(app, "two\n");
  files.copy(app, "/log/backup/app.log.1");
  files.append(app, "three\n");
  files.rename(app, "/log/old/app.log-20270102");
  files.append("/log/old/app.log-20270101", "edited\n");
  write(app, "four\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three", "four"));
}

TEST_F(StoredRotations, ThatAreDamagedAreReported) {
  ship_and_stop("one\n");
  const std::string archive = gzipped("one\ntwo\n");
  files.append(app + ".1.gz", archive.substr(0, archive.size() - 4));
  files.create(app);
  write(app, "three\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "three"));
  EXPECT_THAT(shipping.said, testing::Contains(HasSubstr("app.log.1.gz may have lines of /log/app.log")));
}

// Without `create`, the log is missing until its logger writes again.
TEST_F(StoredRotations, AreNotShippedAgainWhenTheLogReturnsLate) {
  write(app, "one\n");
  compress_to(app + "-20270101.gz");
  for (const std::string day : {"2", "3"}) {
    write(app, day + "\n");
    compress_to(app + "-2027010" + day + ".gz");
    files.remove(app);
    ship();
  }
  write(app, "four\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "2", "3", "four"));
}

TEST_F(StoredRotations, AreFoundIfTheLogWasMissingAtTheStopAfterItsFirstRotation) {
  write(app, "one\n");
  compress_to("/log/app-20270101.log.gz");
  files.remove(app);
  ship();
  shipping.kill();
  files.append(app, "two\n");
  compress_to("/log/app-20270102.log.gz");
  write(app, "three\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
}

// A gzip header has only whole seconds, so a later rotation can look older than the log that was lost.
TEST_F(StoredRotations, AreShippedIfTheirTimeIsTheSecondOfTheLostLog) {
  constexpr std::int64_t second_ns = 1'000'000'000;
  files.append(app, "a long first line\n");
  files.modified_ns(app) = 5 * second_ns + 1;
  ship();
  shipping.kill();
  files.create(app);
  files.append(app + ".1.gz", gzipped("two\n"));
  files.modified_ns(app + ".1.gz") = 5 * second_ns;
  write(app, "three\n");
  EXPECT_THAT(shipping.log, ElementsAre("a long first line", "two", "three"));
}

TEST_F(StoredRotations, RepeatNothingOfABackupBesideTheLog) {
  const std::string first(head_bytes_max, 'a');
  shipping.options.limits = {4096, 4096};
  write(app, first + "\n");
  files.copy(app, app + "-20270101");
  ship();
  shipping.kill();
  files.append(app, "two\n");
  compress_to(app + ".1.gz");
  write(app, "three\n");
  EXPECT_THAT(shipping.log, ElementsAre(first, "two", "three"));
}

TEST_F(StoredRotations, ContinueAMirroredLogThatWasTouched) {
  const std::string first(head_bytes_max, 'a');
  shipping.options.limits = {4096, 4096};
  ship_and_stop(first + "\n");
  files.append(app + ".1", first + "\ntwo\n");
  files.modified_ns(app + ".1") = 1;
  files.create(app);
  ship();
  EXPECT_THAT(shipping.log, ElementsAre(first, "two"));
}

// Log4j's archive gets the time of the rotation, which for a quiet log is long after its last line.
TEST_F(StoredRotations, ThatAreShortAreKnownOnceWhateverTheirTime) {
  constexpr std::int64_t day_ns = 86'400'000'000'000;
  const auto archive = [&](int day) {
    const std::string name = app + "-2027010" + std::to_string(day) + ".gz";
    files.append(name, gzipped("done\n"));
    files.modified_ns(name) = day * day_ns;
  };
  write(app, "done\n");
  files.create(app);
  ship();
  archive(1);
  write(app, "one\n");
  EXPECT_THAT(shipping.log, ElementsAre("done", "one"));
  shipping.kill();
  compress_to(app + "-20270102.gz");
  archive(3);
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("done", "one", "done"));
}

// logback compresses from a temporary name while the producer runs.
TEST_F(StoredRotations, ThatAreStillWrittenFromAnOpenFileAreNotReported) {
  write(app, "one\n");
  files.rename(app, app + "123.tmp");
  files.append(app + ".1.gz", gzipped("one\n").substr(0, 10));
  files.append(app, "two\n");
  turns(10);
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(StoredRotations, GoBeforeARotationThatArrivesWhileTheLogIsMissing) {
  write(app, "one\n");
  files.rename(app, app + "-20270101");
  ship();
  files.append(app + "-20270102.gz", gzipped("two\n"));
  write(app + "-20270103", "three\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
}

TEST_F(StoredRotations, AreSearchedAgainIfAClosedLogWasRenamedOutOfSight) {
  shipping.options.files.open_files_max = 0;
  write(app, "one\n");
  files.append(app, "two\n");
  files.rename(app, app + ".tmp");
  files.create(app);
  turns(1);
  files.append(app + ".1.gz", gzipped(files.text(app + ".tmp")));
  files.remove(app + ".tmp");
  turns(1, 11'000);
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(StoredRotations, OfAnotherLogWithTheSameHeaderContinueNoFile) {
  const std::string other = "/log/app-error.log";
  const std::string header = std::string(head_bytes_max, '#') + "\n";
  shipping.options.files.patterns = {app, other};
  shipping.options.limits = {4096, 4096};
  files.append(other, header + "error\n");
  ship_and_stop(header);
  files.remove(app);
  files.append(other + ".1.gz", gzipped(files.text(other)));
  files.create(other);
  ship();
  EXPECT_EQ(std::ranges::count(shipping.log, "error"), 1);
}

// An old rotation begins with all that a new log has.
TEST_F(StoredRotations, ThatAreUnpackedAreNoLongerCopyOfAHeader) {
  const std::string header = std::string(head_bytes_max, '#') + "\n";
  shipping.options.limits = {4096, 4096};
  ship_and_stop(header);
  files.append(app + ".4", header + "old\n");
  files.modified_ns(app + ".4") = 1;
  ship();
  EXPECT_EQ(std::ranges::count(shipping.log, "old"), 0);
}

// winston forgets its counter at a restart.
TEST_F(StoredRotations, DoNotHideANewFileOfTheSameName) {
  shipping.options.files.patterns = {"/log/app*"};
  files.append("/log/app.1.log.gz", gzipped("old\n"));
  write(app, "one\n");
  write("/log/app.1.log", "two\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(StoredRotations, OfSeveralMembersAndLogsAreDecompressedInLinearTime) {
  shipping.options.files.patterns = {"/log/*.log"};
  shipping.options.limits = {4096, 4096};
  const std::vector<std::string> logs = {app, "/log/web.log"};
  for (const std::string& log : logs) write(log, log + "\n");
  shipping.kill();
  std::mt19937_64 random(1);
  for (const std::string& log : logs) {
    std::string text;
    for (int line = 0; line < 20'000; ++line) text += std::to_string(random()) + "\n";
    files.append(log + ".1.gz", gzipped(log + "\n") + gzipped(text) + std::string(9, '\0'));
    files.create(log);
  }
  shipping.settle();
  EXPECT_EQ(shipping.log.size(), 40'002U);
  EXPECT_LT(files.bytes_read, 20 * 2 * files.text(app + ".1.gz").size());
}

// The record got the time of the truncation, so its copy seemed too old.
TEST(CopyInOlddir, IsFoundWheneverTheFirstLinesAreTruncated) {
  for (int calls = 1; calls < 40; ++calls) {
    Shipping run;
    run.options.files.patterns = {app};
    // An earlier rotation has shown that the folder belongs to the log.
    run.files.append(app, "zero\n");
    run.settle();
    run.files.copy(app, "/log/old/app.log.2");
    run.files.truncate(app);
    run.settle();
    run.files.append(app, "one\n");
    int left = calls;
    run.files.on_access = [&] {
      if (--left == 0) run.files.copy(app, "/log/old/app.log.1"), run.files.truncate(app);
    };
    run.step();
    run.settle();
    ASSERT_THAT(run.log, ElementsAre("zero", "one")) << calls;
  }
}

// The copy resembles the rotation that had its name, so only the rule `longer-copy` recognizes it.
TEST_F(StoredRotations, ContinueNoFileWhoseRestWasShippedFromALongerCopy) {
  const std::string header = std::string(head_bytes_max, '#') + "\n";
  shipping.options.limits = {4096, 4096};
  write(app, header + "one\n");
  files.rename(app, app + ".1");
  write(app, header + "two\n");
  files.remove(app + ".1");
  ship();
  shipping.kill();
  files.append(app, "three\n");
  files.copy(app, app + ".1");
  files.create(app);
  ship();
  EXPECT_EQ(std::ranges::count(shipping.log, "three"), 1);
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(StoredRotations, ByRenamecopyRepeatNoShortLog) {
  ship_and_stop("one\n");
  for (const std::string line : {"two", "three"}) {
    files.append(app, line + "\n");
    files.rename(app, app + ".tmp");
    files.create(app);
    if (line == "three") files.rename(app + ".1", app + ".2");
    files.copy(app + ".tmp", app + ".1");
    files.remove(app + ".tmp");
  }
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
  EXPECT_THAT(shipping.said, IsEmpty());
}

}  // namespace
}  // namespace bellwether::producer::files::recovery_test
