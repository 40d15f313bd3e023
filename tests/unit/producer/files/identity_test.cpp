// The verdicts on unknown files, for facts that a test sets. rules_test.cpp has a history for each rule.
#include "producer/files/identity.hpp"

#include <gtest/gtest.h>

namespace bellwether::producer::files::identity_test {
namespace {

using namespace std::chrono_literals;
using Kind = Verdict::Kind;
using Name = Facts::Name;
using Source = Match::Source;

// Describes a quiet file such as app-20261221.log that a pattern matches.
Facts beside_log(std::uint64_t data_bytes = 5000) {
  Facts facts;
  facts.name = Name::ambiguous;
  facts.data_bytes = data_bytes;
  facts.quiet_for = 2s;
  return facts;
}

// Describes a record of the log whose content the file has up to `bytes`.
Match sharing(Source source, std::uint64_t bytes) {
  Match match;
  match.source = source;
  match.is_namesake = match.was_log = true;
  match.has_full_head = bytes >= head_bytes_max;
  match.shared_bytes = match.size = bytes;
  match.relation = Relation::longer;
  return match;
}

Match containing(Source source) {
  Match match;
  match.source = source;
  match.relation = Relation::prefix;
  match.is_namesake = match.is_contained = true;
  return match;
}

TEST(FileIdentity, AFileOfTheFirstStartIsShippedIfAPatternMatchesIt) {
  Facts facts = beside_log();
  facts.first_look = Facts::FirstLook::of_pattern;
  EXPECT_EQ(classify(facts).kind, Kind::ship);
  facts.is_matched = false;
  EXPECT_EQ(classify(facts).reason, SkipReason::older);
  EXPECT_FALSE(classify(facts).is_doubtful);
  facts.first_look = Facts::FirstLook::of_new_log;
  EXPECT_TRUE(classify(facts).is_doubtful);
}

TEST(FileIdentity, AFileThatAppearsAtARotationIsAPartOfTheLog) {
  Facts facts = beside_log();
  facts.may_have_rotated = true;
  EXPECT_EQ(classify(facts).kind, Kind::ship);
  EXPECT_EQ(classify(facts).from, 0U);
}

TEST(FileIdentity, AnEditedRotationIsSkippedUntilItGrows) {
  Facts facts = beside_log();
  facts.replaces_rotation = true;
  EXPECT_EQ(classify(facts).reason, SkipReason::replacement);
  facts.skipped_as = SkipReason::replacement;
  facts.has_grown = true;
  EXPECT_EQ(classify(facts).kind, Kind::ship_as_own_log);
}

TEST(FileIdentity, AFileBesideItsArchiveIsShippedIfTheArchiveOutlastsItsGrowth) {
  Facts facts = beside_log();
  facts.archive = Facts::Archive::is_known;
  facts.quiet_for = 0s;
  EXPECT_EQ(classify(facts).kind, Kind::wait);
  facts.quiet_for = 1s;
  EXPECT_EQ(classify(facts).reason, SkipReason::replacement);
  facts.skipped_as = SkipReason::replacement;
  facts.has_grown = true;
  EXPECT_EQ(classify(facts).kind, Kind::wait);
  facts.waiting_for = complete_after;
  EXPECT_EQ(classify(facts).kind, Kind::ship_as_own_log);
  facts.archive = Facts::Archive::was_removed;
  EXPECT_EQ(classify(facts).reason, SkipReason::replacement);
}

TEST(FileIdentity, AFileThatAppearsAtAnotherTimeIsALogUnlessItRepeatsLines) {
  Facts facts = beside_log();
  EXPECT_EQ(classify(facts).kind, Kind::ship_as_own_log);
  facts.matches = {containing(Source::written)};
  EXPECT_EQ(classify(facts).reason, SkipReason::copy);
  facts.matches = {sharing(Source::former, 3000)};
  EXPECT_EQ(classify(facts).kind, Kind::ship);
  EXPECT_EQ(classify(facts).from, 3000U);
  facts.matches = {sharing(Source::written, 100)};
  EXPECT_EQ(classify(facts).kind, Kind::ship_as_own_log);
}

TEST(FileIdentity, AFileThatALinkMovesThroughIsAPartOfTheLog) {
  Facts facts = beside_log();
  facts.is_behind_link = true;
  EXPECT_EQ(classify(facts).kind, Kind::ship);
  facts.is_older_than_all_shipped = true;
  EXPECT_EQ(classify(facts).reason, SkipReason::older);
}

TEST(FileIdentity, AfterARotationOnlyADatedNameWithSimilarContentShowsAnEdit) {
  Facts facts = beside_log();
  facts.may_have_rotated = facts.replaces_rotation = true;
  EXPECT_EQ(classify(facts).kind, Kind::ship);
  facts.is_dated = true;
  EXPECT_EQ(classify(facts).kind, Kind::ship);
  facts.resembles_predecessor = true;
  EXPECT_EQ(classify(facts).reason, SkipReason::replacement);
}

TEST(FileIdentity, AnotherExtensionNeedsASignOfALogger) {
  Facts facts = beside_log();
  facts.name = Name::rotation;
  EXPECT_EQ(classify(facts).reason, SkipReason::stray);
}

TEST(FileIdentity, ACopyContinuesALostLogHoweverShort) {
  for (const Source source : {Source::truncated, Source::missing}) {
    Facts facts = beside_log(20);
    facts.matches = {sharing(source, 10)};
    EXPECT_EQ(classify(facts).kind, Kind::continue_record);
    facts.matches.front().relation = Relation::header;
    EXPECT_EQ(classify(facts).kind, Kind::ship_as_own_log);
  }
}

TEST(FileIdentity, ANewLogContinuesTheOldOneOnlyAfterOneKibibyte) {
  for (const std::uint64_t bytes : {1023U, 1024U}) {
    Facts facts;
    facts.data_bytes = 5000;
    Match& old = facts.matches.emplace_back(sharing(Source::missing, bytes));
    old.is_namesake = false;
    old.had_name = true;
    EXPECT_EQ(classify(facts).kind, bytes < 1024 ? Kind::ship : Kind::continue_record);
    EXPECT_EQ(classify(facts).is_doubtful, bytes >= 1024);
  }
}

TEST(FileIdentity, AnInodeNumberWithAnotherBirthTimeIsAnotherInode) {
  FileRecord record;
  record.id = {1, 7};
  record.born_ns = 100;
  const auto compare = [&](FileId id, std::uint64_t born_ns) {
    return compare_inodes(record, {id, "", 0, 0, born_ns});
  };
  EXPECT_EQ(compare({2, 7}, 100), Inode::same);
  EXPECT_EQ(compare({1, 7}, 101), Inode::other);
  EXPECT_EQ(compare({1, 8}, 100), Inode::other);
  EXPECT_EQ(compare({1, 7}, 0), Inode::same_if_content_fits);
}

}  // namespace
}  // namespace bellwether::producer::files::identity_test
