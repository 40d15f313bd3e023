#include "producer/files/state.hpp"

#include <gtest/gtest.h>

namespace bellwether::producer::files::state_test {
namespace {

State example() {
  State state;
  state.cluster = "5f0c";
  state.producer = ProducerId{17};
  state.next = 43;
  state.patterns = {"/var/log/*.log", "/odd\nname\\n"};
  FileRecord file;
  file.key = 3;
  file.log = "/var/log/app.log";
  file.path = "/var/log/app.log.1";
  file.id = {2049, 9120};
  file.content = {5000, {1024, 0xfedcba9876543210}, {256, 7}};
  file.is_inside_line = true;
  FileRecord copy = file;
  copy.key = 4;
  copy.target = "/data/app 1.log";
  copy.is_inside_line = false;
  copy.is_ignored = true;
  copy.copy_of = 3;
  state.files = {file, copy};
  state.groups = {{41, 3, 1000, 2000, 12, 99}, {42, 3, 2000, 5000, 30, 100, "web1 /odd\\nname: "}};
  return state;
}

TEST(StateText, SaysEverythingThatTheStateHas) {
  const Result<State> read = parse_state(to_text(example()));
  ASSERT_TRUE(read) << read.error().what;
  EXPECT_EQ(*read, example());
  EXPECT_EQ(*parse_state(to_text(State())), State());
}

TEST(StateText, ThatIsCutShortIsRefused) {
  const std::string text = to_text(example());
  for (std::size_t bytes = 0; bytes < text.size(); ++bytes)
    EXPECT_FALSE(parse_state(text.substr(0, bytes))) << bytes;
}

TEST(StateText, OfAnotherReleaseOrOfNobodyIsRefusedInWords) {
  EXPECT_NE(parse_state("bellwether-producer state 2\nend\n").error().what.find("another release"),
            std::string::npos);
  EXPECT_NE(parse_state("[INPUT]\nend\n").error().what.find("not a state file"), std::string::npos);
  EXPECT_NE(parse_state("bellwether-producer state 1\nfile x\nend\n").error().what.find("line 2"),
            std::string::npos);
}

TEST(StateText, IsReadAfterAUserHasRemovedAGroup) {
  std::string text = to_text(example());
  const auto at = text.find("group 42");
  text.erase(at, text.find('\n', at) + 1 - at);
  EXPECT_EQ(parse_state(text).value().groups, std::vector{example().groups.front()});
}

}  // namespace
}  // namespace bellwether::producer::files::state_test
