#include <fstream>
#include <iterator>

#include "backup/entry_file.hpp"
#include "backup/reader.hpp"
#include "log_of_owls.hpp"

namespace bellwether::backup::backup_test {
namespace {

namespace fs = std::filesystem;

using test::log_of_owls;

class Backup : public test::OwlsTest {
 protected:
  std::string check_it() const {
    auto reader = Reader::open(folder());
    if (!reader) return reader.error().what;
    const auto survey = check(*reader, {});
    if (!survey) return survey.error().what;
    EXPECT_EQ(state::encode(survey->state), state::encode(test::state_behind(log_of_owls())));
    return "whole";
  }

  static std::string read(const fs::path& path) {
    std::ifstream file(path, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  static void write(const fs::path& path, const std::string& text) {
    std::ofstream(path, std::ios::binary | std::ios::trunc) << text;
  }
};

TEST_F(Backup, RunsAddUpToTheWholeLog) {
  const auto entries = log_of_owls();
  back_up({entries.begin(), entries.begin() + 2});
  back_up({});
  back_up({entries.begin() + 2, entries.end()});
  EXPECT_EQ(check_it(), "whole");
  const auto reader = Reader::open(folder());
  ASSERT_TRUE(reader);
  EXPECT_EQ(reader->contents().last, 5u);
  EXPECT_EQ(reader->contents().next_offset, 6u);
  EXPECT_EQ(reader->contents().complete_to_ms, 7u);
}

TEST_F(Backup, WhatARunThatWasCutShortHasWrittenCountsForNothing) {
  const auto entries = log_of_owls();
  back_up({entries.begin(), entries.begin() + 2});
  {
    auto writer = Writer::open(folder());
    ASSERT_TRUE(writer);
    ASSERT_TRUE(writer->add(std::vector{entries[2]}));  // and no commit()
  }
  write(folder() / entry_file_name(99), "likewise");
  back_up({entries.begin() + 2, entries.end()});
  EXPECT_EQ(check_it(), "whole");
  EXPECT_FALSE(fs::exists(folder() / entry_file_name(99)));
}

TEST_F(Backup, BeginsWithTheStateBehindWhatTheClusterHasDropped) {
  const auto entries = log_of_owls();
  const std::string state = state::encode(test::state_behind({entries.begin(), entries.begin() + 2}));
  {
    auto writer = Writer::open(folder());
    ASSERT_TRUE(writer);
    writer->begin("owls");
    const SnapshotName name{.index = 2, .last_ballot = test::ballot, .total = state.size()};
    ASSERT_TRUE(writer->add_base(name, Bytes::copy_of(state)));
    ASSERT_TRUE(writer->commit(7));
  }
  back_up({entries.begin() + 2, entries.end()});
  EXPECT_EQ(check_it(), "whole");
  EXPECT_EQ(Reader::open(folder())->contents().first_offset, 2u);
}

TEST_F(Backup, EveryFlippedBitIsFound) {
  back_up(log_of_owls());
  for (const fs::path& path : {folder() / contents_name, folder() / entry_file_name(1)}) {
    const std::string good = read(path);
    for (std::size_t at = 0; at < good.size(); ++at) {
      std::string bad = good;
      bad[at] = static_cast<char>(bad[at] ^ 4);
      write(path, bad);
      EXPECT_NE(check_it(), "whole") << path << " at " << at;
    }
    write(path, good);
  }
  EXPECT_EQ(check_it(), "whole");
}

TEST_F(Backup, AFileOfAnotherLogIsFoundAlthoughItIsWholeItself) {
  auto entries = log_of_owls();
  back_up(entries);
  const std::string manifest = read(folder() / contents_name);
  fs::remove_all(folder());
  entries[1] = node::test::batch(2, {{"x", "y"}});
  back_up(entries);
  write(folder() / contents_name, manifest);
  EXPECT_NE(check_it().find("they are not the ones"), std::string::npos);
}

// A folder that the first release with backups has written, of a cluster with one message. Every later release reads it, so these
// bytes never change.
constexpr std::string_view first_manifest = R"({
  "base": 0,
  "bytes": 277,
  "chain": 17097084372793371093,
  "closed": 0,
  "cluster": "439cf120b9723e70b2b110c104746262",
  "complete_to_ms": 1797945568499,
  "first_offset": 0,
  "format": 1,
  "last": 3,
  "last_node": 1,
  "last_priority": 0,
  "last_round": 2,
  "newest_end": 309,
  "newest_file": 1,
  "next_offset": 1,
  "sum": 9557422462667456667
}
)";
constexpr std::string_view first_entries =
    "42454c4c57454e54010000000000000001000000000000001eae28cb3ba1220a58000000010300000100000000000000"
    "01000000000000000000000000000000eb24e89da20100005d7ad023e22426de20003433396366313230623937323365"
    "373062326231313063313034373436323632200066393132303165323237373733363432666131303838383432616564"
    "356166660e003132372e302e302e313a3830303100000000000000000100000002000000000000000100000000000000"
    "00000000000000009627e89da201000045df39d75bcfb4252d0000000101000002000000000000000100000000000000"
    "0000000000000000592ce89da20100001f38ce6e7027f15c010000000100000001000000000000000000000000000000"
    "0000000009000000000000000500000068656c6c6f";

std::string from_hex(std::string_view digits) {
  std::string bytes;
  for (std::size_t at = 0; at < digits.size(); at += 2)
    bytes += static_cast<char>(std::stoi(std::string(digits.substr(at, 2)), nullptr, 16));
  return bytes;
}

TEST_F(Backup, TheFirstFormatIsReadForEver) {
  fs::create_directories(folder());
  write(folder() / contents_name, std::string(first_manifest));
  write(folder() / "00000000000000000001.entries", from_hex(first_entries));
  auto reader = Reader::open(folder());
  ASSERT_TRUE(reader) << reader.error().what;
  std::string messages;
  const auto read =
      reader->for_each_entry({.last = reader->contents().last}, [&](Index, const EntryPtr& entry) {
        messages += messages_of(*entry).text();
        return Result<void>();
      });
  ASSERT_TRUE(read) << read.error().what;
  EXPECT_EQ(messages, std::string("\5\0\0\0hello", 9));
  const auto survey = check(*reader, {});
  ASSERT_TRUE(survey) << survey.error().what;
  EXPECT_EQ(survey->state.cluster(), "439cf120b9723e70b2b110c104746262");
}

TEST_F(Backup, OnlyOneRunIsAtWorkAtATime) {
  back_up(log_of_owls());
  const auto first = Writer::open(folder());
  const auto second = Writer::open(folder());
  ASSERT_FALSE(second);
  EXPECT_NE(second.error().what.find("another backup"), std::string::npos);
}

TEST_F(Backup, AFolderOfSomebodyElseIsLeftAlone) {
  fs::create_directories(folder());
  write(folder() / "letter.txt", "dear");
  const auto writer = Writer::open(folder());
  ASSERT_FALSE(writer);
  EXPECT_NE(writer.error().what.find("other files"), std::string::npos);
  EXPECT_FALSE(fs::exists(folder() / "backup.lock"));
}

}  // namespace
}  // namespace bellwether::backup::backup_test
