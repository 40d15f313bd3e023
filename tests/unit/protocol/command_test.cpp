#include "protocol/command.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "protocol/outcome.hpp"

namespace bellwether::command_test {
namespace {

using command::Command;
using Target = command::Compare::Target;
using Relation = command::Compare::Relation;

std::span<const std::byte> bytes_of(const std::string& text) { return std::as_bytes(std::span(text)); }

command::Nested nested(command::Transaction transaction) {
  return {std::make_shared<const command::Transaction>(std::move(transaction))};
}

const std::vector<Command> one_of_each = {
    command::Transaction{
        .operations = {command::Put{"a", "1", 7, {}}, command::Put{"b", std::string_view("\0", 1), 0, 0},
                       command::Delete{keys_with_prefix("x/")}, command::Delete{one_key("y"), 9},
                       command::Read{keys_with_prefix(""), false}, command::Read{one_key("z"), true},
                       command::Check{"z", 3}},
        .with_records = true},
    command::Transaction{
        .operations = {command::Put{
                           .key = "a", .value = "1", .lease = 9, .always = true, .with_previous = true},
                       command::Put{.key = "a", .flags = 3, .lease = no_lease, .keeps_value = true},
                       command::Put{.key = "a", .value = "1", .must_exist = true},
                       command::Delete{.keys = one_key("b"), .with_previous = true}},
        .compares = {{one_key("a"), Target::version, Relation::greater, -1},
                     {keys_with_prefix("b"), Target::value, Relation::not_equal, 0, "2"}},
        .otherwise = {nested({.operations = {command::Check{"c", 1}}, .with_records = true})}},
    command::Transaction{.operations = {command::Acquire{"l", "me", 5, {1, 2}},
                                        command::Release{"l", "", 0, {1, 2}},
                                        command::CheckHolder{"l", {1, 2}}}},
    command::Open{{.id = {1, 2},
                   .name = "n",
                   .owner = "o",
                   .ttl = "10s",
                   .ttl_ms = 10'000,
                   .lock_delay_ms = 15'000,
                   .deletes_keys = true,
                   .has_health_check = false,
                   .node = NodeId{3}},
                  "b"},
    command::Open{{.id = {1, 3}}},
    command::End{{1, 2}},
    command::Lift{"l", 9},
    command::Compact{12}};
constexpr std::uint32_t count = 8;

TEST(Command, EachComesBackAsItWas) {
  std::string bytes;
  for (const Command& command : one_of_each) command::write(bytes, command);
  const auto read = command::read(bytes_of(bytes), count);
  ASSERT_TRUE(read);
  EXPECT_EQ(*read, one_of_each);
}

TEST(Command, BytesThatNoWriterMakesAreNone) {
  std::string bytes;
  for (const Command& command : one_of_each) command::write(bytes, command);
  EXPECT_FALSE(command::read(bytes_of(bytes), count - 1)) << "something is left";
  EXPECT_FALSE(command::read(bytes_of(bytes), count + 1)) << "one is missing";
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    const std::string cut = bytes.substr(0, size);
    EXPECT_FALSE(command::read(bytes_of(cut), count)) << size;
  }
  for (const std::size_t at : {0u, 1u, 2u, 8u}) {  // kind, version, flags, with_records
    std::string other = bytes;
    other[at] = 99;
    EXPECT_FALSE(command::read(bytes_of(other), count)) << at;
  }
  std::string no_key;
  command::write(no_key, command::Transaction{.operations = {command::Put{"", "1"}}});
  EXPECT_FALSE(command::read(bytes_of(no_key), 1));
}

TEST(Command, AnOptionThatIsNotSetCostsNothing) {
  std::string plain, with_all;
  command::write(plain, command::Transaction{.operations = {command::Put{"key", "value"}}});
  command::write(with_all, command::Transaction{.operations = {command::Put{"key", "value", 1, 2, 3}}});
  EXPECT_EQ(with_all.size(), plain.size() + 3 * sizeof(std::uint64_t));
}

TEST(Command, TransactionsNestNoDeeperThanTheLimit) {
  command::Transaction transaction;
  for (std::size_t level = 0; level <= command::nesting_max; ++level) {
    std::string bytes;
    command::write(bytes, transaction);
    EXPECT_TRUE(command::read(bytes_of(bytes), 1)) << level;
    transaction = {.operations = {nested(transaction)}};
  }
  std::string bytes;
  command::write(bytes, transaction);
  EXPECT_FALSE(command::read(bytes_of(bytes), 1));
}

TEST(Command, ALeaseNeedsATimeAndAnIdOfEtcd) {
  const auto is_command = [](const Session& lease) {
    std::string bytes;
    command::write(bytes, command::Open{lease});
    return command::read(bytes_of(bytes), 1).has_value();
  };
  EXPECT_TRUE(is_command({.id = session_of(lease_id_max), .ttl_ms = lease_ttl_ms_max}));
  EXPECT_FALSE(is_command({.id = session_of(lease_id_max + 1), .ttl_ms = 1'000}));
  EXPECT_FALSE(is_command({.id = session_of(7)})) << "it would live for ever";
  EXPECT_FALSE(is_command({.id = session_of(7), .ttl_ms = lease_ttl_ms_max + 1}));
  EXPECT_TRUE(is_command({.id = {1, 7}}));
}

TEST(Command, OnlyAPutMayNeedMoreRoom) {
  EXPECT_TRUE(command::may_grow(one_of_each[0]));
  EXPECT_TRUE(command::may_grow(command::Transaction{
      .operations = {command::Check{"a", 1}},
      .otherwise = {nested({.operations = {nested({.operations = {command::Put{"a", "1"}}})}})}}));
  EXPECT_FALSE(command::may_grow(command::Transaction{.operations = {command::Delete{one_key("a")}}}));
  EXPECT_FALSE(command::may_grow(command::Compact{2}));
}

TEST(SessionId, IsAUuid) {
  const std::string text = "8f1c6c52-4d3a-4e17-9a0b-1c2d3e4f5061";
  ASSERT_TRUE(session_id_in(text));
  EXPECT_EQ(to_string(*session_id_in(text)), text);
  EXPECT_EQ(session_id_in("8F1C6C52-4D3A-4E17-9A0B-1C2D3E4F5061"), session_id_in(text));
  for (const char* other : {"", "8f1c6c52", "8f1c6c52-4d3a-4e17-9a0b-1c2d3e4f506g",
                            "8f1c6c5204d3a-4e17-9a0b-1c2d3e4f5061", "00000000-0000-0000-0000-000000000000"})
    EXPECT_FALSE(session_id_in(other)) << other;
}

TEST(KeyRange, APrefixHasTheKeysThatBeginWithIt) {
  EXPECT_TRUE(keys_with_prefix("a/").has("a/"));
  EXPECT_TRUE(keys_with_prefix("a/").has("a/\xff\xff"));
  EXPECT_FALSE(keys_with_prefix("a/").has("a0"));
  EXPECT_FALSE(keys_with_prefix("a/").has("a"));
  EXPECT_TRUE(keys_with_prefix("a\xff").has("a\xff\xff"));
  EXPECT_FALSE(keys_with_prefix("a\xff").has("b"));
  EXPECT_TRUE(keys_with_prefix("\xff").has("\xff\xff"));
  EXPECT_TRUE(keys_with_prefix("").has("anything"));
  EXPECT_TRUE(one_key("a").is_one_key());
  EXPECT_FALSE(one_key("a").has(std::string_view("a\0", 2)));
  EXPECT_FALSE(keys_with_prefix("a").is_one_key());
  EXPECT_FALSE(keys_with_prefix("").is_one_key());
}

TEST(Outcome, EachComesBackAsItWas) {
  Outcome outcome;
  outcome.revision = 9;
  outcome.holds = false;
  outcome.findings = {{0, 3}, {2, 1}};
  KeyRecord record{.key = "a", .value = "1", .created = 2, .modified = 9, .version = 3, .flags = 7};
  record.lease = 5;
  outcome.records = {{0, std::make_shared<const KeyRecord>(record), true},
                     {1, std::make_shared<const KeyRecord>(record), false}};
  const std::string bytes = write_outcomes({outcome, Outcome{}});
  const auto read = read_outcomes(bytes_of(bytes), 2);
  ASSERT_TRUE(read);
  ASSERT_EQ(read->size(), 2u);
  const Outcome& first = read->front();
  EXPECT_EQ(first.revision, 9u);
  EXPECT_FALSE(first.holds);
  EXPECT_EQ(first.findings, outcome.findings);
  ASSERT_EQ(first.records.size(), 2u);
  EXPECT_EQ(*first.records[0].record, record);
  EXPECT_EQ(first.records[1].record->value, "") << "it was not told";
  EXPECT_FALSE(read_outcomes(bytes_of(bytes), 1));
  EXPECT_FALSE(read_outcomes(bytes_of(bytes.substr(1)), 2));
}

}  // namespace
}  // namespace bellwether::command_test
