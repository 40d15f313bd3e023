#include "api/grpc/message_reader.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "api/grpc/limits.hpp"
#include "fixture.hpp"

namespace bellwether::grpc::message_reader_test {
namespace {

using testing::ElementsAre;

struct Heard {
  std::vector<std::string> messages;
  MessageReader::Problem problem = MessageReader::Problem::none;
  bool is_within_message = false;
};

Heard hear(std::string_view bytes, std::size_t piece_bytes) {
  Heard heard;
  MessageReader reader;
  while (!bytes.empty() && reader.problem() == MessageReader::Problem::none) {
    std::string_view piece = bytes.substr(0, piece_bytes);
    bytes.remove_prefix(piece.size());
    while (const auto message = reader.next(piece)) heard.messages.emplace_back(*message);
  }
  heard.problem = reader.problem();
  heard.is_within_message = reader.is_within_message();
  return heard;
}

TEST(MessageReader, FindsTheSameMessagesInWhateverPiecesTheyCome) {
  const std::string large(70'000, 'l');
  const std::string bytes = message_of("one") + message_of("") + message_of(large) + message_of("two");
  for (const std::size_t piece_bytes : {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 1000, 16384, 1 << 20}) {
    const Heard heard = hear(bytes, piece_bytes);
    EXPECT_THAT(heard.messages, ElementsAre("one", "", large, "two")) << piece_bytes;
    EXPECT_FALSE(heard.is_within_message);
  }
}

TEST(MessageReader, KnowsThatAMessageIsNotWhole) {
  const std::string bytes = message_of("one") + message_of("two");
  for (std::size_t size = 9; size < 16; ++size) {
    const Heard heard = hear(bytes.substr(0, size), 3);
    EXPECT_THAT(heard.messages, ElementsAre("one"));
    EXPECT_TRUE(heard.is_within_message) << size;
  }
}

TEST(MessageReader, RefusesCompressedAndLargeMessagesByTheirFirstBytes) {
  for (const std::size_t piece_bytes : {1, 100}) {
    const std::string compressed = message_of("one") + std::string("\1\0\0\0\1x", 6);
    EXPECT_EQ(hear(compressed, piece_bytes).problem, MessageReader::Problem::compressed);
    const std::string large = prefix_of_message(limits::message_bytes_max + 1);
    EXPECT_EQ(hear(large, piece_bytes).problem, MessageReader::Problem::too_large);
    EXPECT_EQ(hear(prefix_of_message(limits::message_bytes_max), piece_bytes).problem,
              MessageReader::Problem::none);
  }
}

TEST(MessageReader, TakesMemoryForWhatHasComeAndNotForWhatWasPromised) {
  MessageReader reader;
  const std::string bytes = prefix_of_message(limits::message_bytes_max) + std::string(100, 'x');
  std::string_view rest = bytes;
  EXPECT_EQ(reader.next(rest), std::nullopt);
  EXPECT_LT(reader.held_bytes(), 1000U);
}

}  // namespace
}  // namespace bellwether::grpc::message_reader_test
