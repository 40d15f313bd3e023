// Daily files, late volumes, preallocated files and the state of a folder with many files.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "log_folder.hpp"
#include "producer/files/look_pace.hpp"

namespace bellwether::producer::files::old_folders_test {
namespace {

using namespace std::string_literals;
using testing::Each;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

const std::string app = "/log/app.log";
const std::string daily = "/log/app-2027-01-03.log";

std::string many_lines() {
  std::string text;
  for (int line = 0; line < 200; ++line) text += "line " + std::to_string(line) + "\n";
  return text;
}

// A new file named like a rotation was taken for a copy without being read.
TEST_F(LogFolder, ANewDailyFileIsALogOfItsOwn) {
  shipping.options.machine = "m";
  files.create(app);
  ship();
  write("/log/app.7.log", "beside an empty log\n");
  write(app, "one\n");
  write(daily, "two\nthr");
  write(daily, "ee\n");
  EXPECT_THAT(shipping.log, ElementsAre("m /log/app.7.log: beside an empty log", "m " + app + ": one",
                                        "m " + daily + ": two", "m " + daily + ": three"));
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(LogFolder, AFileWithTheHeaderOfTheLogIsShippedWhenItDiffers) {
  write(app, "header\none\n");
  write(daily, "header\n");
  EXPECT_THAT(shipping.said, ElementsAre(daily + " is skipped: it is taken for a copy of " + app +
                                         "; it is shipped if it gets new lines"));
  shipping.kill();
  ship();
  write(daily, "two\n");
  EXPECT_EQ(shipping.said.back(), daily + " has new lines, and is shipped after all");
  EXPECT_THAT(shipping.log, ElementsAre("header", "one", "header", "two"));
}

TEST_F(LogFolder, ARotationThatIsDecompressedSlowlyIsNotShippedAgain) {
  write(app, many_lines());
  files.rename(app, daily);
  files.remove(daily);
  write(app, "new\n");
  shipping.kill();
  files.append(daily, many_lines().substr(0, 1100));
  turns(10);
  write(daily, many_lines().substr(1100));
  EXPECT_EQ(shipping.log.size(), 201U);
}

TEST_F(LogFolder, AnArchiveThatWasNeverReadIsNotShippedWhenItIsDecompressed) {
  files.append(daily + ".gz", "compressed");
  write(app, "one\n");
  write(daily, "old\n");
  files.append(daily, "older\n");
  files.remove(daily + ".gz");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one"));
}

TEST_F(LogFolder, AnEditedRotationIsNotShippedAgain) {
  write(app, "password\n");
  files.rename(app, daily);
  write(app, "two\n");
  files.append("/edited", "********\n");
  files.rename("/edited", daily);
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("password", "two"));
  EXPECT_THAT(shipping.said, ElementsAre(HasSubstr(daily + " is skipped")));
}

TEST_F(LogFolder, ARotationThatIsShortenedInPlaceIsNotShippedAgain) {
  write(app, many_lines());
  files.rename(app, daily);
  write(app, "new\n");
  files.resize(daily, 1500);
  ship();
  EXPECT_EQ(shipping.log.size(), 201U);
}

TEST_F(LogFolder, ACopyIsNotShippedUnderTheNameOfAnotherLog) {
  write(app, "one\n");
  write("/log/app.1.log", "other\n");
  files.rename("/log/app.1.log", "/log/app.2.log");
  files.create("/log/app.1.log");
  turns(3);
  write("/log/app.1.log", "one\n");
  files.truncate(app);
  write(app, "two\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "other", "two"));
}

TEST_F(LogFolder, AMirrorOfNumberedRotationsIsShippedOnce) {
  std::string text;
  for (const std::string day : {"1", "2", "3"}) {
    if (files.exists("/log/app.1.log")) files.copy("/log/app.1.log", "/log/app.2.log");
    if (!text.empty()) files.create("/log/app.1.log"), write("/log/app.1.log", text + "late\n");
    text = day + "\n" + many_lines();
    files.create(app);
    write(app, text);
  }
  EXPECT_EQ(shipping.log.size(), 3 * 201U + 2);
}

TEST_F(LogFolder, ShortDailyFilesMayBeEqual) {
  files.create(app);
  for (const std::string day : {"1", "2", "3"}) write("/log/app-2027-01-0" + day + ".log", "backup ok\n");
  EXPECT_EQ(shipping.log.size(), 3U);
}

TEST_F(LogFolder, AHoleIsNotRead) {
  files.append(app, "one\n");
  files.resize(app, 20'000'000);
  int accesses = 0;
  files.on_access = [&] { ++accesses; };
  turns(3);
  EXPECT_THAT(shipping.log, ElementsAre("one"));
  EXPECT_LT(accesses, 300);
}

// The next start looked for the compressed file for five seconds, and missed the rotations in that time.
TEST_F(LogFolder, AFileThatWasShippedAndCompressedHoldsUpNoStart) {
  write(app, "one\n");
  files.remove(app);
  files.append(app, "two\n");
  turns(3);
  shipping.kill();
  files.append(app, "three\n");
  turns(3);
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
  ship();
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(LogFolder, ACopyIsNotShippedWheneverTheTruncationComes) {
  for (int calls = 1; calls < 60; ++calls) {
    Shipping run;
    run.options.files.patterns = {"/log/*"};
    run.files.append(app, "one\n");
    run.step();
    run.files.append(app, "two\n");
    run.files.copy(app, daily);
    int left = calls;
    run.files.on_access = [&] {
      if (--left == 0) run.files.truncate(app);
    };
    run.settle();
    ASSERT_THAT(run.log, ElementsAre("one", "two")) << calls;
  }
}

TEST_F(LogFolder, RotationsAtTheFirstStartGoFirstAndNameThemselves) {
  shipping.options.machine = "m";
  files.append("/log/app.2.log", "one\n");
  files.append("/log/app.1.log", "two\nunfinished");
  write(app, "three\n");
  shipping.kill();
  files.remove("/log/app.2.log");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("m /log/app.2.log: one", "m /log/app.1.log: two",
                                        "m " + app + ": three", "m /log/app.1.log: unfinished"));
  EXPECT_THAT(shipping.stored_in, Each(shipping.stored_in.front()));
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(LogFolder, DailyFilesBehindALinkKeepItsOriginAndPartition) {
  shipping.options.machine = "m";
  std::vector<std::string> lines;
  for (const std::string day : {"1", "2", "3", "4", "5"}) {
    const std::string path = "/log/app-2027010" + day + ".log";
    files.append(path, day + "\n");
    lines.push_back("m " + app + ": " + day);
    if (day == "2") ship();
    files.symlink(app, path);
    day == "4" ? shipping.kill() : ship();
  }
  EXPECT_EQ(shipping.log, lines);
  EXPECT_THAT(shipping.stored_in, Each(shipping.stored_in.front()));
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(LogFolder, AWiderPatternShipsAnIgnoredFileOnlyIfItGrows) {
  shipping.options.files.patterns = {app};
  files.append(daily, "old\n");
  write(app, "one\n");
  shipping.kill();
  shipping.options.files.patterns = {"/log/*"};
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one"));
  EXPECT_THAT(shipping.said, ElementsAre(HasSubstr(daily + " is skipped")));
  write(daily, "new\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "old", "new"));
}

TEST_F(LogFolder, EachSkippedFileIsReportedOnce) {
  write(app, "one\n");
  for (const char* name : {".1", ".1.old", ".2.gz"}) files.append(app + name, "other\n");
  write(app, "two\n");
  files.rename(app + ".2.gz", app + ".3.gz");
  ship();
  EXPECT_THAT(shipping.said,
              testing::UnorderedElementsAre(HasSubstr(".1 is skipped"), HasSubstr(".old is skipped"),
                                            HasSubstr(".2.gz is skipped: it is compressed")));
}

TEST_F(LogFolder, QuickRotationsAreNotReported) {
  for (int round = 0; round < 50; ++round) {
    files.append(app, std::to_string(round) + "\n");
    if (round % 3 == 0) turns(1, 700);
    files.rename(app, "/log/app." + std::to_string(round) + ".log");
  }
  ship();
  EXPECT_EQ(shipping.log.size(), 50U);
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(LogFolder, ProblemsAreForgottenWithTheirFiles) {
  files.make_unreadable("/log/web.log");
  write(app, "one\n");
  EXPECT_EQ(shipping.shipper().catalogue().reports().problems(), 1U);
  files.remove("/log/web.log");
  ship();
  EXPECT_EQ(shipping.shipper().catalogue().reports().problems(), 0U);
}

// Positions were dropped after five seconds, and the whole volume was shipped again.
TEST_F(LogFolder, ALateVolumeResumes) {
  shipping.options.files.former_files_max = 0;
  for (const bool has_birth_times : {true, false}) {
    files.has_birth_times = has_birth_times;
    write(has_birth_times ? app : "/log/web.log", "one\n");
  }
  files.copy(app, daily);
  ship();
  files.rename_folder("/log", "/away");
  for (int start = 0; start < 2; ++start) shipping.kill(), ship();
  files.rename_folder("/away", "/log");
  files.device = 2;
  shipping.partitions += 1;
  write(app, "two\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "one", "two"));
  EXPECT_EQ(shipping.stored_in.back(), shipping.stored_in.front());
  EXPECT_THAT(shipping.said, Each(Not(HasSubstr("lost"))));
}

TEST_F(LogFolder, AVolumeThatWasRotatedElsewhereResumes) {
  write(app, "one\n");
  files.append(app, "two\n");
  files.rename_folder("/log", "/away");
  ship();
  files.append("/away/app.log", "three\n");
  files.copy("/away/app.log", "/away/app.log.1");
  files.truncate("/away/app.log");
  files.rename_folder("/away", "/log");
  write(app, "four\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three", "four"));
}

TEST_F(LogFolder, BatchesInFlightFromALateVolumeAreNotLost) {
  write(app, "one\n");
  files.append(app, "two\n");
  shipping.step();
  shipping.lose_packets();
  shipping.kill();
  files.rename_folder("/log", "/away");
  ship();
  files.rename_folder("/away", "/log");
  write(app, "three\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
}

TEST_F(LogFolder, ANewFileWithTheInodeAndBeginningOfAMissingOneIsShippedWhole) {
  write(app, "started\n");
  const std::uint64_t inode = files.inode(app);
  shipping.kill();
  files.remove(app);
  ship();
  write(app, "started\nagain\n");
  ASSERT_EQ(files.inode(app), inode);
  EXPECT_THAT(shipping.log, ElementsAre("started", "started", "again"));
}

// The zeros were skipped, so later lines were missed, and trimming the file shipped it again.
TEST_F(LogFolder, APreallocatedFileIsShippedAsItIsFilled) {
  files.resize(app, 40'000);
  std::size_t end = 0;
  for (const std::string text : {"one\n", "tw", "o\n"}) {
    files.overwrite(app, std::exchange(end, end + text.size()), text);
    ship();
    if (text == "tw") shipping.kill();
  }
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
  files.resize(app, end);
  write(app, "three\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(LogFolder, FromTheEndMeansTheEndOfTheData) {
  shipping.options.files.from_end = true;
  write(app, "old\n" + std::string(500, '\0'));
  files.overwrite(app, 4, "new\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("new"));
}

TEST_F(LogFolder, AStopFindsDataAfterAGap) {
  files.resize(app, 40'000);
  ship();
  files.overwrite(app, 30'000, "late\n");
  shipping.shipper().drain(TimePoint());
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("late"));
}

TEST_F(LogFolder, LinesThatAreFollowedByZerosAreNotHeldBack) {
  turns(3);
  for (const std::string& text : {"one\n\0"s, "two\n\0"s, "three\n"s + std::string(20'000, '\0')}) {
    files.append(app, text);
    turns(1);
  }
  files.truncate(app);
  write(app, "four\n\0"s);
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three", "four"));
  EXPECT_TRUE(shipping.shipper().catalogue().is_all_read());
}

// Each batch rewrote the records of all files.
TEST_F(LogFolder, IdleAndMissingFilesDoNotAddToTheWritesOfALine) {
  for (int day = 0; day < 50; ++day) files.append("/log/day" + std::to_string(day), "line\n");
  turns(80, 1000);
  for (int day = 0; day < 25; ++day)
    files.rename("/log/day" + std::to_string(day), "/" + std::to_string(day));
  ship();
  const std::size_t before = shipping.state_bytes_written;
  for (int line = 0; line < 100; ++line) files.append(app, "line\n"), turns(1);
  EXPECT_EQ(shipping.log.size(), 150U);
  EXPECT_LT(shipping.state_bytes_written - before, 100 * 800U);
  const State state = parse_state(shipping.state).value();
  EXPECT_EQ(state.former.size(), 25U);
  EXPECT_LT(shipping.state.size(), 3 * to_text(state).size());
  ASSERT_TRUE(is_open_for_updates(shipping.state));
  shipping.shipper().close();
  EXPECT_EQ(shipping.state, to_text(state));
}

TEST_F(LogFolder, OnlyALogThatHasChangedIsVisitedByASave) {
  write(app, "one\n");
  write("/log/web.log", "one\n");
  files.append(app, "two\n");
  shipping.shipper().look(TimePoint());
  EXPECT_THAT(shipping.shipper().catalogue().take_touched_logs(), ElementsAre(app));
}

TEST(PaceOfLooks, IgnoresOneStallAndHasACap) {
  using namespace std::chrono_literals;
  LookPace pace;
  pace.pause_after(20ms, true);
  EXPECT_EQ(pace.pause_after(20ms, true), 180ms);
  EXPECT_EQ(pace.pause_after(6s, true), 180ms);
  EXPECT_EQ(pace.pause_after(6s, true), 10s);
}

// The stop came while the former file was looked for, and shipped and said nothing.
TEST_F(LogFolder, AStopShipsALogWhoseFormerFileIsMissing) {
  write(app, "one\n");
  shipping.kill();
  files.append("/new", "two\n");
  files.rename("/new", app);
  turns(1);
  shipping.shipper().drain(TimePoint());
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
  EXPECT_THAT(shipping.said, ElementsAre(HasSubstr(app + " was removed")));
}

TEST_F(LogFolder, OnlyTheLatestMissingFilesAreRemembered) {
  shipping.options.files.former_files_max = 2;
  for (int job = 0; job < 10; ++job) {
    write("/log/job" + std::to_string(job), "line\n");
    files.rename_folder("/log", "/away");
    ship();
  }
  const State state = parse_state(shipping.state).value();
  EXPECT_EQ(state.former.size(), 3U);
  EXPECT_EQ(state.partitions.size(), 3U);
}

}  // namespace
}  // namespace bellwether::producer::files::old_folders_test
