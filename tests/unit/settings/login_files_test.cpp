#include "settings/login_files.hpp"

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "access/authority.hpp"
#include "access/login_name.hpp"
#include "access/secret.hpp"
#include "access/token.hpp"
#include "base/wall_clock.hpp"
#include "settings/command_line.hpp"
#include "settings/credentials.hpp"

namespace bellwether::settings::login_files_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using transport::Credentials;

const std::string jwt = "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJhIn0.c2ln-_";
const std::string bom = "\ufeff";

struct Authority {
  access::PrivateKey key = access::new_node_key();
  access::Mark mark = access::mark_of(*key);
  std::string pem = access::pem_of(access::certificate_of_authority(*key));
};

template <typename Value>
std::string error_in(const Result<Value>& result) {
  return result ? "no error" : result.error().what;
}

std::string saved_on_windows(const std::string& text) {
  std::string saved = bom;
  for (const char c : text) saved += c == '\n' ? "\r\n" : std::string(1, c);
  return saved;
}

TEST(TokenFile, MayHaveAByteOrderMarkLineEndsOrQuotes) {
  for (const std::string& text : {jwt, saved_on_windows(jwt + "\n"), '"' + jwt + "\"\n"})
    EXPECT_EQ(token_in_file(text).value_or(""), jwt);
}

TEST(TokenFile, ThatIsWrongGetsTheCauseButNotItsText) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "no valid token"},
      {"Bearer " + jwt, "other text around a JWT"},
      {R"({"access_token":")" + jwt + "\"}", "access_token"},
      {jwt + "\n" + jwt, "line break"},
      {jwt.substr(0, 30), "incomplete"},
      {jwt.substr(0, jwt.rfind('.') + 1), "unsigned"},
      {jwt + ".a.b", "encrypted"},
      {jwt + std::string(access::jwt_bytes_max, 'a'), "more than 14336 bytes"}};
  for (const auto& [text, cause] : cases)
    EXPECT_THAT(error_in(token_in_file(text)), AllOf(HasSubstr(cause), Not(HasSubstr("eyJ"))));
}

TEST(CaFile, GivesTheMarkOfEachAuthorityAndSkipsOtherCertificates) {
  const Authority old;
  const Authority next;
  const std::string other = access::pem_of(
      access::certificate_of_node(*access::new_node_key(), {"localhost"}, *old.key, wall_clock_ms()));
  const auto marks = authorities_in_file(saved_on_windows(old.pem) + other + saved_on_windows(next.pem));
  EXPECT_THAT(marks.value(), ElementsAre(old.mark, next.mark));
  EXPECT_THAT(error_in(authorities_in_file(other)), HasSubstr("no CA certificate of a Bellwether cluster"));
  EXPECT_THAT(error_in(authorities_in_file(old.pem.substr(0, 200))), HasSubstr("no certificate in PEM"));
  EXPECT_THAT(error_in(authorities_in_file("")), HasSubstr("no certificate in PEM"));
}

class LoginFlags : public testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::create_directories(folder);
    write(token, jwt);
    write(ca, Authority().pem);
  }
  void TearDown() override {
    Credentials::use(nullptr);
    std::filesystem::remove_all(folder);
  }

  static void write(const std::string& path, const std::string& text) { std::ofstream(path) << text; }

  // Returns the usage error, or an empty string.
  static std::string read(const std::vector<std::string>& typed, const Environment& environment = {}) {
    Credentials::use(nullptr);
    const Outcome outcome =
        read_settings({.name = "test", .what = "", .flags = login_flags()}, typed, environment);
    return outcome.exit ? outcome.exit->text : "";
  }

  const std::string folder = testing::TempDir() + "login-flags-" + std::to_string(::getpid());
  const std::string token = folder + "/jwt.txt";
  const std::string ca = folder + "/ca.pem";
};

TEST_F(LoginFlags, WorkInAnyOrderAndFromAnySource) {
  const std::vector<std::pair<std::vector<std::string>, Environment>> cases = {
      {{"--token", token, "--ca", ca}, {}},
      {{"--ca", ca, "--token", token}, {}},
      {{"--token", token}, {{"BELLWETHER_CA", ca}}},
      {{"--ca", ca}, {{"BELLWETHER_TOKEN", token}, {"BELLWETHER_CA", "missing"}}}};
  for (const auto& [typed, environment] : cases) {
    ASSERT_EQ(read(typed, environment), "");
    EXPECT_TRUE(Credentials::for_next_login()->has_jwt());
  }
}

TEST_F(LoginFlags, ReadFilesThatWindowsHasSaved) {
  const auto in_utf16 = [](const std::string& text) {
    std::string saved = "\xff\xfe";
    for (const char letter : text) saved += {letter, '\0'};
    return saved;
  };
  write(token, in_utf16(jwt + "\r\n"));
  write(ca, in_utf16(Authority().pem));
  EXPECT_EQ(read({"--token", token, "--ca", ca}), "");
  const std::string secret = line_of(access::new_secret()) + "\n";
  for (const std::string& saved : {saved_on_windows(secret), in_utf16(secret)}) {
    write(token, saved);
    EXPECT_EQ(read({"--secret", token}), "");
  }
  write(token, in_utf16(secret) + "x");
  EXPECT_THAT(read({"--secret", token}), HasSubstr(token + " begins as UTF-16, but cannot be read"));
}

TEST_F(LoginFlags, NeedTheCaFileOnlyForAJwt) {
  EXPECT_THAT(read({"--token", token}),
              HasSubstr("needs the cluster's CA certificate: name its file by --ca"));
  EXPECT_THAT(read({"--token", token, "--ca", token}), HasSubstr("the CA file " + token + " holds no"));
  EXPECT_THAT(read({"--token", token, "--ca", ca + "x"}), HasSubstr(ca + "x cannot be read"));
  const auto keyring = access::Keyring::read(line_of(access::new_secret()));
  write(token, access::make_token(keyring->newest(), "shop all").value());
  ASSERT_EQ(read({"--token", token, "--ca", ca + "x"}), "");
  EXPECT_FALSE(Credentials::for_next_login()->has_jwt());
}

TEST_F(LoginFlags, ReadBothFilesForEachLoginAndIgnoreHalfWrittenOnes) {
  ASSERT_EQ(read({"--token", token, "--ca", ca}), "");
  auto last = Credentials::for_next_login();
  const auto changes_login = [&last](const std::string& path, const std::string& text) {
    write(path, text);
    const auto former = std::exchange(last, Credentials::for_next_login());
    return former != last;
  };
  EXPECT_FALSE(changes_login(token, jwt));
  EXPECT_FALSE(changes_login(token, jwt.substr(0, 30)));
  EXPECT_TRUE(changes_login(ca, Authority().pem));
  EXPECT_FALSE(changes_login(ca, ""));
  EXPECT_TRUE(changes_login(token, jwt + "2"));
}

TEST_F(LoginFlags, AProgramThatWasServedWaitsAMinuteForEachRenewal) {
  ASSERT_EQ(read({"--token", token, "--ca", ca}), "");
  const auto now = std::chrono::steady_clock::now();
  const auto late = now + Credentials::renewal_within;
  const auto first = Credentials::for_next_login();
  EXPECT_FALSE(first->awaits_renewal(now));
  first->note_accepted();
  EXPECT_TRUE(first->awaits_renewal(now));
  EXPECT_TRUE(first->awaits_renewal(late - std::chrono::seconds(1)));
  EXPECT_FALSE(first->awaits_renewal(late));
  write(token, jwt + "2");
  EXPECT_TRUE(Credentials::for_next_login()->awaits_renewal(late));
}

}  // namespace
}  // namespace bellwether::settings::login_files_test
