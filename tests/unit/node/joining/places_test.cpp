// Where a node finds data and copies of earlier logs on its disk.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "node/joining/data_places.hpp"
#include "node/joining/kept_copies.hpp"
#include "storage/directory/identity_file.hpp"

namespace bellwether::node::places_test {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string home;
const char* environment(const char* name) { return std::string(name) == "HOME" ? home.c_str() : nullptr; }

class Places : public testing::Test {
 protected:
  Places() { home = (temporary / "home").string(); }
  ~Places() override { fs::remove_all(temporary); }

  fs::path make_data(const fs::path& directory,
                     storage::Membership membership = storage::Membership::member) {
    storage::Identity identity;
    identity.id = NodeId{1};
    identity.membership = membership;
    fs::create_directories(directory);
    std::ofstream(directory / "identity.json") << storage::encode_identity(identity);
    return directory;
  }

  fs::path temporary = fs::path(testing::TempDir()) / ("bellwether-places-" + std::to_string(::getpid()));
  fs::path work = temporary / "work" / "bellwether-data" / "8001";
  fs::path play = temporary / "play" / "bellwether-data" / "8001";
};

TEST_F(Places, DataThatWasNotedIsFoundAsLongAsItIsThere) {
  const DataPlaces places(&environment, 8001);
  EXPECT_THAT(places.besides(play), IsEmpty());
  places.note(make_data(work));
  places.note(make_data(play));
  places.note(work);
  EXPECT_THAT(places.besides(play), ElementsAre(work));
  EXPECT_THAT(places.besides(work), ElementsAre(play));
  EXPECT_THAT(DataPlaces(&environment, 8002).besides(play), IsEmpty());
  fs::remove_all(work);
  EXPECT_THAT(places.besides(play), IsEmpty());
}

TEST_F(Places, DataOfAFolderAboveIsFoundWithoutANote) {
  make_data(work);
  const fs::path below = temporary / "work" / "src" / "bellwether-data" / "8001";
  EXPECT_THAT(DataPlaces(&environment, 8001).besides(below), ElementsAre(work));
}

TEST_F(Places, WithoutAHomeDirectoryNothingIsNoted) {
  home.clear();
  const DataPlaces places(&environment, 8001);
  places.note(make_data(work));
  EXPECT_THAT(places.besides(play), IsEmpty());
}

TEST_F(Places, CopiesOfAllLeavesAreCountedAndNothingElse) {
  make_data(work);
  EXPECT_EQ(in_words(copies_of(work)), "");
  const auto beside = make_data(work.string() + ".left-1", storage::Membership::left);
  const auto inside = make_data(work / "aside-2-1", storage::Membership::left);
  make_data(work / "aside-3-1");  // of a rejoin: it may have what the cluster has not
  make_data(work.string() + "0", storage::Membership::left);
  const KeptCopies copies = copies_of(work);
  EXPECT_THAT(copies.folders, ElementsAre(inside, beside));
  EXPECT_GT(copies.bytes, 0u);
  EXPECT_THAT(in_words(copies), HasSubstr("2 copies"));
  EXPECT_THAT(in_words(copies), HasSubstr("rm -r " + inside.string() + " " + beside.string()));
}

TEST_F(Places, OnlyTheNodesOwnCopiesOfEarlierMembersOfTheSameClusterAreDeleted) {
  make_data(work);
  const auto beside = make_data(work.string() + ".left-1", storage::Membership::left);
  const auto inside = make_data(work / "aside-1-1", storage::Membership::left);
  const auto of_rejoin = make_data(work / "aside-1-2");
  const auto of_operator = make_data(work.string() + ".left-1.bak", storage::Membership::left);
  const auto dated = make_data(work.string() + ".left-1.20270105", storage::Membership::left);
  storage::Identity member;
  member.id = NodeId{2};
  storage::Identity restored = member;
  restored.cluster = "restored";
  EXPECT_THAT(delete_redundant_copies(work, restored, {}).foreign, HasSubstr("2 copies"));
  const Disposed kept = delete_redundant_copies(work, member, {{PartitionId{1}, 100, "orders"}});
  EXPECT_THAT(kept.problem, HasSubstr("orders"));
  EXPECT_THAT(kept.problem, HasSubstr("rm -r " + beside.string()));
  EXPECT_THAT(delete_redundant_copies(work, member, {}).deleted, ElementsAre(inside, beside));
  EXPECT_FALSE(fs::exists(beside) || fs::exists(inside));
  EXPECT_TRUE(fs::exists(of_rejoin) && fs::exists(of_operator) && fs::exists(dated));
}

}  // namespace
}  // namespace bellwether::node::places_test
