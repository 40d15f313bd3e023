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
  copy.origin = "/var/log/app.1.log";
  copy.own_path = "/var/log/app.2.log";
  copy.size = 6000;
  copy.end = {256, 8};
  copy.is_live = copy.was_vacated = true;
  copy.skip_reason = SkipReason::replacement;
  state.archives = {"/var/log/app.3.log"};
  copy.born_ns = 1'800'000'000'000'000'001;
  state.files = {file, copy};
  copy.key = 2;
  state.former = {copy};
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
  EXPECT_NE(parse_state("bellwether-producer state 3\nend\n").error().what.find("another release"),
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

StateUpdate update_to(Sequence next) {
  StateUpdate update;
  update.changed = example();
  update.changed.patterns.clear();
  update.changed.next = next;
  return update;
}

TEST(StateText, AppliesUpdates) {
  State wanted = example();
  wanted.partitions = {{"/gone", 1}, {"/kept", 2}};
  const std::string snapshot = open_for_updates(to_text(wanted));
  StateUpdate update = update_to(44);
  update.changed.groups.clear();
  update.changed.files.front().key = 5;
  update.changed.former.clear();
  update.dropped_files = {3};
  update.dropped_former = {2};
  update.dropped_partitions = {"/gone"};
  update.order = {5, 4};
  wanted = update.changed;
  wanted.patterns = example().patterns;
  wanted.partitions = {{"/kept", 2}};
  EXPECT_EQ(parse_state(snapshot + to_text(update)).value(), wanted);
}

TEST(StateText, IgnoresATornLastUpdateAndRefusesEarlierDamage) {
  const std::string intact = open_for_updates(to_text(example())) + to_text(update_to(44));
  const std::string last = to_text(update_to(45));
  for (std::size_t bytes = 0; bytes < last.size(); ++bytes) {
    const std::string torn = intact + last.substr(0, bytes);
    EXPECT_EQ(parse_state(torn).value().next, 44U);
    EXPECT_EQ(parse_state(torn + std::string(last.size() - bytes, '\0')).value().next, 44U);
  }
  std::string damaged = intact + last;
  damaged[intact.size() - 9] ^= 1;
  EXPECT_FALSE(parse_state(damaged));
}

}  // namespace
}  // namespace bellwether::producer::files::state_test
