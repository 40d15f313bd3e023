// Each rule of classify() needs a history here in which it decides, and a row in the manual.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <ranges>

#include "log_folder.hpp"
#include "producer/files/identity.hpp"

namespace bellwether::producer::files::rules_test {
namespace {

const std::string app = "/log/app.log";
const std::string rotated = "/log/app.log.1";
const std::string numbered = "/log/app.1.log";
const std::string daily = "/log/app-20270103.log";

// Returns one line that a batch of the tests can hold. Seven of them fill a head.
std::string line(char letter) { return std::string(160, letter) + "\n"; }

std::string lines(char from, char to) {
  std::string text;
  for (char letter = from; letter <= to; ++letter) text += line(letter);
  return text;
}

class RuleOfIdentity : public LogFolder, public testing::WithParamInterface<std::string_view> {
 protected:
  struct Case {
    std::function<void()> history;
    // The first letters of the lines that are stored in the end.
    std::string stored;
  };

  void start_with(const std::string& text) { write(app, text); }
  void rotate_to(const std::string& path) {
    files.rename(app, path);
    write(app, line('z'));
  }
  void compress(const std::string& path) {
    files.append(path + ".gz", "compressed");
    files.remove(path);
    ship();
  }
  void replace(const std::string& path, const std::string& text) {
    files.append("/new", text);
    files.rename("/new", path);
  }

  // clang-format off
  const std::map<std::string_view, Case> cases = {
      {"old-next-file", {[&] { files.append(app, line('a')), files.append(rotated, line('b')); }, "ab"}},
      {"old-matched", {[&] { files.append(rotated, line('a')), start_with(line('b')); }, "ab"}},
      {"old-unmatched", {[&] {
         shipping.options.files.patterns = {app};
         files.append(rotated, line('a')), start_with(line('b'));
       }, "b"}},
      {"replaced", {[&] { start_with(lines('a', 'g')), replace(app, lines('a', 'h')); }, "abcdefgh"}},
      {"copytruncate", {[&] {
         start_with(line('a'));
         files.append(rotated, lines('a', 'b')), files.truncate(app);
       }, "ab"}},
      {"renamecopy", {[&] {
         start_with(line('a')), shipping.kill();
         files.remove(app), files.append(app, line('c')), files.append(rotated, lines('a', 'b'));
       }, "abc"}},
      {"renamecopy-unfinished", {[&] {
         start_with(lines('a', 'h')), shipping.kill();
         files.remove(app), files.append(app, line('j')), files.append(rotated, lines('a', 'g')), turns(3);
         files.append(rotated, lines('h', 'i'));
       }, "abcdefghij"}},
      {"copy-at-log-name", {[&] {
         start_with(line('a')), write(numbered, line('b'));
         replace(numbered, line('a'));
       }, "ab"}},
      {"log-being-unpacked", {[&] {
         shipping.options.files.patterns = {app};
         start_with(lines('a', 'b')), compress(app);
         files.append(app, lines('a', 'b')), turns(3), files.remove(app + ".gz");
       }, "ab"}},
      {"log-unpacked", {[&] {
         shipping.options.files.patterns = {app};
         start_with(line('a')), compress(app);
         files.append(app, lines('a', 'b')), files.remove(app + ".gz");
       }, "ab"}},
      {"new-log", {[&] { start_with(line('a')); }, "a"}},
      {"copy", {[&] { start_with(line('a')), files.copy(app, rotated); }, "a"}},
      {"copy-being-unpacked", {[&] {
         start_with(line('a')), rotate_to(daily), compress(daily);
         files.append(daily, line('a'));
       }, "az"}},
      {"copy-unpacked", {[&] {
         start_with(line('a')), rotate_to(rotated), compress(rotated);
         files.append(rotated, line('a'));
       }, "az"}},
      {"still-skipped", {[&] {
         files.append(daily + ".gz", "compressed"), start_with(lines('a', 'g') + "]");
         write(daily, files.text(app));
         files.resize(app, lines('a', 'g').size()), files.append(app, line('h'));
       }, "abcdefgh"}},
      {"short-copy", {[&] {
         start_with(lines('a', 'i'));
         files.append(rotated, lines('a', 'h')), files.truncate(app);
       }, "abcdefghi"}},
      {"grown-by-unpacking", {[&] {
         files.append(daily + ".gz", "compressed"), start_with(line('c'));
         write(daily, line('a')), files.append(daily, line('b')), files.remove(daily + ".gz");
       }, "c"}},
      {"grown-beside-archive", {[&] {
         files.append(daily + ".gz", "compressed"), start_with(line('a'));
         write(daily, line('b')), files.append(daily, line('c'));
       }, "abc"}},
      {"being-unpacked", {[&] {
         files.append(daily + ".gz", "compressed"), start_with(line('c'));
         files.append(daily, line('a')), turns(3), files.append(daily, line('b'));
       }, "c"}},
      {"former-name", {[&] { start_with(line('a')), rotate_to(rotated), replace(rotated, line('x')); }, "az"}},
      {"before-link", {[&] {
         files.append("/old", line('a')), files.append(daily, line('b')), files.symlink(app, daily), ship();
         files.rename("/old", "/log/app-20270101.log");
       }, "b"}},
      {"may-become-copy", {[&] {
         start_with(lines('a', 'h')), rotate_to(rotated), files.remove(rotated), ship();
         files.append(daily, lines('a', 'g')), turns(30), files.append(daily, line('h'));
       }, "abcdefghz"}},
      {"longer-copy", {[&] { start_with(lines('a', 'g')), files.append(daily, lines('a', 'h')); }, "abcdefgh"}},
      {"next-file", {[&] {
         start_with(line('a'));
         files.append(app, line('b')), files.append(rotated, line('c')), files.append(app + ".2", line('d'));
       }, "abcd"}},
      {"missed-rotation", {[&] {
         start_with(line('a'));
         files.rename(app, app + ".2"), files.append(rotated, line('b')), files.append(app, line('c'));
       }, "abc"}},
      {"behind-link", {[&] {
         files.append(daily, line('a')), files.symlink(app, daily), ship();
         files.append("/log/app-20270104.log", line('b'));
       }, "ab"}},
      {"own-log", {[&] { start_with(line('a')), files.append(numbered, line('b')); }, "ab"}},
      {"grown", {[&] {
         start_with(line('a')), files.append(rotated, line('c')), write(app, line('b'));
         files.append(rotated, line('d')), files.append(app, line('e'));
       }, "abcde"}},
      {"possible-rotation", {[&] { start_with(""), files.append(rotated, line('a')); }, "a"}},
      {"mirrored-rotation", {[&] {
         shipping.options.files.patterns = {app};
         start_with(line('a'));
         files.append("/source", line('b')), files.copy("/source", rotated);
         files.modified_ns(rotated) = files.modified_ns("/source");
       }, "ab"}},
      {"stray", {[&] {
         shipping.options.files.patterns = {app};
         start_with(line('a')), files.append(rotated, line('x'));
       }, "a"}},
  };
  // clang-format on
};

INSTANTIATE_TEST_SUITE_P(Each, RuleOfIdentity, testing::ValuesIn(rule_names));

TEST_P(RuleOfIdentity, DecidesAHistory) {
  const auto found = cases.find(GetParam());
  ASSERT_NE(found, cases.end()) << "the rule has no history";
  std::string verdicts;
  shipping.options.files.debug = [&](const std::string& text) { verdicts += text + "\n"; };
  found->second.history();
  ship();
  EXPECT_THAT(verdicts, testing::HasSubstr(std::format("(rule {})", GetParam())));
  std::string stored;
  for (const std::string& each : shipping.log) stored += each.front();
  EXPECT_EQ(stored, found->second.stored) << verdicts;
}

TEST(RulesOfIdentity, AreInTheManualInTheirOrder) {
  std::ifstream page("docs/internals/producer.md");
  std::vector<std::string> rows;
  for (std::string row; std::getline(page, row);) {
    if (row.starts_with("| `")) rows.push_back(row.substr(3, row.find('`', 3) - 3));
  }
  EXPECT_THAT(rows, testing::ElementsAreArray(rule_names));
}

}  // namespace
}  // namespace bellwether::producer::files::rules_test
