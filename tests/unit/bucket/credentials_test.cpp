// The files in which people keep AWS's credentials.
#include <gmock/gmock.h>

#include "base/file_text.hpp"
#include "bucket/credentials_text.hpp"

namespace bellwether::bucket::credentials_test {
namespace {

using testing::HasSubstr;

std::string key_in(const std::string& text, const std::string& profile = "") {
  const auto key = parse_credentials(text, profile);
  return key ? key->id + " " + key->secret + " " + key->session_token : key.error().what;
}

void expect_in_every_encoding(const std::string& text, const std::string& expected) {
  std::string notepad = "\xef\xbb\xbf";
  std::string powershell = "\xff\xfe";
  for (const char letter : text) {
    notepad += letter == '\n' ? " \r\n\r\n" : std::string(1, letter);
    powershell += {letter, '\0'};
  }
  for (const std::string& saved : {text, notepad, powershell})
    EXPECT_EQ(key_in(text_of_file(saved).value()), expected) << saved;
}

TEST(CredentialsText, TheUsualFormatsHaveTheSameKey) {
  for (const char* text :
       {R"({"AccessKeyId": " ID ", " SecretAccessKey": "a/b+c", "SessionToken": null})",
        R"({"AccessKey": {"UserName": "bob", "AccessKeyId": "ID", "SecretAccessKey": "a/b+c"}})",
        "[default]\naws_access_key_id = ID # new\n;aws_access_key_id = OLD\naws_secret_access_key=a/b+c",
        "[profile only]\nregion = eu-west-1\nAWS_ACCESS_KEY_ID: 'ID'\nAWS_SECRET_ACCESS_KEY: a/b+c\n",
        "Access key ID,Secret access key\nID,a/b+c\n",
        "sep=;\n\"Access key ID\";\"Secret access key\"\n;\n\"ID\"; a/b+c\n",
        "User name,Password,Access key ID,Secret access key,Link\nbob,\"x,\"\"y\",ID,a/b+c,https://x\n",
        "AWSAccessKeyId=ID\nAWSSecretKey=a/b+c"})
    expect_in_every_encoding(text, "ID a/b+c ");
  for (const char* text :
       {R"({"Credentials": {"AccessKeyId": "ID", "SecretAccessKey": "s", "SessionToken": "t=="}})",
        "export AWS_ACCESS_KEY_ID=ID\nexport AWS_SECRET_ACCESS_KEY=s\nexport AWS_SESSION_TOKEN=\"t==\"\n",
        "$Env:AWS_ACCESS_KEY_ID='ID'\n$Env:AWS_SECRET_ACCESS_KEY='s'\n$Env:AWS_SESSION_TOKEN='t=='\n"})
    expect_in_every_encoding(text, "ID s t==");
}

// PowerShell's >> appends UTF-16 to a file in UTF-8.
TEST(CredentialsText, InUtf16WithoutAMarkIsRefusedWithTheCure) {
  EXPECT_EQ(key_in(std::string("[ci]\na\0w\0s\0", 11)), "contains zero bytes: save it as UTF-8");
}

// The JSON of containers and instances was once accepted without its token.
TEST(CredentialsText, TokenIsTheSessionTokenOnlyInJson) {
  const std::string json = R"({"Code": "Success", "AccessKeyId": "ID", "SecretAccessKey": "s", )";
  expect_in_every_encoding(json + R"("Token": "t==", "Expiration": "2017-05-17T15:09:54Z"})", "ID s t==");
  EXPECT_EQ(key_in(json + R"("SessionToken": "t", "Token": "other"})"), "ID s t");
  EXPECT_EQ(key_in(json + R"("Token": null})"), "ID s ");
  EXPECT_THAT(key_in(json + R"("Token": "a\r\nb"})"), HasSubstr("within the session token"));
  EXPECT_EQ(key_in("AWS_ACCESS_KEY_ID=ID\nAWS_SECRET_ACCESS_KEY=s\nTOKEN=other"), "ID s ");
}

TEST(CredentialsText, AProfileIsNeverGuessed) {
  const auto section = [](const std::string& name) {
    return "[" + name + "]\naws_access_key_id=" + name + "\naws_secret_access_key=s\n";
  };
  EXPECT_EQ(key_in(section("a") + "aws_session_token=t\n" + section("default")), "default s ");
  EXPECT_EQ(key_in(section("a") + section("default"), "a"), "a s ");
  EXPECT_THAT(key_in(section("a") + section("b")), HasSubstr("--bucket-profile can choose among [a] [b]"));
  EXPECT_THAT(key_in(section("a"), "b"), HasSubstr("no access key in the profile [b]"));
  EXPECT_THAT(key_in("[default]\nrole_arn=x\n" + section("a")), HasSubstr("the profile [default]"));
}

TEST(CredentialsText, AnErrorNamesTheMistakeButNoValue) {
  const std::map<std::string, std::string> errors = {
      {"", "has no access key"},
      {R"({"SecretAccessKey": "hidden"})", "no AccessKeyId"},
      {R"({"AccessKeyId": "I\r\nD", "SecretAccessKey": "hidden"})", "within the access key ID"},
      {R"({"AccessKeyId": "ID", "SecretAccessKey": "hidden)", "not valid JSON"},
      {"Access key ID,Secret access key\nA,hidden\nB,hidden", "several access keys"},
      {"aws_secret_access_key=hidden\naws_secret_access_key=x", "two values for aws_secret_access_key"}};
  for (const auto& [text, error] : errors)
    EXPECT_THAT(key_in(text), testing::AllOf(HasSubstr(error), testing::Not(HasSubstr("hidden"))));
}

}  // namespace
}  // namespace bellwether::bucket::credentials_test
