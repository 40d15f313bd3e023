// What rotations, people and broken disks do to files that are shipped, case by case.
#include "producer/files/shipper.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "shipping.hpp"

namespace bellwether::producer::files::shipper_test {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ShippedFiles : public testing::Test {
 protected:
  void SetUp() override { shipping.options.files.patterns = {"/app.log"}; }

  void ship() { shipping.settle(); }
  // Makes one run, which ends as soon as --until-end would end it.
  void ship_until_end() {
    for (int turn = 0; turn < 400; ++turn) {
      shipping.step();
      if (shipping.shipper().has_shipped_all()) return restart();
      shipping.deliver_one();
      shipping.answer();
    }
    FAIL() << "the run does not end";
  }
  void send_in_vain() {
    shipping.step();
    shipping.answer();
    shipping.step();
    shipping.lose_packets();
  }
  void restart() { shipping.kill(); }
  std::string said() const {
    std::string all;
    for (const std::string& each : shipping.said) all += each + "\n";
    return all;
  }

  Shipping shipping;
  MemoryFiles& files = shipping.files;
};

TEST_F(ShippedFiles, GoOnAfterARestart) {
  files.append("/app.log", "one\n");
  ship();
  restart();
  files.append("/app.log", "two\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(ShippedFiles, OnlyWholeLinesAreSent) {
  files.append("/app.log", "one\ntw");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one"));
  files.append("/app.log", "o\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(ShippedFiles, TheLastLineOfARotatedFileIsSentWithoutItsNewlineWhenNobodyWritesAnyMore) {
  files.append("/app.log", "one\ntwo");
  shipping.step();
  shipping.answer();
  files.rename("/app.log", "/app.log.1");
  files.append("/app.log", "three\n");
  for (int turn = 0; turn < 20; ++turn) shipping.step(), shipping.deliver_one(), shipping.answer();
  EXPECT_THAT(shipping.log, ElementsAre("one", "three"));  // the writer may still have the old file open
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "three", "two"));
}

TEST_F(ShippedFiles, RotationsWhileNobodyLookedAreMadeUpForInOrder) {
  files.append("/app.log", "one\n");
  ship();
  restart();
  files.append("/app.log", "two\n");
  files.rename("/app.log", "/app.log.2");
  files.append("/app.log.1", "three\n");
  files.append("/app.log", "four\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three", "four"));
}

TEST_F(ShippedFiles, WhatWasRotatedAwayBeforeTheFirstStartIsLeftOut) {
  files.append("/app.log.1", "old\n");
  files.append("/app.log", "new\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("new"));
}

TEST_F(ShippedFiles, ANewFileWithTheInodeOfARemovedOneIsReadFromItsBeginning) {
  files.append("/app.log", "one\ntwo\n");
  ship();
  restart();
  const std::uint64_t inode = files.inode("/app.log");
  files.remove("/app.log");
  files.append("/app.log", "three\nfour\nfive\n");
  ASSERT_EQ(files.inode("/app.log"), inode);
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three", "four", "five"));
}

TEST_F(ShippedFiles, ALogThatIsWrittenAnewWithTheSameFirstLinesIsNoticed) {
  const std::string header(2000, '#');
  files.append("/app.log", header.substr(0, 150) + "\n" + header.substr(0, 150) + "\n" +
                               header.substr(0, 180) + "\none\n");
  ship();
  shipping.log.clear();
  files.truncate("/app.log");
  files.append("/app.log", header.substr(0, 150) + "\n" + header.substr(0, 150) + "\n" +
                               header.substr(0, 180) + "\ntwo\nthree\n");
  ship();
  ASSERT_EQ(shipping.log.size(), 5u);
  EXPECT_EQ(shipping.log.back(), "three");
}

TEST_F(ShippedFiles, UnderCopytruncateTheRestIsReadFromTheCopy) {
  files.append("/app.log", "one\n");
  ship();
  restart();
  files.append("/app.log", "two\n");
  files.copy("/app.log", "/app.log.1");
  files.truncate("/app.log");
  files.append("/app.log", "three\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
}

TEST_F(ShippedFiles, ACopyMadeByHandIsNotShipped) {
  files.append("/app.log", "one\n");
  ship();
  files.copy("/app.log", "/app.log.1");
  ship();
  restart();
  files.rename("/app.log", "/app.log.2");
  files.append("/app.log", "two\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(ShippedFiles, AnotherNumberOfTheDeviceAfterARestartOfTheMachineChangesNothing) {
  files.append("/app.log.1", "old\n");
  files.append("/app.log", "one\n");
  ship();
  files.rename("/app.log", "/app.log.2");
  files.append("/app.log", "two\n");
  ship();
  restart();
  files.device = 2;
  files.append("/app.log", "three\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
}

TEST_F(ShippedFiles, ALogThatAnEditorHasWrittenIntoANewFileGoesOn) {
  std::string text;
  for (int line = 0; line < 300; ++line) text += "line " + std::to_string(line) + "\n";
  files.append("/app.log", text);
  ship();
  files.create("/app.log~");
  files.append("/app.log~", text + "new\n");
  files.rename("/app.log~", "/app.log");
  ship();
  EXPECT_EQ(shipping.log.size(), 301u);
  EXPECT_EQ(shipping.log.back(), "new");
}

TEST_F(ShippedFiles, ATruncationWithoutACopyIsNamedWithWhatIsLost) {
  files.append("/app.log", "one\n");
  ship();
  files.append("/app.log", "tw");
  shipping.step();
  files.truncate("/app.log");
  files.append("/app.log", "three\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "three"));
  EXPECT_THAT(
      said(),
      HasSubstr("/app.log was truncated or rewritten, and no copy of it was found: 2 bytes after byte 4"));
}

TEST_F(ShippedFiles, GroupsWhoseBytesAreGoneAreNamedAndTheRestGoesOn) {
  files.append("/app.log", "one\n");
  shipping.step();
  shipping.answer();
  shipping.step();  // it is sent
  shipping.lose_packets();
  restart();
  files.remove("/app.log");
  files.append("/app.log", "two\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("two"));
  EXPECT_THAT(said(), HasSubstr("what /app.log had from byte 0 to 4 was not stored, and is gone"));
}

TEST_F(ShippedFiles, AnUnreadableFileHoldsUpNoOtherOneAndIsReadWhenItCanBe) {
  shipping.options.files.patterns = {"/app.log", "/web.log"};
  files.append("/app.log", "app\n");
  files.append("/web.log", "web\n");
  files.make_unreadable("/app.log");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("web"));
  EXPECT_THAT(shipping.said, ElementsAre("/app.log cannot be read: permission denied"));
  files.make_unreadable("/app.log", false);
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("web", "app"));
}

TEST_F(ShippedFiles, WhatIsNoFileIsNamedOnce) {
  files.make_special("/app.log", "a FIFO");
  ship();
  EXPECT_THAT(shipping.said, ElementsAre("/app.log is a FIFO, and no file"));
}

TEST_F(ShippedFiles, Utf16IsRefusedWithTheCure) {
  files.append("/app.log", std::string("\xff\xfe"
                                       "a\0\n\0",
                                       6));
  ship();
  EXPECT_THAT(shipping.log, IsEmpty());
  EXPECT_THAT(said(), HasSubstr("/app.log is not shipped: the text is UTF-16"));
  EXPECT_THAT(said(), HasSubstr("iconv"));
}

TEST_F(ShippedFiles, ALineOverTheLimitIsLeftOutWholeAndNamed) {
  files.append("/app.log", "one\n" + std::string(700, 'x'));
  ship();
  restart();
  files.append("/app.log", std::string(700, 'x') + "\ntwo\n" + std::string(200, 'y') + "\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", std::string(200, 'y')));
  EXPECT_THAT(shipping.said, ElementsAre(HasSubstr("/app.log: the line at byte 4 is left out")));
}

TEST_F(ShippedFiles, TwoNamesOfOneFileShipItOnce) {
  shipping.options.files.patterns = {"/app.log", "/current"};
  files.append("/app.log", "one\n");
  files.link("/current", "/app.log");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one"));
}

TEST_F(ShippedFiles, APatternThatNamesRotatedFilesTooShipsEachLineOnce) {
  shipping.options.files.patterns = {"/app*"};
  files.append("/app.log.1", "one\n");
  files.append("/app.log", "two\n");
  files.append("/app.log.2.gz", "no text\n");
  ship();
  files.rename("/app.log.1", "/app.log.2");
  files.rename("/app.log", "/app.log.1");
  files.append("/app.log", "three\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
}

TEST_F(ShippedFiles, FromTheEndCountsOnlyForWhatIsThereAtTheFirstStart) {
  shipping.options.files.from_end = true;
  files.append("/app.log", "old\nhalf");
  shipping.step();
  restart();
  files.append("/app.log", " a line\nnew\n");
  files.rename("/app.log", "/app.log.1");
  files.append("/app.log", "newer\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("new", "newer"));
}

TEST_F(ShippedFiles, NothingIsSentThatTheStateDoesNotHave) {
  files.append("/app.log", "one\n");
  shipping.is_disk_full = true;
  for (int turn = 0; turn < 20; ++turn) shipping.step(), shipping.deliver_one(), shipping.answer();
  EXPECT_THAT(shipping.log, IsEmpty());
  EXPECT_THAT(shipping.said,
              ElementsAre(HasSubstr("nothing is sent until the state can be written: no space")));
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one"));
}

TEST_F(ShippedFiles, AnOldStateIsRefused) {
  files.append("/app.log", "one\n");
  ship();
  const std::string old = shipping.state;
  files.append("/app.log", "two\n");
  ship();
  restart();
  shipping.state = old;
  ship();
  ASSERT_TRUE(shipping.error);
  EXPECT_THAT(shipping.error->what, HasSubstr("the state file is older than what was shipped by it"));
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

// Once the cluster is closed, it does not know the producer any more.
TEST_F(ShippedFiles, AProducerOfTheTimeBeforeTheProgramHadANameIsReplaced) {
  files.append("/app.log", "one\n");
  ship();
  const ProducerId nameless = parse_state(shipping.state)->producer;
  restart();
  shipping.options.has_name = true;
  files.append("/app.log", "two\n");
  ship();
  EXPECT_NE(parse_state(shipping.state)->producer, nameless);
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(ShippedFiles, AClusterThatHasForgottenTheProducerGetsTheRestUnderANewOne) {
  files.append("/app.log", "one\n");
  ship();
  restart();
  shipping.forget_producers();
  files.append("/app.log", "two\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(ShippedFiles, ARestoredClusterThatLacksGroupsIsNamedAndGetsTheRestUnderANewProducer) {
  for (const char* line : {"one\n", "two\n", "three\n"}) {
    files.append("/app.log", line);
    ship();
  }
  restart();
  shipping.restore(1);
  files.append("/app.log", "four\n");
  ship();
  EXPECT_FALSE(shipping.error);
  EXPECT_THAT(shipping.said, Contains(HasSubstr("from number 2 to 3 of producer 1")));
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three", "four"));
}

TEST_F(ShippedFiles, TheOriginNamesTheLogAlsoAfterARotation) {
  shipping.options.machine = "web1";
  files.append("/app.log", "\xEF\xBB\xBFone\r\n");
  ship();
  files.append("/app.log", "two\n");
  files.rename("/app.log", "/app.log.1");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("web1 /app.log: one", "web1 /app.log: two"));
}

TEST_F(ShippedFiles, AGroupInDoubtKeepsTheOriginWithWhichItWasMade) {
  const std::string longest(200, 'x');
  files.append("/app.log", longest + "\n");
  send_in_vain();
  restart();
  shipping.options.machine = "old";
  files.append("/app.log", "two\n");
  send_in_vain();
  restart();
  shipping.options.machine = "new";
  files.append("/app.log", "three\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre(longest, "old /app.log: two", "new /app.log: three"));
}

TEST_F(ShippedFiles, TheOriginCountsForTheLimitOfALine) {
  shipping.options.machine = "web1";
  files.append("/app.log", std::string(186, 'x') + "\n" + std::string(185, 'y') + "\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("web1 /app.log: " + std::string(185, 'y')));
  EXPECT_THAT(said(), HasSubstr("longer than 185 bytes"));
}

TEST_F(ShippedFiles, ZerosInFrontOfALineAreLeftOut) {
  const std::string with_zero("a\0b", 3);
  std::vector<std::string> lines;
  for (const std::size_t zeros : {5000u, 1u, 64u, 198u, 200u, 202u}) {
    files.append("/app.log", std::string(zeros, '\0') + with_zero + "\n");
    lines.push_back(with_zero);
  }
  files.append("/app.log", std::string(10, '\0'));
  send_in_vain();
  restart();
  files.rename("/app.log", "/app.log.1");
  ship();
  EXPECT_EQ(shipping.log, lines);
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(ShippedFiles, CopytruncateUnderAWriterThatKeepsItsPlaceShipsEachLineOnce) {
  std::vector<std::string> lines;
  for (std::size_t round = 1; round <= 3; ++round) {
    lines.push_back("early " + std::to_string(round));
    files.append("/app.log", std::string(2000 * round, '\0') + lines.back() + "\n");
    ship();
    lines.push_back("late " + std::to_string(round));
    files.append("/app.log", lines.back() + "\n");
    files.copy("/app.log", "/app.log-2026120" + std::to_string(round));
    files.truncate("/app.log");
  }
  ship();
  EXPECT_EQ(shipping.log, lines);
}

// glog keeps a link to its current file. The rest of the former file was lost if the link moved while the producer was down.
TEST_F(ShippedFiles, TheFormerTargetOfALinkIsReadToItsEnd) {
  files.append("/data/monday", "one\n");
  files.symlink("/app.log", "/data/monday");
  send_in_vain();
  restart();
  files.device = 2;
  files.append("/data/monday", "two\n");
  files.append("/data/tuesday", "three\n");
  files.symlink("/app.log", "/data/tuesday");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
  files.remove("/data/monday");
  ship();
  EXPECT_EQ(parse_state(shipping.state)->files.size(), 1u);
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(ShippedFiles, ALinkThatComesBackShipsNothingTwice) {
  for (const std::string target : {"/blue", "/green", "/blue"}) {
    files.append(target, target + "\n");
    files.symlink("/app.log", target);
    ship();
  }
  EXPECT_THAT(shipping.log, ElementsAre("/blue", "/green", "/blue"));
}

// Each run ended while the old file was still looked for, so that no run ever shipped the new file.
TEST_F(ShippedFiles, ARunUntilTheEndShipsALogThatWasMadeAnew) {
  files.append("/app.log", "one\n");
  ship_until_end();
  files.append("/new", "two\n");
  files.rename("/new", "/app.log");
  ship_until_end();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
  ship_until_end();
  EXPECT_THAT(shipping.said, ElementsAre(HasSubstr("/app.log was removed")));
}

TEST_F(ShippedFiles, ARunUntilTheEndShipsTheUnfinishedLineOfARotatedFile) {
  files.append("/app.log", "one\ntwo");
  ship_until_end();
  EXPECT_THAT(shipping.log, ElementsAre("one"));
  files.rename("/app.log", "/app.log.1");
  ship_until_end();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(ShippedFiles, MoreLogsThanDescriptorsTakeTurns) {
  shipping.options.files.patterns = {"/*.log"};
  shipping.options.files.open_files_max = 2;
  files.descriptors_left = 4;
  std::vector<std::string> lines;
  const auto write_to_all = [&] {
    for (int log = 0; log < 8; ++log) {
      lines.push_back(std::to_string(lines.size()));
      files.append("/" + std::to_string(log) + ".log", lines.back() + "\n");
    }
  };
  write_to_all();
  send_in_vain();
  restart();
  ship();
  write_to_all();
  files.rename("/7.log", "/7.log.1");
  ship_until_end();
  EXPECT_EQ(shipping.log, lines);
  EXPECT_THAT(shipping.said, IsEmpty());
}

TEST_F(ShippedFiles, AnIdleLogLeavesItsDescriptorToABusyOne) {
  shipping.options.files.patterns = {"/*.log"};
  shipping.options.files.open_files_max = 1;
  files.create("/app.log");
  ship();
  files.append("/busy.log", "one\n");
  shipping.step();
  files.append("/busy.log", "two\n");
  files.remove("/busy.log");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two"));
}

TEST_F(ShippedFiles, TheLastLogGetsItsTurnAlsoIfTheFirstOnesFillTheWindow) {
  shipping.options.files.patterns = {"/*.log"};
  shipping.options.groups_max = 1;
  const std::string line(60, 'a');
  files.append("/app.log", line + "\n" + line + "\n");
  files.append("/web.log", "web\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre(line, "web", line));
}

class PartitionedFiles : public ShippedFiles {
 protected:
  PartitionedFiles() {
    shipping.state = "bellwether-producer state 1\ndestination logs\nend\n";
    shipping.partitions = 7;
  }
  // Each line fills a batch.
  void write_lines(int count, const std::string& path = "/app.log") {
    for (int line = 0; line < count; ++line)
      files.append(path, path + std::to_string(++written) + std::string(40, '.') + "\n");
  }
  std::size_t partitions_used() const {
    return std::set<std::uint32_t>(shipping.stored_in.begin(), shipping.stored_in.end()).size();
  }

  std::size_t written = 0;
};

// The batches of a file once went to the partitions in turn.
TEST_F(PartitionedFiles, StayInTheirPartitionAcrossRotationsRestartsAndNewPartitions) {
  for (int round = 1; round <= 4; ++round) {
    write_lines(3);
    ship();
    restart();
    files.rename("/app.log", "/app.log." + std::to_string(round));
    shipping.partitions += 1;
    shipping.options.host += "x";
  }
  EXPECT_EQ(shipping.log.size(), written);
  EXPECT_EQ(partitions_used(), 1U);
}

TEST_F(PartitionedFiles, StayInTheirPartitionIfTheTopicGrowsAfterEachBatch) {
  write_lines(9);
  for (int turn = 0; turn < 20; ++turn, ++shipping.partitions) {
    shipping.step();
    shipping.deliver_one();
    shipping.answer();
  }
  ship();
  EXPECT_EQ(shipping.log.size(), written);
  EXPECT_EQ(partitions_used(), 1U);
}

TEST_F(PartitionedFiles, MoveOnlyOnceIfTheTopicIsRecreatedWithFewerPartitions) {
  for (const std::uint32_t partitions : {200U, 1U, 200U}) {
    shipping.partitions = partitions;
    write_lines(1);
    ship();
  }
  EXPECT_THAT(shipping.stored_in, ElementsAre(testing::Gt(0U), 0U, 0U));
}

TEST_F(PartitionedFiles, AreSpreadOverThePartitionsAndForgottenWhenTheyAreGone) {
  shipping.options.files.patterns = {"/*.log"};
  for (const char name : std::string("abcdefgh")) write_lines(1, std::string{'/', name} + ".log");
  ship();
  EXPECT_GE(partitions_used(), 3U);
  files.remove("/a.log");
  ship();
  EXPECT_EQ(parse_state(shipping.state)->partitions.size(), 7U);
}

TEST_F(PartitionedFiles, ABatchInFlightKeepsItsKeyAtARestart) {
  shipping.options.key = "old\nkey";
  write_lines(2);
  send_in_vain();
  restart();
  shipping.options.key = "new";
  ship();
  EXPECT_THAT(shipping.keys, ElementsAre("old\nkey", "new"));
}

TEST_F(PartitionedFiles, ALineThatDoesNotFitWithTheKeyIsLeftOut) {
  shipping.options.key = "key";
  files.append("/app.log", std::string(199, 'x') + "\nshort\n");
  ship();
  EXPECT_THAT(shipping.log, ElementsAre("short"));
  EXPECT_THAT(said(), HasSubstr("is left out"));
}

TEST_F(PartitionedFiles, AStopShipsWhatWasWrittenBeforeIt) {
  shipping.step();
  write_lines(5);
  shipping.shipper().drain(TimePoint());
  shipping.answer();
  shipping.step();
  write_lines(1);
  ship();
  EXPECT_TRUE(shipping.shipper().is_at_end());
  EXPECT_EQ(shipping.log.size(), 5U);
}

}  // namespace
}  // namespace bellwether::producer::files::shipper_test
