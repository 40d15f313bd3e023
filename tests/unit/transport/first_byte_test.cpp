#include "transport/first_byte.hpp"

#include <gtest/gtest.h>

#include <string>

namespace bellwether::transport::first_byte_test {
namespace {

std::optional<Speech> speech_of(std::string_view start) { return recognise(start).speech; }

TEST(FirstByte, TellsTheLanguagesOfThePortApart) {
  EXPECT_EQ(speech_of("{\"type\":\"status\"}\n"), Speech::packets);
  EXPECT_EQ(speech_of("GET / HTTP/1.1\r\n"), Speech::http);
  EXPECT_EQ(speech_of("\r\n <13>hello"), Speech::syslog);
  EXPECT_EQ(speech_of("9 <13>hello"), Speech::syslog);
  EXPECT_EQ(speech_of("\x16\x03\x01"), Speech::tls);
  EXPECT_EQ(speech_of(std::string(2, '\0')), Speech::kafka);
  EXPECT_EQ(speech_of({"\6\0\0\0\0\0\0\3", 8}), Speech::kafka);
  EXPECT_EQ(speech_of({"\6\0\0\0\0\3\0\3", 8}), Speech::unknown);
  EXPECT_EQ(speech_of({"\7\0\0\0\0\0\0\3", 8}), Speech::unknown);
  EXPECT_EQ(speech_of("hello\n"), Speech::unknown);
  EXPECT_EQ(speech_of(" \n"), std::nullopt);
}

TEST(FirstByte, TellsDnsFromKafkaByTheHeaderOfAQuery) {
  const std::string dig("\0\x3b\x08\xc3\1\x20\0\1\0\0\0\0\0\1", 14);
  EXPECT_EQ(speech_of(dig), Speech::dns);
  for (std::size_t size = 1; size < dig.size(); ++size)
    EXPECT_TRUE(recognise(dig.substr(0, size)).is_cut) << size;
  for (const std::size_t at : {1, 4, 6, 7, 8, 9, 10, 11, 12, 13})
    EXPECT_EQ(speech_of(std::string(dig).replace(at, 1, "\x10")), Speech::kafka) << at;
}

// rsyslog's RSYSLOG_FileFormat and RSYSLOG_TraditionalFileFormat write lines that begin with their date.
TEST(FirstByte, ADateIsSyslogWithoutAPriorityAndNoMethodOfHttp) {
  EXPECT_EQ(speech_of("2026-12-18T10:00:01.000001+00:00 web app: text\n"), Speech::syslog);
  EXPECT_EQ(speech_of("Dec 18 10:00:01 web app: text\n"), Speech::syslog);
  EXPECT_EQ(speech_of("May  1 10:00:01 web app: text\n"), Speech::syslog);
  EXPECT_EQ(speech_of("DELETE /v1/messages HTTP/1.1\r\n"), Speech::http);
  EXPECT_EQ(speech_of("December\n"), Speech::http);
}

TEST(FirstByte, ThreeBytesTellHttp2FromTheMethodsOfHttp) {
  EXPECT_EQ(speech_of("PRI * HTTP/2.0\r\n\r\n"), Speech::http2);
  EXPECT_EQ(speech_of("PRI"), Speech::http2);
  for (const char* text : {"POST / HTTP/1.1\r\n", "PUT", "PA", "PU"})
    EXPECT_EQ(speech_of(text), Speech::http) << text;
  for (const char* text : {"P", "PR", "\r\nP"}) {
    EXPECT_EQ(speech_of(text), std::nullopt) << text;
    EXPECT_TRUE(recognise(text).is_cut) << text;
  }
  EXPECT_FALSE(recognise("\n").is_cut);
}

}  // namespace
}  // namespace bellwether::transport::first_byte_test
