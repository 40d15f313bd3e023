#include "access/secret.hpp"

#include <gmock/gmock.h>

#include "example.hpp"

namespace bellwether::access::secret_test {
namespace {

using testing::HasSubstr;
using testing::Not;

std::string why_not(std::string_view text) {
  const auto secrets = read_secrets(text);
  return secrets ? "" : secrets.error().what;
}

TEST(Secret, HasTheLineOfThePublishedExample) { EXPECT_EQ(line_of(example_secret()), example_line); }

TEST(Secret, IsReadFromAFileAsPeopleSaveThem) {
  const std::string line(example_line);
  for (const std::string& text :
       {line, line + "\n", line + "\r\n", "# the cluster in Oslo\n\n  " + line + " \n\n"}) {
    const auto secrets = read_secrets(text);
    ASSERT_TRUE(secrets) << secrets.error().what;
    ASSERT_EQ(secrets->size(), 1U);
    EXPECT_EQ(line_of(secrets->front()), example_line);
  }
}

TEST(Secret, TheNewestOfAFileStandsFirst) {
  const std::string newest = line_of(new_secret());
  const auto secrets = read_secrets(newest + "\n" + std::string(example_line));
  ASSERT_TRUE(secrets);
  ASSERT_EQ(secrets->size(), 2U);
  EXPECT_EQ(line_of(secrets->front()), newest);
}

TEST(Secret, AMistakeIsNamedByItsLineAndNeverRepeated) {
  std::string wrong(example_line);
  wrong[10] = wrong[10] == 'a' ? 'b' : 'a';
  EXPECT_THAT(why_not("#\n" + wrong), HasSubstr("line 2 is damaged"));
  EXPECT_THAT(why_not("#\n" + wrong), Not(HasSubstr(wrong.substr(5, 10))));
  EXPECT_THAT(why_not(example_line.substr(0, 40)), HasSubstr("line 1 is an incomplete secret"));
  EXPECT_THAT(why_not("hunter2"), HasSubstr("line 1 is not a secret"));
  EXPECT_THAT(why_not("hunter2"), Not(HasSubstr("hunter2")));
  EXPECT_THAT(why_not(""), HasSubstr("holds no secret"));
  EXPECT_THAT(why_not("# only a comment\n"), HasSubstr("holds no secret"));
}

TEST(Secret, IsCutOutOfWhatAPersonTyped) {
  EXPECT_EQ(without_secrets("--token bwt1_abc234 --secret=" + std::string(example_line) + "!"),
            "--token bwt1_... --secret=bws1_...!");
  EXPECT_EQ(without_secrets("cluster.secret"), "cluster.secret");
}

}  // namespace
}  // namespace bellwether::access::secret_test
