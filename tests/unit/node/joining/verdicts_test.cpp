#include "node/joining/verdicts.hpp"

#include <gtest/gtest.h>

#include <fstream>

#include "base/random_name.hpp"
#include "node/rivals_file.hpp"

namespace bellwether::node::verdicts_test {
namespace {

class StoredVerdicts : public testing::Test {
 protected:
  StoredVerdicts() { std::filesystem::create_directory(directory); }
  ~StoredVerdicts() override { std::filesystem::remove_all(directory); }

  const std::filesystem::path directory = std::filesystem::temp_directory_path() / random_name();
  const NodeId id{4};
  const Verdicts verdicts{StoredRefusal{true, {"crows", {NodeId{1}, "a:1"}}}, {"a:1", "b:1"}};
};

TEST_F(StoredVerdicts, CountOnlyForTheMemberThatHasWrittenThem) {
  ASSERT_TRUE(write_verdicts(directory, "owls", id, verdicts));
  EXPECT_EQ(read_verdicts(directory, "owls", id), verdicts);
  EXPECT_EQ(read_verdicts(directory, "daws", id), Verdicts());
  EXPECT_EQ(read_verdicts(directory, "owls", NodeId{5}), Verdicts());
  ASSERT_TRUE(write_verdicts(directory, "daws", id, {}));
  EXPECT_TRUE(std::filesystem::is_empty(directory));
}

TEST_F(StoredVerdicts, AnEmptiedRefusalLeavesTheOtherVerdicts) {
  ASSERT_TRUE(write_verdicts(directory, "owls", id, verdicts));
  std::ofstream(directory / "refused").flush();
  EXPECT_EQ(read_verdicts(directory, "owls", id), (Verdicts{.served_with = verdicts.served_with}));
}

TEST_F(StoredVerdicts, RivalsKeepTheirOrderAcrossARestart) {
  const std::vector<std::string> rivals{"rooks", "crows"};
  RivalsFile(directory, "owls").write(rivals);
  EXPECT_EQ(RivalsFile(directory, "owls").all(), rivals);
  EXPECT_TRUE(RivalsFile(directory, "daws").all().empty());
}

}  // namespace
}  // namespace bellwether::node::verdicts_test
