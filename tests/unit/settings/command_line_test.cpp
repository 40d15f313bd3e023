#include "settings/command_line.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "settings/readers.hpp"

namespace bellwether::settings::command_line_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

using Words = std::vector<std::string>;

// A program with commands, as bellwetherctl is one.
class CommandLine : public testing::Test {
 protected:
  CommandLine() {
    const Flag clusterip{.names = "--clusterip",
                         .value = "HOST:PORT",
                         .help = "any member",
                         .reader = into_members(members_),
                         .may_repeat = true,
                         .has_variable = true};
    program_.commands = {
        {.name = "status", .what = "how it looks", .flags = {clusterip}},
        {.name = "tail",
         .what = "print messages",
         .flags =
             {clusterip,
              {.names = "--follow,-f", .help = "go on", .reader = into_switch(follow_)},
              {.names = "--patient", .help = "wait", .reader = into_switch(patient_), .needs = "--follow"},
              {.names = "--last,-n",
               .value = "N",
               .help = "the last ones",
               .reader = into_text(last_),
               .excludes = {"--from"}},
              {.names = "--from", .value = "OFFSET", .help = "begin there", .reader = into_text(from_)}},
         .dashed_number = "--last"},
        {.name = "remove",
         .what = "remove a member",
         .flags = {clusterip,
                   {.names = "ID",
                    .help = "its id",
                    .reader = into_whole_number(id_, 1, 100),
                    .is_required = true}}},
        {.name = "append",
         .what = "append it",
         .flags = {clusterip, {.names = "MESSAGE", .help = "the text", .reader = into_text(message_)}}},
        {.name = "sum",
         .what = "add them",
         .flags = {clusterip,
                   {.names = "FIRST", .help = "a number", .reader = into_text(message_)},
                   {.names = "MORE",
                    .help = "numbers",
                    .reader = {[this](std::string_view word) -> Result<void> {
                      more_.emplace_back(word);
                      return {};
                    }},
                    .may_repeat = true}}},
        {.name = "bench", .what = "put load on it", .passes_arguments_on = true}};
  }

  Outcome run(const Words& typed) {
    members_.clear();
    return read_settings(program_, typed, environment_);
  }
  std::string mistake(const Words& typed) {
    const Outcome outcome = run(typed);
    return outcome.exit && outcome.exit->status == 2 ? outcome.exit->text : "accepted";
  }

  Command program_{.name = "ctl", .what = "Looks at a cluster.", .version = "ctl 1"};
  Environment environment_;
  Words members_;
  bool follow_ = false;
  bool patient_ = false;
  std::string last_;
  std::string from_;
  std::uint64_t id_ = 0;
  std::string message_;
  Words more_;
};

TEST_F(CommandLine, TakesFlagsBeforeAndBehindTheCommand) {
  for (const Words& typed : {Words{"--clusterip", "a:1", "status"}, Words{"status", "--clusterip", "a:1"},
                             Words{"--clusterip=a:1", "status"}, Words{"-clusterip", "a:1", "status"}}) {
    EXPECT_EQ(run(typed).command, "status");
    EXPECT_THAT(members_, ElementsAre("a:1"));
  }
}

TEST_F(CommandLine, TakesLongFlagsWithOneDashAndInAnyCase) {
  for (const char* flag :
       {"-clusterip", "--clusterIP", "--cluster-ip", "--cluster_ip", "–clusterip", "—clusterip"}) {
    EXPECT_FALSE(run({"status", flag, "a:1"}).exit) << flag;
    EXPECT_THAT(members_, ElementsAre("a:1")) << flag;
  }
}

TEST_F(CommandLine, KeepsTheFlagsOfOneLetter) {
  EXPECT_FALSE(run({"tail", "-fn", "20"}).exit);
  EXPECT_TRUE(follow_);
  EXPECT_EQ(last_, "20");
  EXPECT_FALSE(run({"tail", "-n5", "-f"}).exit);
  EXPECT_EQ(last_, "5");
  EXPECT_FALSE(run({"tail", "-n", "-7"}).exit);
  EXPECT_EQ(last_, "-7");
  EXPECT_FALSE(run({"tail", "-20"}).exit);
  EXPECT_EQ(last_, "-20");
  EXPECT_FALSE(run({"tail", "--from", "-10"}).exit);
  EXPECT_EQ(from_, "-10");
}

// `put "-my key" value` once stored the key under the name of the value.
TEST_F(CommandLine, AnArgumentWithADashAndABlankKeepsItsPlace) {
  EXPECT_FALSE(run({"sum", "-my key", "value"}).exit);
  EXPECT_EQ(message_, "-my key");
  EXPECT_THAT(more_, ElementsAre("value"));
}

TEST_F(CommandLine, SaysWhatWasMeant) {
  EXPECT_EQ(mistake({"stat"}), "ctl: there is no command 'stat' (did you mean status?); see --help\n");
  EXPECT_THAT(mistake({"xyzzy"}), HasSubstr("there is no command 'xyzzy'; see"));
  EXPECT_THAT(mistake({"tail", "--form", "3"}), HasSubstr("unknown flag --form (did you mean --from?)"));
  EXPECT_THAT(mistake({"tail", "-folow"}), HasSubstr("did you mean --follow?"));
  EXPECT_THAT(mistake({"tail", "here"}), HasSubstr("unexpected argument 'here'; see ctl tail --help"));
  EXPECT_THAT(mistake({}), HasSubstr("ctl: a command is missing; see --help"));
  EXPECT_THAT(mistake({"remove"}), HasSubstr("ID is required: its id"));
  EXPECT_THAT(mistake({"status", "--clusterip"}), HasSubstr("--clusterip needs a value: HOST:PORT"));
}

TEST_F(CommandLine, RefusesWhatContradictsItself) {
  EXPECT_THAT(mistake({"tail", "--from", "1", "-n", "5"}), HasSubstr("cannot be combined with"));
  EXPECT_THAT(mistake({"tail", "--from", "1", "--from", "2"}), HasSubstr("given twice, as '1' and as '2'"));
  EXPECT_EQ(mistake({"tail", "--from", "1", "--from", "1"}), "accepted");
  EXPECT_THAT(mistake({"tail", "--patient"}), HasSubstr("--patient requires --follow"));
  EXPECT_EQ(mistake({"tail", "--patient", "-f"}), "accepted");
}

TEST_F(CommandLine, BeatsTheEnvironment) {
  environment_ = {{"BELLWETHER_CLUSTERIP", "a:1,b:2"}};
  EXPECT_FALSE(run({"remove", "010"}).exit);
  EXPECT_THAT(members_, ElementsAre("a:1", "b:2"));
  EXPECT_EQ(id_, 10U);
  EXPECT_FALSE(run({"remove", "3", "--clusterip", "c:3"}).exit);
  EXPECT_THAT(members_, ElementsAre("c:3"));
  environment_ = {{"BELLWETHER_CLUSTERIP", ""}};
  EXPECT_TRUE(run({"status"}).given.empty());
  environment_ = {{"BELLWETHER_CLUSTERIP", "a:99999"}};
  EXPECT_THAT(mistake({"status"}), HasSubstr("ctl: BELLWETHER_CLUSTERIP: a:99999 is not an address"));
  environment_ = {{"BELLWETHER_CLUSTER_IP", "a:1"}};
  EXPECT_THAT(run({"status"}).warnings, ElementsAre(HasSubstr("did you mean BELLWETHER_CLUSTERIP?")));
}

TEST_F(CommandLine, LeavesMessagesAsTheyAre) {
  for (const char* message :
       {"{}", "[1,2]", "%%", "", "-5", "a=b", "status", "\"x\"", "- item", "--json is nice", " a "}) {
    EXPECT_FALSE(run({"append", message, "--clusterip", "a:1"}).exit) << message;
    EXPECT_EQ(message_, message);
    EXPECT_THAT(members_, ElementsAre("a:1"));
  }
  for (const char* message : {"--json", "--clusterip", "--", "-f"}) {
    EXPECT_FALSE(run({"append", "--", message}).exit) << message;
    EXPECT_EQ(message_, message);
  }
  EXPECT_THAT(mistake({"append", "two", "words"}), HasSubstr("unexpected argument 'words'"));
}

TEST_F(CommandLine, TakesAnyNumberOfTheLastArgument) {
  EXPECT_FALSE(run({"sum", "1", "2", "3=3", "--clusterip", "a:1"}).exit);
  EXPECT_EQ(message_, "1");
  EXPECT_THAT(more_, ElementsAre("2", "3=3"));
  more_.clear();
  EXPECT_FALSE(run({"sum", "1"}).exit);
  EXPECT_THAT(more_, ElementsAre());
}

TEST_F(CommandLine, HelpsOnACommand) {
  for (const Words& typed :
       {Words{"help", "tail"}, Words{"tail", "--help"}, Words{"--help", "tail"}, Words{"tail", "-h"}})
    EXPECT_THAT(run(typed).exit->text, HasSubstr("Usage: ctl tail [OPTIONS]"));
  EXPECT_THAT(run({"help"}).exit->text, HasSubstr("Usage: ctl [OPTIONS] SUBCOMMAND"));
  for (const char* flag : {"--version", "-version", "--Version"})
    EXPECT_EQ(run({flag}).exit->text, "ctl 1\n");
  EXPECT_THAT(run({"tail", "-help"}).exit->text, HasSubstr("Usage: ctl tail [OPTIONS]"));
}

// packaging/describe.py reads this layout.
TEST_F(CommandLine, LaysOutItsHelp) {
  EXPECT_EQ(run({"sum", "--help"}).exit->text, R"(add them
Usage: ctl sum [OPTIONS] [FIRST] [MORE...]

Positionals:
  FIRST                       a number
  MORE ...                    numbers

Options:
  -h,--help                   Print this help message and exit
  --clusterip HOST:PORT ... (Env:BELLWETHER_CLUSTERIP)
                              any member

)");
  EXPECT_THAT(run({"tail", "-h"}).exit->text, HasSubstr("  -n,--last N Excludes: --from\n"));
  EXPECT_THAT(run({"remove", "-h"}).exit->text, HasSubstr("[OPTIONS] ID\n"));
  EXPECT_THAT(run({"-h"}).exit->text,
              HasSubstr("\nSubcommands:\n  status                      how it looks\n"));
}

TEST_F(CommandLine, TakesAValueForASwitchOnlyInTheSameWord) {
  EXPECT_FALSE(run({"tail", "--follow="}).exit);
  EXPECT_TRUE(follow_);
  EXPECT_FALSE(run({"tail", "--follow=no"}).exit);
  EXPECT_FALSE(follow_);
  EXPECT_THAT(mistake({"tail", "--follow", "no"}), HasSubstr("unexpected argument 'no'"));
  EXPECT_THAT(mistake({"tail", "-fx"}), HasSubstr("unknown flag -x"));
}

TEST_F(CommandLine, TakesAListInBracketsForAnArgumentThatMayRepeat) {
  EXPECT_FALSE(run({"sum", "[1,2]", "[3,,4]", "5"}).exit);
  EXPECT_EQ(message_, "[1,2]");
  EXPECT_THAT(more_, ElementsAre("3", "4", "5"));
}

TEST_F(CommandLine, TakesTwoValuesUnlessAFlagComesBetween) {
  program_.commands[1].flags.push_back(
      {.names = "--dump", .value = "FROM TO", .help = "a part", .reader = into_texts(more_), .values = 2});
  EXPECT_FALSE(run({"tail", "--dump", "1", "2", "--dump=3", "4", "--dump", "5", "-f"}).exit);
  EXPECT_THAT(more_, ElementsAre("1", "2", "3", "4", "5"));
  EXPECT_TRUE(follow_);
  EXPECT_THAT(mistake({"tail", "--dump", "1"}), HasSubstr("--dump needs a value: FROM TO"));
}

TEST_F(CommandLine, RefusesARemovedNameAndSuggestsItsSuccessorBeforeACloserName) {
  program_.commands.push_back({.name = "locks", .what = "list locks"});
  program_.commands.push_back({.name = "topics", .what = "list topics"});
  for (const char* name : {"--log-file", "--topic"})
    program_.commands[3].flags.push_back(
        {.names = name, .value = "NAME", .help = "a name", .reader = into_text(from_)});
  EXPECT_THAT(mistake({"logs"}), HasSubstr("there is no command 'logs' (did you mean topics?)"));
  for (const Words& typed : {Words{"append", "--log", "a"}, Words{"append", "-LOG=a"},
                             Words{"append", "—log=a"}, Words{"--log", "status", "append"}})
    EXPECT_THAT(mistake(typed), HasSubstr("(did you mean --topic?)")) << typed[1];
  EXPECT_FALSE(run({"append", "log"}).exit);
  EXPECT_EQ(message_, "log");
}

TEST_F(CommandLine, TakesAnArgumentAsAFlagOnlyByItsSecondName) {
  program_.commands[2].flags[1].as_flag = "--member";
  EXPECT_FALSE(run({"remove", "--member", "7"}).exit);
  EXPECT_EQ(id_, 7U);
  EXPECT_THAT(mistake({"remove", "--id", "7"}), HasSubstr("unknown flag --id"));
}

TEST_F(CommandLine, TakesAStoredNameFromAVariableAndAFileButNotAsAFlag) {
  program_.commands.clear();
  program_.config_flag = "--config";
  program_.flags = {{.names = "--config", .value = "FILE", .help = "a file", .reader = into_text(from_)},
                    {.names = "--syslog-topic",
                     .value = "NAME",
                     .help = "a topic",
                     .reader = into_text(message_),
                     .stored_name = "--syslog-log"}};
  EXPECT_THAT(mistake({"--syslog-log", "a"}),
              HasSubstr("unknown flag --syslog-log (did you mean --syslog-topic?)"));

  const std::string file = testing::TempDir() + "bellwether-stored-name-" + std::to_string(::getpid());
  std::ofstream(file) << "syslog-log = b\n";
  EXPECT_FALSE(run({"--config", file}).exit);
  std::filesystem::remove(file);
  EXPECT_EQ(message_, "b");

  environment_["BELLWETHER_SYSLOG_LOG"] = "c";
  EXPECT_TRUE(run({}).warnings.empty());
  EXPECT_EQ(message_, "c");
  environment_["BELLWETHER_SYSLOG_TOPIC"] = "d";
  EXPECT_FALSE(run({}).exit);
  EXPECT_EQ(message_, "d");
}

TEST_F(CommandLine, PassesArgumentsOn) {
  EXPECT_THAT(run({"bench", "--rate", "-5", "--help"}).passed_on, ElementsAre("--rate", "-5", "--help"));
}

TEST(Paths, BeginAtTheHomeDirectoryWhereTheySaySo) {
  ::setenv("HOME", "/home/owl", 1);
  std::string path;
  ASSERT_TRUE(into_path(path).take("~/log"));
  EXPECT_EQ(path, "/home/owl/log");
  ASSERT_TRUE(into_path(path).take("/data/~log"));
  EXPECT_EQ(path, "/data/~log");
  EXPECT_THAT(into_path(path).take("~eve/log").error().what, HasSubstr("write the path in full"));
}

}  // namespace
}  // namespace bellwether::settings::command_line_test
