// Histories that once repeated or lost lines, each in its shortest form.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gzipped.hpp"
#include "log_folder.hpp"

namespace bellwether::producer::files::rotations_test {
namespace {

using testing::Each;
using testing::ElementsAre;
using testing::IsEmpty;

const std::string app = "/log/app.log";
const std::string worker = "/log/app.1.log";
const std::string daily = "/log/app-20270103.log";

class RotatedFiles : public LogFolder {
 protected:
  RotatedFiles() { shipping.options.files.patterns = {"/log/*.log"}; }
};

TEST_F(RotatedFiles, ACopyAndATruncationWithinALookRepeatNothing) {
  for (int calls = 1; calls < 30; ++calls) {
    Shipping run;
    run.options.files.patterns = {app};
    run.files.append(app, "one\n");
    run.step();
    run.files.append(app, "two\n");
    int left = calls;
    run.files.on_access = [&] {
      if (--left == 0) run.files.copy(app, app + ".1"), run.files.truncate(app);
    };
    run.settle();
    ASSERT_THAT(run.log, ElementsAre("one", "two")) << calls;
    ASSERT_THAT(run.said, IsEmpty()) << calls;
  }
}

TEST_F(RotatedFiles, ANumberedLogKeepsItsLinesOriginAndPartitionAtItsOwnRotation) {
  shipping.options.machine = "m";
  files.append(worker, "one\n");
  write(app, "app\n");
  write(worker, "tw");
  shipping.kill();
  files.append(worker, "o\n");
  files.rename(worker, worker + ".1");
  write(worker, "three\n");
  const std::string origin = "m " + worker + ": ";
  EXPECT_THAT(shipping.log,
              ElementsAre(origin + "one", "m " + app + ": app", origin + "two", origin + "three"));
  EXPECT_THAT(shipping.stored_in, Each(shipping.stored_in.front()));
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(RotatedFiles, ANumberedLogThatWasNeverSeenToGrowIsShippedAfterItsOwnCompressedRotation) {
  shipping.options.machine = "m";
  files.append(worker, "one\n");
  write(app, "app\n");
  files.append(worker + ".1.gz", "compressed");
  files.create(worker);
  write(worker, "two\n");
  EXPECT_EQ(shipping.log.back(), "m " + worker + ": two");
}

TEST_F(RotatedFiles, ANumberedLogThatAJobWritesAnewIsShipped) {
  files.append(worker, "one\n");
  write(app, "app\n");
  shipping.kill();
  files.truncate(worker);
  write(worker, "two\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "app", "two"));
}

TEST_F(RotatedFiles, ALongerCopyInThePlaceOfADailyFileKeepsItsOrigin) {
  shipping.options.machine = "m";
  files.append(daily, "one\n");
  write(app, "app\n");
  files.append("/copy", "one\ntwo\n");
  files.rename("/copy", daily);
  ship();
  EXPECT_EQ(shipping.log.size(), 3U);
  EXPECT_EQ(shipping.log.back(), "m " + daily + ": two");
}

TEST_F(LogFolder, ARotationThatIsDecompressedInStepsBesideItsArchiveIsNotShipped) {
  files.append(app + ".1.gz", gzipped("old\nolder\n"));
  write(app, "one\n");
  write(app + ".1", "old\n");
  write(app + ".1", "older\n");
  EXPECT_THAT(shipping.log, ElementsAre("one"));
}

TEST_F(RotatedFiles, AnEmptyLogBesideAnOldArchiveIsFollowed) {
  files.append(app + ".gz", "compressed");
  files.create(app);
  ship();
  shipping.kill();
  files.append(app, "one\n");
  files.copy(app, app + ".1");
  files.truncate(app);
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one"));
}

TEST_F(RotatedFiles, ManyMissedRotationsAreNotComparedInPairs) {
  write(app, "first\n");
  files.remove(app);
  for (int day = 100; day < 200; ++day)
    files.append("/log/app-20270" + std::to_string(day) + ".log", std::to_string(day) + "\n");
  int accesses = 0;
  files.on_access = [&] { ++accesses; };
  shipping.shipper().look(TimePoint());
  EXPECT_LT(accesses, 100 * 50);
}

TEST_F(RotatedFiles, ACopyThatWasSeenUnfinishedAndLacksTheLastLinesIsNotShipped) {
  std::string text;
  for (int line = 0; line < 12; ++line) text += std::to_string(line) + std::string(150, '.') + "\n";
  write(app, text + "after the copy\n");
  write(daily, text.substr(0, 1100));
  files.append(daily, text.substr(1100));
  files.truncate(app);
  ship();
  EXPECT_EQ(shipping.log.size(), 13U);
}

TEST_F(RotatedFiles, ASecondRotationOnTheSameDayIsShipped) {
  write(app, "one\n");
  files.rename(app, daily);
  ship();
  shipping.kill();
  files.append(app, "two\n");
  files.rename(app, daily);
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(RotatedFiles, AnUnfinishedLineThatIsTakenBackIsNoLoss) {
  const std::string line = std::string(150, 'x') + "\n";
  std::string text;
  for (int lines = 0; lines < 8; ++lines) text += line;
  write(app, text + "]");
  files.resize(app, text.size());
  write(app, "last\n]");
  EXPECT_EQ(shipping.log.size(), 9U);
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(RotatedFiles, ARotationOfTheFirstStartIsNotShippedAgainAfterAnEdit) {
  files.append(daily, "secret\nold\n");
  write(app, "new\n");
  files.append("/edited", "old\n");
  files.rename("/edited", daily);
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("secret", "old", "new"));
}

TEST_F(RotatedFiles, AnArchiveIsNotShippedIfItIsDecompressedBetweenTwoRuns) {
  files.append(daily + ".gz", "compressed");
  write(app, "one\n");
  shipping.kill();
  files.remove(daily + ".gz");
  write(daily, "old\n");
  EXPECT_THAT(shipping.log, ElementsAre("one"));
}

TEST_F(RotatedFiles, ADailyLogBesideItsArchiveIsShippedWhenItGrows) {
  files.append(daily + ".gz", "compressed");
  write(app, "one\n");
  write(daily, "two\n");
  write(daily, "three\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
}

TEST_F(RotatedFiles, ANewLogWithTheInodeAndLinesOfTheFormerOneIsShippedWhole) {
  write(app, "started\n");
  const std::uint64_t inode = files.inode(app);
  shipping.kill();
  files.remove(app);
  write(app, "started\nfailed\n");
  ASSERT_EQ(files.inode(app), inode);
  EXPECT_THAT(shipping.log, ElementsAre("started", "started", "failed"));
}

TEST_F(RotatedFiles, RenamecopyRepeatsNoShortLog) {
  write(app, "one\n");
  shipping.kill();
  files.append(app, "two\n");
  files.rename(app, app + ".tmp");
  files.create(app);
  files.copy(app + ".tmp", app + ".1");
  files.remove(app + ".tmp");
  write(app, "three\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
  EXPECT_THAT(shipping.said, IsEmpty());
}

// The reader asked for the missing bytes without end.
TEST_F(RotatedFiles, ATruncationBetweenALookAndTheFirstReadEndsThatRead) {
  files.append(app, std::string(150, 'a') + "\n" + std::string(150, 'b') + "\n");
  shipping.step();
  shipping.answer();
  files.truncate(app);
  ASSERT_TRUE(shipping.shipper().work(TimePoint()));
  write(app, "new\n");
  EXPECT_THAT(shipping.log, ElementsAre("new"));
}

// The state kept the former producer with a gap in its batches, and each later start was refused.
TEST_F(RotatedFiles, AKillAfterALostBatchLeavesAStateThatCanBeUsed) {
  files.append(app, "lost\n");
  files.append("/log/web.log", "kept\n");
  shipping.step();
  shipping.answer();
  shipping.step();
  shipping.lose_packets();
  shipping.kill();
  files.truncate(app);
  shipping.step();
  shipping.answer();
  shipping.step();
  files.create("/log/other.log");
  shipping.step();
  shipping.kill();
  ship();
  EXPECT_FALSE(shipping.error);
  EXPECT_THAT(shipping.log, ElementsAre("kept"));
}

}  // namespace
}  // namespace bellwether::producer::files::rotations_test
