// Neither the logger nor the rotation syncs. A power cut once left a file shorter than its saved position, and
// the whole file was shipped again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "shipping.hpp"

namespace bellwether::producer::files::power_cuts_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr const char* app = "/log/app.log";
constexpr const char* rotated = "/log/app.log.1";

// The parameter is the number of files that may stay open.
class PowerCutOfShipper : public testing::TestWithParam<std::size_t> {
 protected:
  void SetUp() override {
    shipping.options.files.patterns = {"/log/*.log"};
    shipping.options.files.open_files_max = GetParam();
    files.append(app, "one\n");
    files.sync_all();
    shipping.settle();
  }

  void ship_through_power_cut(const std::string& next_text = "after\n") {
    shipping.settle();
    shipping.kill();
    files.cut_power();
    files.append(app, next_text);
    shipping.settle();
  }

  Shipping shipping;
  MemoryFiles& files = shipping.files;
};

INSTANTIATE_TEST_SUITE_P(OpenFiles, PowerCutOfShipper, testing::Values(0, 10));

TEST_P(PowerCutOfShipper, RepeatsNothingAfterAnAppend) {
  files.append(app, "two\n");
  ship_through_power_cut();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "after"));
}

TEST_P(PowerCutOfShipper, KeepsAnUnfinishedLineThatTheFingerprintIncludes) {
  files.append(app, "tw");
  files.append("/log/web.log", "web\n");
  ship_through_power_cut("o\n");
  EXPECT_THAT(shipping.log, ElementsAre("one", "web", "two"));
}

TEST_P(PowerCutOfShipper, KeepsTheNamesOfARotation) {
  files.append(app, "two\n");
  files.rename(app, rotated);
  files.append(app, "three\n");
  ship_through_power_cut();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three", "after"));
  EXPECT_TRUE(files.exists(rotated));
}

TEST_P(PowerCutOfShipper, RepeatsNothingAfterACopyAndATruncation) {
  files.append(app, "two\n");
  files.copy(app, rotated);
  files.truncate(app);
  ship_through_power_cut();
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "after"));
}

TEST_P(PowerCutOfShipper, BringsNoForgottenFileBack) {
  files.remove(app);
  ship_through_power_cut();
  EXPECT_THAT(shipping.log, ElementsAre("one", "after"));
}

TEST_P(PowerCutOfShipper, IsPreparedForByOneSyncOfABacklog) {
  files.syncs = 0;
  shipping.options.groups_max = 1;
  shipping.kill();
  for (int line = 0; line < 100; ++line) files.append(app, "a line of the backlog\n");
  shipping.settle();
  EXPECT_EQ(shipping.log.size(), 101U);
  EXPECT_EQ(files.syncs, 1);
}

TEST_P(PowerCutOfShipper, IsWarnedOfOnceIfSyncsFail) {
  files.syncs_fail = true;
  for (const char* line : {"two\n", "three\n"}) {
    files.append(app, line);
    shipping.settle();
  }
  EXPECT_THAT(shipping.log, ElementsAre("one", "two", "three"));
  EXPECT_THAT(shipping.said, ElementsAre(HasSubstr("/log/app.log cannot be synced")));
}

}  // namespace
}  // namespace bellwether::producer::files::power_cuts_test
