#include "settings/config_file.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace bellwether::settings::config_file_test {
namespace {

using std::string_literals::operator""s;
using testing::HasSubstr;

class ConfigFile : public testing::Test {
 protected:
  ~ConfigFile() override { std::filesystem::remove(file_); }

  // "name=value|name=value"; a name alone has no =.
  std::string read(const std::string& bytes) {
    std::ofstream(file_, std::ios::binary) << bytes;
    const auto lines = read_config_file(file_.string());
    if (!lines) return lines.error().what;
    std::string listed;
    for (const FileLine& line : *lines)
      listed += (listed.empty() ? "" : "|") + line.name + (line.value ? "=" + *line.value : "");
    return listed;
  }

  std::filesystem::path file_ =
      std::filesystem::temp_directory_path() / ("bellwether-config-" + std::to_string(::getpid()));
};

TEST_F(ConfigFile, IsReadAsEditorsSaveIt) {
  const struct {
    std::string bytes;
    const char* means;
  } rows[] = {
      {"a = 1\nb = 2\n", "a=1|b=2"},
      {"a = 1\nb = 2", "a=1|b=2"},
      {"\xef\xbb\xbf"
       "a = 1\n",
       "a=1"},
      {"a = 1\r\nb = 2\r\n", "a=1|b=2"},
      {"a = 1\rb = 2\r", "a=1|b=2"},
      {"\n\n  a=1  \n\t\n", "a=1"},
      {"# a comment\n; another\na = 1\n", "a=1"},
      {"a = 1 # a comment\n", "a=1"},
      {"a = /tmp/log#1\n", "a=/tmp/log#1"},
      {"a = \"1\"\nb = '2'\nc = “3”\n", "a=1|b=2|c=3"},
      {"a = \"/tmp/log #1\" # a comment\n", "a=/tmp/log #1"},
      {"a: 1\nb 2\n--c = 3\n", "a=1|b=2|c=3"},
      {"a\nb =\n", "a|b="},
      {"# caf\xe9 in Latin-1\na = 1\n", "a=1"},
      {"\xff\xfe"
       "a\0=\0001\0\r\0\n\0"s,
       "a=1"},
      {"\xfe\xff\0a\0=\0001\0\n"s, "a=1"},
      {"", ""},
  };
  for (const auto& row : rows) EXPECT_EQ(read(row.bytes), row.means) << row.bytes;
}

TEST_F(ConfigFile, IsRefusedByTheNameOfWhatItIs) {
  EXPECT_THAT(read("\xfe\xff\0a\0=\0"s), HasSubstr("begins as UTF-16, but cannot be read as such"));
  EXPECT_THAT(read("a\0=\0001\0\n\0"s), HasSubstr("save it as UTF-8"));
  EXPECT_THAT(read("a = 1\nb = /data/caf\xe9\n"), HasSubstr("line 2: the value is not in UTF-8"));
  EXPECT_THAT(read("a = 1\n\0\0\0\0"s), HasSubstr("is not text"));
  EXPECT_THAT(read("[node]\na = 1\n"), HasSubstr("line 1: '[node]' begins a section"));
  EXPECT_THAT(read("= 1\n"), HasSubstr("expected NAME = VALUE"));
  EXPECT_THAT(read(std::string(2 << 20, 'a')), HasSubstr("is longer than 1 MiB"));
}

TEST_F(ConfigFile, CountsItsLinesAsEditorsDo) {
  std::ofstream(file_, std::ios::binary) << "a = 1\r\n\r\n# a comment\r\nb = 2";
  EXPECT_EQ(read_config_file(file_.string())->back().place, file_.string() + " line 4");
}

}  // namespace
}  // namespace bellwether::settings::config_file_test
