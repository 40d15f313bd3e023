#include "client/attempts.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "client/verdict.hpp"

namespace bellwether::client::attempts_test {
namespace {

using Kind = Attempts::Kind;
using Next = Attempts::Next;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::array kinds = {Kind::append, Kind::named_append, Kind::registration, Kind::commands,
                              Kind::renewal};
constexpr Ballot leader{2, 0, NodeId{1}};
constexpr Numbering in_use{.sender = 7, .last = 41};

// What an error leads to for each of `kinds`: r(epeat), d(one) or u(nknown). A capital says that the sender is dropped.
struct Line {
  ErrorCode code;
  Verdict verdict;
  std::string_view at_first;
  std::string_view after_silence;
};

void PrintTo(const Line& line, std::ostream* out) {
  *out << to_string(line.code);
}  // NOLINT(readability-identifier-naming)

constexpr auto lines = std::to_array<Line>({
    {ErrorCode::not_leader, Verdict::elsewhere, "rrrrr", "rrrrr"},
    {ErrorCode::no_leader, Verdict::elsewhere, "rrrrr", "rrrrr"},
    {ErrorCode::leaving, Verdict::elsewhere, "rrrrr", "rrrrr"},
    {ErrorCode::removed, Verdict::elsewhere, "rrrrr", "rrrrr"},
    {ErrorCode::retry, Verdict::again, "rrrrr", "rrrrr"},
    {ErrorCode::no_majority, Verdict::later, "ddddr", "rrdrr"},
    {ErrorCode::busy, Verdict::later, "ddddr", "rrdrr"},
    {ErrorCode::disk_full, Verdict::later, "ddddr", "rrdrr"},
    {ErrorCode::unknown, Verdict::maybe_stored, "rrrrr", "rrrrr"},
    {ErrorCode::sequence_gap, Verdict::gap, "Ddddr", "Uddrr"},
    {ErrorCode::unknown_producer, Verdict::forgotten, "RddRr", "UddUr"},
    {ErrorCode::bad_packet, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::too_large, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::unknown_type, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::lock_lost, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::store_full, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::offset_dropped, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::refused, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::wrong_cluster, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::wrong_node, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::id_in_use, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::not_a_member, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::version, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::no_log, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::log_exists, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::log_limit, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::stale_epoch, Verdict::final, "ddddr", "Uddrr"},
    {ErrorCode::not_built, Verdict::final, "ddddr", "Uddrr"},
});

// Returns one letter for each kind, as a Line has them.
std::string letters_for(ErrorCode code, bool is_after_silence) {
  std::string letters;
  for (const Kind kind : kinds) {
    Numbering numbering = in_use;
    Attempts attempts(kind, numbering);
    if (is_after_silence) attempts.on_silence(leader);
    const auto next = static_cast<std::size_t>(attempts.on_error(code, leader));
    const bool is_dropped = numbering.sender == 0;
    EXPECT_EQ(numbering.last, is_dropped ? 0 : in_use.last);
    letters += std::string_view(is_dropped ? "RDU" : "rdu")[next];
  }
  return letters;
}

class AnswerTable : public testing::TestWithParam<Line> {};

TEST_P(AnswerTable, SaysWhatTheErrorMeansForEachKindOfRequest) {
  const Line& line = GetParam();
  EXPECT_EQ(verdict_on(line.code), line.verdict);
  EXPECT_EQ(letters_for(line.code, false), line.at_first);
  EXPECT_EQ(letters_for(line.code, true), line.after_silence);
}

INSTANTIATE_TEST_SUITE_P(Attempts, AnswerTable, testing::ValuesIn(lines));

TEST(Attempts, EachErrorCodeHasOneLine) {
  for (int number = 0; number <= static_cast<int>(ErrorCode::not_built); ++number) {
    const auto code = static_cast<ErrorCode>(number);
    EXPECT_EQ(std::ranges::count(lines, code, &Line::code), 1) << to_string(code);
  }
}

// Plays the errors to one request, which is given up if it outlasts them. Returns what is wrong then, or nothing.
std::string fault_after(Kind kind, const std::vector<ErrorCode>& errors) {
  Numbering numbering = in_use;
  Attempts attempts(kind, numbering);
  bool may_be_used = false;
  Next next = Next::repeat;
  for (const ErrorCode code : errors) {
    if (numbering.sender == 0) numbering.sender = in_use.sender + 1;
    may_be_used = may_be_used || code == ErrorCode::unknown;
    next = attempts.on_error(code, leader);
    if (next != Next::repeat) break;
    if (may_be_used && numbering.sender == 0) return "it is repeated under another number";
  }
  if (next == Next::repeat) next = attempts.give_up();
  if (may_be_used && numbering.sender != 0) return "the next group gets its number";
  if (may_be_used != (next == Next::unknown)) return "its client is told a wrong fate";
  return {};
}

TEST(Attempts, ANumberThatMayHaveBeenUsedIsNeverGivenToAnotherGroup) {
  for (const Kind kind : {Kind::append, Kind::commands}) {
    for (const Line& first : lines) {
      for (const Line& second : lines) {
        for (const Line& third : lines) {
          ASSERT_EQ(fault_after(kind, {first.code, second.code, third.code}), "")
              << to_string(first.code) << ", " << to_string(second.code) << ", " << to_string(third.code);
        }
      }
    }
  }
}

TEST(Attempts, SilenceLeavesADoubtWhereARepetitionCouldDoHarm) {
  std::string letters;
  for (const Kind kind : kinds) {
    Numbering numbering = in_use;
    Attempts attempts(kind, numbering);
    attempts.on_silence(leader);
    const auto next = static_cast<std::size_t>(attempts.give_up());
    letters += std::string_view(numbering.sender == 0 ? "RDU" : "rdu")[next];
  }
  EXPECT_EQ(letters, "UudUd");
}

TEST(Attempts, ANumberThatWasOnlyRefusedGoesToTheNextGroup) {
  Numbering numbering = in_use;
  Attempts attempts(Kind::commands, numbering);
  EXPECT_EQ(attempts.on_error(ErrorCode::no_leader, leader), Next::repeat);
  EXPECT_EQ(attempts.give_up(), Next::done);
  EXPECT_EQ(numbering.sender, in_use.sender);
  EXPECT_EQ(numbering.last, in_use.last);
}

TEST(Attempts, OnlyAGroupUnderTheNumberingMovesItOn) {
  for (const Kind kind : kinds) {
    Numbering numbering = in_use;
    Attempts attempts(kind, numbering);
    attempts.on_silence(leader);
    attempts.on_carried_out();
    EXPECT_EQ(numbering.sender, in_use.sender);
    EXPECT_EQ(numbering.last, kind == Kind::append || kind == Kind::commands ? 42U : 41U);
  }
}

TEST(Attempts, AnAppendIsNotInDoubtWhileItsProducerIsRegistered) {
  Numbering numbering;
  Attempts attempts(Kind::append, numbering);
  EXPECT_TRUE(attempts.needs_producer());
  EXPECT_FALSE(Attempts(Kind::named_append, numbering).needs_producer());
  attempts.on_silence(leader);
  numbering.sender = 7;
  EXPECT_FALSE(attempts.needs_producer());
  EXPECT_EQ(attempts.give_up(), Next::done);
}

TEST(Attempts, ARequestInDoubtGetsMoreTimeAndALargeOneStillMore) {
  constexpr std::size_t large = 256'000;
  Numbering numbering = in_use;
  Attempts attempts(Kind::append, numbering);
  EXPECT_TRUE(attempts.may_ask(leader, milliseconds(4'999), 0));
  EXPECT_FALSE(attempts.may_ask(leader, seconds(5), large));
  attempts.on_silence(leader);
  EXPECT_TRUE(attempts.may_ask(leader, milliseconds(9'999), 0));
  EXPECT_FALSE(attempts.may_ask(leader, seconds(10), 0));
  EXPECT_TRUE(attempts.may_ask(leader, milliseconds(10'999), large));
  EXPECT_FALSE(attempts.may_ask(leader, seconds(11), large));
}

// One transaction, repeated at each next leader, ended thirteen leaderships.
TEST(Attempts, CommandsGoToThreeLeadershipsAgainAndAgainButToNoFourth) {
  for (const Kind kind : kinds) {
    Numbering numbering = in_use;
    Attempts attempts(kind, numbering);
    for (const unsigned round : {1U, 1U, 1U, 1U, 2U, 7U, 7U}) {
      const Ballot asked{round, 0, NodeId{1}};
      EXPECT_TRUE(attempts.may_ask(asked, {}, 0));
      attempts.on_error(ErrorCode::retry, {round + 10, 0, NodeId{2}});  // a refusal does not count
      attempts.on_silence(asked);
    }
    EXPECT_EQ(attempts.may_ask({8, 0, NodeId{1}}, {}, 0), kind != Kind::commands);
  }
}

}  // namespace
}  // namespace bellwether::client::attempts_test
