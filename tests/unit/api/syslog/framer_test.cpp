#include "api/syslog/framer.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "api/syslog/limits.hpp"

namespace bellwether::syslog::framer_test {
namespace {

using testing::ElementsAre;

std::vector<std::string> texts_of(std::string_view bytes) {
  std::vector<std::string> texts;
  while (!bytes.empty()) {
    const auto size = static_cast<unsigned char>(bytes[0]) + 256U * static_cast<unsigned char>(bytes[1]) +
                      65536U * static_cast<unsigned char>(bytes[2]);
    texts.emplace_back(bytes.substr(4, size));
    bytes.remove_prefix(4 + size);
  }
  return texts;
}

// In pieces of so many bytes, to the end of the stream.
std::vector<std::string> read(std::string_view stream, std::size_t piece) {
  Framer framer;
  Records records;
  for (std::size_t at = 0; at < stream.size(); at += piece) framer.feed(stream.substr(at, piece), records);
  framer.finish(records);
  EXPECT_FALSE(framer.is_within_record());
  const auto found = texts_of(records.bytes());
  EXPECT_EQ(found.size(), records.count());
  return found;
}
std::vector<std::string> records_of(std::string_view stream) {
  const auto whole = read(stream, stream.size() + 1);
  for (std::size_t piece = 1; piece < stream.size(); ++piece)
    EXPECT_EQ(read(stream, piece), whole) << "in pieces of " << piece;
  return whole;
}

// The bytes of util-linux 2.38 and rsyslog 8.2302.
TEST(SyslogFramer, TakesWhatLoggerAndRsyslogSend) {
  const std::string logger =
      R"(<13>1 2026-11-20T20:31:38.000001+00:00 host root - - [timeQuality tzKnown="1" isSynced="0"] hello)";
  EXPECT_THAT(records_of(logger + "\n"), ElementsAre(logger));
  EXPECT_THAT(records_of("<13>Nov 20 20:31:38 host root: hello\n<13>Nov 20 20:31:39 host root: again\n"),
              ElementsAre("<13>Nov 20 20:31:38 host root: hello", "<13>Nov 20 20:31:39 host root: again"));
  EXPECT_THAT(records_of("36 <13>Nov 20 20:31:38 host root: hello36 <13>Nov 20 20:31:39 host root: again"),
              ElementsAre("<13>Nov 20 20:31:38 host root: hello", "<13>Nov 20 20:31:39 host root: again"));
  const std::string counted_in = "<13>1 2026-11-20T20:31:38+00:00 host app - - -  text";  // with its LF
  EXPECT_THAT(records_of(std::to_string(counted_in.size() + 1) + " " + counted_in + "\n9 <14>1 - -"),
              ElementsAre(counted_in, "<14>1 - -"));
}

TEST(SyslogFramer, LinesEndWithLfOrCrLfOrNulOrTheStreamAndEmptyOnesAreNone) {
  EXPECT_THAT(records_of("<13>a\r\n\n\r\n<13>b\n<13>c"), ElementsAre("<13>a", "<13>b", "<13>c"));
  EXPECT_THAT(records_of("<13>a\xff \n"), ElementsAre("<13>a\xff "));
}

// logging.handlers.SysLogHandler of Python: no line break, and a NUL behind each message.
TEST(SyslogFramer, TakesWhatPythonSends) {
  using namespace std::string_literals;
  EXPECT_THAT(records_of("<14>order 0 accepted\0<14>order 1 accepted\0"s),
              ElementsAre("<14>order 0 accepted", "<14>order 1 accepted"));
  EXPECT_THAT(records_of("<14>with a line break\n\0<14>b\0"s), ElementsAre("<14>with a line break", "<14>b"));
}

// RSYSLOG_FileFormat begins with the year, which is no count; RSYSLOG_TraditionalFileFormat with the month.
TEST(SyslogFramer, ALineWithoutAPriorityIsARecordAsItStands) {
  EXPECT_THAT(
      records_of("2026-12-18T10:00:01.000001+00:00 web app: line 1\nDec 18 10:00:02 web app: line 2\n"),
      ElementsAre("2026-12-18T10:00:01.000001+00:00 web app: line 1", "Dec 18 10:00:02 web app: line 2"));
  EXPECT_THAT(records_of("<13>Traceback\n  12 in main\n9 lives\n12\n7 \n"),
              ElementsAre("<13>Traceback", "  12 in main", "9 lives", "12", "7 "));
}

// Some libraries for Java end each counted record with CR LF that they do not count.
TEST(SyslogFramer, ALineBreakBehindACountedRecordDoesNoHarmCountedInOrNot) {
  EXPECT_THAT(records_of("9 <13>one A\r\n9 <13>two B\r\n9 <13>thr C\r\n"),
              ElementsAre("<13>one A", "<13>two B", "<13>thr C"));
  using namespace std::string_literals;
  EXPECT_THAT(records_of("11 <13>one A\r\n10 <13>two B\0"s), ElementsAre("<13>one A", "<13>two B"));
}

TEST(SyslogFramer, TheFramingIsThatOfEachRecord) {
  EXPECT_THAT(records_of("<13>a line\n7 <13>one<13>another\n5 <1>ab7 <13>two"),
              ElementsAre("<13>a line", "<13>one", "<13>another", "<1>ab", "<13>two"));
}

TEST(SyslogFramer, ACountedRecordMayHoldAnything) {
  using namespace std::string_literals;
  EXPECT_THAT(records_of("9 <1>a\nb\0c\n7 <13>abc"s), ElementsAre("<1>a\nb\0c"s, "<13>abc"));
}

TEST(SyslogFramer, WhatIsNoCountIsTheBeginningOfALine) {
  for (const std::string line :
       {"0 <13>a", "01 <13>a", "3a <13>b", "3  <13>a", "5 abcde", "1797588000 <13>a", "x"})
    EXPECT_THAT(records_of("4 <1>a" + line + "\n<13>b"), ElementsAre("<1>a", line, "<13>b"));
}

TEST(SyslogFramer, ARecordThatIsCutOffIsKeptAsItCame) {
  EXPECT_THAT(records_of("7 <13>one20 <13>two"), ElementsAre("<13>one", "<13>two"));
  EXPECT_THAT(records_of("7 <13>one7"), ElementsAre("<13>one", "7"));
}

TEST(SyslogFramer, OfATooLongRecordTheBeginningIsKept) {
  const std::string longest = "<" + std::string(limits::record_bytes_max - 1, 'x');
  for (const std::string& more : {std::string("y"), std::string(50'000, 'y')}) {
    const std::string record = longest + more;
    for (const auto& stream :
         {"<\n" + record + "\n<13>b\n", "1 <" + std::to_string(record.size()) + " " + record + "5 <13>b"}) {
      for (const std::size_t piece : {std::size_t{1000}, std::size_t{65'536}, std::size_t{1'000'000}}) {
        Framer framer;
        Records records;
        for (std::size_t at = 0; at < stream.size(); at += piece) {
          framer.feed(std::string_view(stream).substr(at, piece), records);
          ASSERT_LE(framer.held_bytes(), limits::record_bytes_max);
        }
        EXPECT_THAT(texts_of(records.bytes()), ElementsAre("<", longest, "<13>b")) << piece;
        EXPECT_EQ(framer.take_cut(), 1U);
        EXPECT_EQ(framer.take_cut(), 0U);
      }
    }
  }
  EXPECT_THAT(records_of("<" + std::string(300, 'x') + "\n").size(), 1U);
}

TEST(SyslogFramer, SaysWhetherARecordHasBegun) {
  Framer framer;
  Records records;
  EXPECT_FALSE(framer.is_within_record());
  framer.feed("<13>a", records);
  EXPECT_TRUE(framer.is_within_record());
  framer.feed("\n", records);
  EXPECT_FALSE(framer.is_within_record());
  EXPECT_EQ(framer.held_bytes(), 0U);
}

}  // namespace
}  // namespace bellwether::syslog::framer_test
