#include "producer/files/rotated_names.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace bellwether::producer::files::rotated_names_test {
namespace {

bool is_rotated(std::string_view name, std::string_view log) {
  return std::ranges::count(names_before_rotation(name), log) > 0;
}

TEST(RotatedNames, AreThoseThatRotationsGive) {
  for (const char* name : {"app.log.1", "app.log.12", "app.log-20261221", "app.log-20261221-1766300000",
                           "app.log.old", "app.log.2026-12-21", "app.log.2026-12-21_10-00", "app.1.log",
                           "app-20261221.log", "app-2026-12-21.log", "app.log-20261221.1"})
    EXPECT_TRUE(is_rotated(name, "app.log")) << name;
  EXPECT_TRUE(is_rotated("0.log.20261221-102030", "0.log"));
  EXPECT_TRUE(is_rotated("syslog.1", "syslog"));
}

TEST(RotatedNames, AreNotThoseOfOtherLogs) {
  for (const char* name : {"app.log", "app.log.gz", "app.log.1.gz", "app-2.log", "app2.log", "app-error.log",
                           "web.log.1", "app.log.swp", "app.log~", "apple.log.1"})
    EXPECT_FALSE(is_rotated(name, "app.log")) << name;
}

}  // namespace
}  // namespace bellwether::producer::files::rotated_names_test
